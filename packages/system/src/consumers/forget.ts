/** Stores an operator's word that a consumer or a reader no longer has an old value. */
import { logTimeOf } from "@strongroom/audit";
import { ReportPlace, shortHash } from "@strongroom/logical";
import { namesOfConsumer } from "./consumer-name.ts";
import { folderOfReport, visitWithFolders } from "./folder-reports.ts";
import { movedReports } from "./former-names.ts";
import { countReaders, namesOfReader, type Reader } from "./readers.ts";
import { type Consumed, covers, type FoundReport, pathOf } from "./reports.ts";
import { followersAround, type Moment, type SurveyServices, survey } from "./survey.ts";

export interface Asked {
  readonly moment: Moment;
  readonly asked: Consumed;
  /** True for a secret for which the token could make the same request. */
  readonly isAllowed: (path: string) => boolean;
}

interface Meant {
  /** Empty for all names. */
  readonly name: string;
  readonly isSilent: boolean;
  /** Empty: no readers. */
  readonly since: string;
}

type Counts = Readonly<Record<string, number>>;

const ROWS_MAX = 256;
/** No client has this identity, so none can change these reports. */
const FORGOTTEN_READERS = shortHash(["readers"]);

/** Throws `LogicalError`. */
export async function forget(services: SurveyServices, question: Asked, meant: Meant): Promise<Counts> {
  const { tx, nowMs, pacer } = question.moment;
  const reports = await reportsMeant(services, question, meant);
  const readers = await readersMeant(services, question, meant);
  // The listing of followers only finds candidates. Each report is read again, and so guarded, before it is written.
  services.dependencies.barrier.answeredList(tx);
  const stop = { stopped: true, reportedMs: Math.floor(nowMs), forgotten: true } as const;
  for (const { place, mount } of reports.slice(0, ROWS_MAX)) {
    const storage = services.mounts.storage(tx, mount);
    const report = place.read(storage);
    if (report) place.write(storage, { ...report, ...stop });
  }
  // Each secret gets one row, from its latest old read. The secrets that have none come last, and never remain.
  const isOld = ({ state }: Reader): boolean => state !== "current";
  const latest = new Map<string, Reader>();
  for (const reader of [...readers.filter(isOld), ...readers])
    if (!latest.has(reader.path)) latest.set(reader.path, reader);
  const name = { host: meant.name, instance: "", identity: "", entityId: "", token: "", address: "" };
  for (const { secret, path, read, current = {} } of [...latest.values()].slice(0, ROWS_MAX)) {
    await pacer.step();
    const storage = services.mounts.storage(tx, secret.mount);
    const place = ReportPlace.of(secret.name, FORGOTTEN_READERS, name);
    const forgetsUntilMs = Math.max(logTimeOf(read), place.read(storage)?.forgetsUntilMs ?? 0);
    place.write(storage, { ...name, ...stop, held: current, forgetsUntilMs });
    latest.delete(path);
  }
  const forgotten = Math.min(reports.length, ROWS_MAX);
  const { old, unattributed, current } = countReaders(readers.filter(({ path }) => !latest.has(path)));
  const remaining = reports.length - forgotten + [...latest.values()].filter(isOld).length;
  return {
    forgotten,
    remaining,
    ...(meant.since !== "" && { old_readers: old + unattributed, current_readers: current }),
  };
}

async function reportsMeant(services: SurveyServices, { moment, asked, isAllowed }: Asked, { name, isSilent }: Meant) {
  const found: (Pick<FoundReport, "place"> & Pick<Consumed, "mount">)[] = [];
  const isMeant = ({ state, report }: FoundReport): boolean =>
    (name === "" || namesOfConsumer(report).includes(name)) && (isSilent ? state === "silent" : state !== "stopped");
  for (const consumed of [asked, ...(await followersAround(services, moment, asked)).outside]) {
    const { mount } = consumed;
    await moment.pacer.step();
    await visitWithFolders(services, moment, consumed, (each) => {
      const { place } = each;
      if (isMeant(each) && isAllowed(mount.info.path + (folderOfReport(place) ?? place.name)))
        found.push({ place, mount });
    });
  }
  for (const { secret, former, ...each } of await movedReports(services, moment, asked)) {
    const isFound = former.mount.info.uuid === asked.mount.info.uuid && covers(asked, former.name);
    // The report also counts for a secret that has taken its path.
    const mayForget = isAllowed(pathOf(secret)) && (each.isVacant || isAllowed(pathOf(former)));
    if (isMeant(each) && mayForget && !isFound) found.push({ place: each.place, mount: former.mount });
    await moment.pacer.step();
  }
  return found;
}

async function readersMeant(
  services: SurveyServices,
  { moment, asked, isAllowed }: Asked,
  { name, isSilent, since }: Meant,
) {
  const found: Reader[] = [];
  if (isSilent || since === "") return found;
  for (const reader of (await survey(services, moment, asked, since)).search?.readers ?? []) {
    await moment.pacer.step();
    if (namesOfReader(reader).includes(name) && isAllowed(reader.path)) found.push(reader);
  }
  return found;
}
