/** Collects all that is known about the holders of a secret: reports, turns, followers and the audit trail. */
import type { FoundRequest, SearchGap } from "@strongroom/audit";
import { inNamespace, type Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { findMount } from "@strongroom/core/mounts";
import { isSameVersion, type SecretVersion } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { followersOf, type MountedFollower } from "../access/followers.ts";
import type { Review } from "../access/review.ts";
import { folderOfReport, lackingReports, visitWithFolders } from "./folder-reports.ts";
import { movedReports } from "./former-names.ts";
import { readGroups, type Turn, turnStateOf } from "./groups.ts";
import { type Reader, SecretReaders } from "./readers.ts";
import { type Consumed, covers, currentVersionOf, type FoundReport, pathOf } from "./reports.ts";
import { earlierPaths, searchReads } from "./search-reads.ts";

export type SurveyServices = Pick<
  CoreServices,
  "dependencies" | "identities" | "mounts" | "namespaceKeys" | "namespaces"
>;

export type Moment = Omit<Review, "services">;

/** A silent consumer counts as current if its last report was. */
export type ConsumerState = "outdated" | "silent" | "current" | "stopped";

export interface Holder extends FoundReport {
  /** The path of its secret, as in commands. */
  readonly path: string;
  /** Set if the report has a path that the secret had before a move. */
  readonly formerPath?: string;
  readonly shown: ConsumerState;
  /** Set if it is behind in another way than by an old version: it `lacks` the secret, or `keeps` a value that was removed. */
  readonly gap?: "lacks" | "keeps" | undefined;
  readonly current: SecretVersion | undefined;
  /** Set if a turn of a rollout leaves open whether the consumer works with the value. */
  readonly turn: "running" | "overdue" | "failed" | undefined;
}

export interface Survey {
  readonly holders: readonly Holder[];
  /** The paths of the followers that lack a change of a source. */
  readonly lagging: readonly string[];
  /** Undefined without a search. */
  readonly search: Search | undefined;
}

interface Search {
  readonly since: string;
  /** One for each token or consumer, the latest first. */
  readonly readers: readonly Reader[];
  readonly gaps: readonly SearchGap[];
  /** The paths of the secrets of which an operator has forgotten a reader since their last change. */
  readonly reviewed: ReadonlySet<string>;
}

/** The secrets that follow the asked ones. `outside` has those that are not among the asked ones themselves. */
export async function followersAround(
  services: Pick<CoreServices, "mounts">,
  moment: Moment,
  asked: Consumed,
): Promise<{ readonly all: readonly MountedFollower[]; readonly outside: readonly Consumed[] }> {
  const all = await followersOf(services, moment, { ...asked, covers: (name) => covers(asked, name) });
  const outside: readonly Consumed[] = all
    .filter(({ mount, name }) => mount.info.uuid !== asked.mount.info.uuid || !covers(asked, name))
    .map(({ mount, name }) => ({ ...asked, mount, name, isSecret: true }));
  return { all, outside };
}

/** It checks no permission. With an empty `since` it searches for no readers. */
export async function survey(
  services: SurveyServices,
  moment: Moment,
  asked: Consumed,
  since: string,
): Promise<Survey> {
  const { tx, nowMs, pacer } = moment;
  const { all, outside } = await followersAround(services, moment, asked);
  const earlier = since === "" ? undefined : await earlierPaths({ services, ...moment }, asked);
  // The members search while this node reads the reports.
  const searching = earlier && searchReads(services, asked, { followers: outside, earlier }, since);
  searching?.catch(() => undefined);
  const currents = new Map<string, SecretVersion | undefined>();
  const currentOf = (secret: Consumed): SecretVersion | undefined => {
    if (!currents.has(pathOf(secret))) currents.set(pathOf(secret), currentVersionOf(services, tx, secret, nowMs));
    return currents.get(pathOf(secret));
  };
  const lagging: string[] = [];
  for (const { mount, name, ...follower } of all) {
    await pacer.step();
    const secret = { ...asked, mount, name };
    if (currentOf(secret) === undefined || (await follower.isCurrent())) continue;
    lagging.push(pathOf(secret));
    // The current version of a follower that lags is yet to be written.
    currents.set(pathOf(secret), undefined);
  }
  const [holders, turnOf] = [[] as Holder[], turnFinder(services, moment, asked.namespace)];
  const bySecret = new Map<string, SecretReaders>();
  const readersOf = (secret: Consumed): SecretReaders =>
    bySecret.getOrInsertComputed(pathOf(secret), () => new SecretReaders(secret, currentOf(secret)));
  const addReport = (secret: Consumed, found: FoundReport & Pick<Holder, "formerPath" | "gap">): void => {
    const [path, current] = [pathOf(secret), currentOf(secret)];
    if (searching !== undefined) readersOf(secret).addReport(found.report);
    if (found.report.forgetsUntilMs !== undefined) return;
    const shown = stateOf(found, current);
    const isRemoved = found.report.kept === true || (current === undefined && !lagging.includes(path));
    const gap = found.gap ?? (shown === "outdated" && isRemoved ? "keeps" : undefined);
    holders.push({ ...found, path, shown, gap, current, turn: turnOf(found) });
  };
  const claimed = new Set<string>();
  for (const { secret, former, isVacant, ...found } of await movedReports(services, moment, asked)) {
    addReport(secret, { ...found, formerPath: pathOf(former) });
    if (isVacant) claimed.add(idOf(former, found));
    await pacer.step();
  }
  for (const consumed of [asked, ...outside]) {
    await pacer.step();
    const [ofFolders, ofSecrets] = [[] as FoundReport[], [] as FoundReport[]];
    const secretOf = ({ place }: FoundReport): Consumed => ({ ...consumed, name: place.name });
    await visitWithFolders(services, moment, consumed, (found) => {
      const isFolder = folderOfReport(found.place) !== undefined;
      (isFolder ? ofFolders : ofSecrets).push(found);
      if (!isFolder && (claimed.size === 0 || !claimed.has(idOf(secretOf(found), found))))
        addReport(secretOf(found), found);
    });
    for await (const found of lackingReports(services, moment, consumed, { ofFolders, ofSecrets })) {
      if (currentOf(secretOf(found)) !== undefined) addReport(secretOf(found), { ...found, gap: "lacks" });
    }
  }
  if (searching === undefined) return { holders, lagging, search: undefined };
  const { reads, ...search } = await searching;
  const prefix = asked.mount.info.path + asked.dataPrefix;
  const followers = new Map(outside.map((each) => [each.mount.info.path + each.dataPrefix + each.name, each]));
  const sinceMs = Date.parse(search.since);
  const readers = holders.flatMap(({ path, report }) => bySecret.get(path)?.ofReport(report, sinceMs) ?? []);
  for (const read of reads) {
    await pacer.step();
    const [path = read.path] = read.present_paths ?? [];
    const name = path.slice(prefix.length);
    const secret = path.startsWith(prefix) && covers(asked, name) ? { ...asked, name } : followers.get(read.path);
    const reader = secret !== undefined && keepsValue(services, tx, read) && readersOf(secret).ofRead(read);
    if (reader) readers.push(reader);
  }
  readers.sort(({ read: a }, { read: b }) => Number(a.time < b.time) - Number(a.time > b.time));
  const reviewed = new Set([...bySecret.keys()].filter((path) => bySecret.get(path)?.isReviewed));
  return { holders, lagging, search: { ...search, readers, reviewed } };
}

function idOf(secret: Consumed, { place, report }: FoundReport): string {
  return JSON.stringify([pathOf(secret), place.identity, report.host, report.instance, report.process]);
}

function stateOf({ report, state }: FoundReport, current: SecretVersion | undefined): ConsumerState {
  if (state === "stopped") return state;
  if (isSameVersion(report.held, current)) return "current";
  return state === "silent" ? state : "outdated";
}

/** A reference is judged by its follower, and the webhook of a rotation gets each value before it is written. A move keeps none. */
function keepsValue({ mounts }: SurveyServices, tx: Transaction, read: FoundRequest): boolean {
  const { client, address, via, recorded_path: path = read.path } = read;
  if (via.startsWith(path.replace(/\/data\/.*/s, "/move"))) return false;
  if (address === "" && (client === "reference" || client === "webhook")) return false;
  const mount = via === "" ? undefined : findMount(mounts.table(tx, "read"), via);
  return mount === undefined || !via.startsWith(`${mount.info.path}references/`);
}

/** A group is in the namespace of its token, which is that of the secret or one above it. */
function turnFinder(
  { identities }: SurveyServices,
  { tx, nowMs }: Moment,
  namespace: Namespace,
): (found: FoundReport) => Holder["turn"] {
  const byIdentity = new Map<string, ReadonlyMap<string, readonly Turn[]>>();
  const turnsIn = (at: Namespace | undefined, identity: string): readonly Turn[] => {
    if (at === undefined) return [];
    const row = inNamespace(tx, at, () => readGroups(identities.rows.view(tx), identity));
    return row?.groups.flatMap(({ turns }) => turns) ?? turnsIn(at.parent, identity);
  };
  return ({ place: { identity }, report: { host, instance, reportedMs } }) => {
    const known = byIdentity.getOrInsertComputed(identity, () =>
      Map.groupBy(turnsIn(namespace, identity), ({ consumer }) => consumer),
    );
    const states = (known.get(`${host}/${instance}`) ?? []).flatMap((turn) => {
      const state = turnStateOf(turn, nowMs);
      // A report from before a running turn is about a value that the consumer has worked with.
      return state === "running" && reportedMs < turn.startMs ? [] : state;
    });
    return states.includes("failed") ? "failed" : states[0];
  };
}
