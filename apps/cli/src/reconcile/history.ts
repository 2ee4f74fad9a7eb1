/** Collects from audit files and the archive what a cluster has done after its backup. */
import { type OldStream, readStreams, type Survey, surveyFiles } from "@strongroom/audit";
import { type ArchivedRecords, silencesWith } from "./archived-records.ts";
import { lostRevocationOf, lostWriteOf } from "./lost-writes.ts";
import {
  type Data,
  isWrite,
  placeOf,
  type RequestRecord,
  type Task,
  wasHeld,
  wroteNothing,
} from "./recorded-request.ts";
import { type RecordedRoute, recordedRouteOf } from "./recorded-route.ts";
import { isSweeping, type Revocation, revocationOf, spentToken } from "./revocations.ts";

/** The codes of the errors after which a request may have taken effect. */
const UNCERTAIN = ["outcome_unknown", "audit_outcome_unknown"];
/** In a record without the member `committed`, only these errors show a revocation of leases that was committed. */
const COMMITTED_TEXT = /^(?:failed to revoke: |the leases can no longer be used, )/;
const IN_DOUBT = ". The backup may have it: check first";

export interface History extends Survey {
  readonly revocations: readonly Revocation[];
  /** A task for each other request that has changed something. */
  readonly writes: readonly Task[];
  /** The highest version that each transit key has had, by the key's path. */
  readonly keyVersions: ReadonlyMap<string, { readonly version: number; readonly time: string }>;
}

/** The restored state is known to have each write that was answered by `provenTime`. Throws the errors of reading the files. */
export async function readHistory(
  { given, archived }: { readonly given: readonly string[]; readonly archived: ArchivedRecords },
  period: Parameters<typeof surveyFiles>[1] & { readonly provenTime?: string | undefined },
): Promise<History> {
  const files = [...archived.files, ...given];
  const ofGiven = await surveyFiles(given, period);
  const ofAll = archived.files.length === 0 ? ofGiven : await surveyFiles(files, period);
  const survey = { ...ofAll, silences: silencesWith(archived, ofGiven, period.backupTime) };
  const collector = new Collector(period.backupTime, period.provenTime ?? "");
  await readStreams(files, survey.streams, (record, stream) => collector.read(record as RequestRecord, stream));
  const { revocations, ...found } = collector.finish();
  return { ...survey, ...found, revocations: await withAccessors(revocations, files, survey) };
}

/** Finds the accessors of the credentials that revocations name by their values. */
async function withAccessors(
  revocations: readonly Revocation[],
  files: readonly string[],
  { streams }: Survey,
): Promise<readonly Revocation[]> {
  const wanted = new Set(revocations.filter(({ byValue }) => byValue).map(({ name }) => name));
  if (wanted.size === 0) return revocations;
  const names = new Map<string, { readonly accessor: string; readonly uses?: unknown }>();
  await readStreams(files, streams, (record) => {
    for (const [value, accessor, uses] of credentialsIn(record as RequestRecord)) {
      if (wanted.has(String(value)) && typeof accessor === "string") names.set(String(value), { accessor, uses });
    }
  });
  return revocations.flatMap(({ byValue, isLogin, ...revocation }): Revocation | [] => {
    if (byValue === undefined) return revocation;
    const known = names.get(revocation.name);
    if (isLogin && known?.uses !== 1) return [];
    return known === undefined ? { ...revocation, kind: "unnamed" } : { ...revocation, name: known.accessor };
  });
}

class Collector {
  readonly #backupTime: string;
  readonly #provenTime: string;
  readonly #revocations = new Map<string, Revocation>();
  /** The tasks by request ID. A node's files and a device may both have a request. */
  readonly #writes = new Map<string | undefined, Task>();
  readonly #keyVersions = new Map<string, { readonly version: number; readonly time: string }>();
  /** The writes whose responses have not been read, by request ID. */
  readonly #unanswered = new Map<string, RequestRecord>();
  /** The IDs of responses that were read before their requests, as in files that are given out of order. */
  readonly #early = new Set<string>();

  constructor(backupTime: string, provenTime: string) {
    this.#backupTime = backupTime;
    this.#provenTime = provenTime;
  }

  /** A request from before the backup may have been committed after it, unless its response is that old too. */
  read(record: RequestRecord, { backupSeq }: OldStream): void {
    if (backupSeq === Number.POSITIVE_INFINITY) return;
    const id = record.request?.id ?? "";
    const mayBeLost = (record.seq ?? Number.POSITIVE_INFINITY) > backupSeq && record.time > this.#provenTime;
    if (mayBeLost) this.#noteRevocation(spentToken(record));
    if (record.type === "request") {
      if (isWrite(record) && !this.#early.delete(id)) this.#unanswered.set(id, record);
    } else if (record.type === "response" && !(record.shortened && mayBeLost)) {
      const startTime = this.#unanswered.get(id)?.time;
      if (isWrite(record) && !this.#unanswered.delete(id)) this.#early.add(id);
      if (mayBeLost && mayHaveTakenEffect(record)) this.#add(record, startTime);
    }
  }

  finish(): Omit<History, keyof Survey> {
    for (const record of this.#unanswered.values()) if (record.error === undefined) this.#add(record);
    const [revocations, writes] = [[...this.#revocations.values()], [...this.#writes.values()]];
    return { revocations, writes, keyVersions: this.#keyVersions };
  }

  #add(record: RequestRecord, startTime = record.time): void {
    if (wasHeld(record) || wroteNothing(record)) return;
    const route = recordedRouteOf(record);
    this.#noteKeyVersion(record, route);
    // The backup's audit heads are a few seconds old, so it may have what the first records after them show.
    const isInDoubt = record.time <= this.#backupTime;
    const revocation = revocationOf(record, route);
    if (revocation !== undefined && !(isInDoubt && isSweeping(revocation))) {
      this.#noteRevocation(revocation);
      return;
    }
    const task = revocation === undefined ? lostWriteOf(record, route) : lostRevocationOf(record);
    // A write is committed between its two records.
    const mayBeRestored = isInDoubt || startTime <= this.#backupTime;
    if (task !== undefined)
      this.#writes.set(record.request?.id, mayBeRestored ? { ...task, remedy: task.remedy + IN_DOUBT } : task);
  }

  /** Keeps the first record of each revocation. */
  #noteRevocation(revocation: Revocation | undefined): void {
    if (revocation === undefined) return;
    const { kind, place, name, isLogin, subject } = revocation;
    const key = JSON.stringify([kind, place, name, isLogin, subject]);
    const before = this.#revocations.get(key);
    if (before === undefined || revocation.time < before.time) this.#revocations.set(key, revocation);
  }

  #noteKeyVersion(record: RequestRecord, route: RecordedRoute | undefined): void {
    const { mount, type } = placeOf(record);
    const name = type === "transit" ? route?.captures["name"] : undefined;
    if (name === undefined) return;
    const data = record.response?.data ?? {};
    const items = [data, data["batch_results"]].flat() as readonly (Data | null)[];
    const versions = items.map((item) => Number(item?.["key_version"] ?? item?.["latest_version"]) || 0);
    const version = versions.reduce((max, each) => Math.max(max, each));
    const path = `${mount}keys/${name}`;
    if (version > (this.#keyVersions.get(path)?.version ?? 0))
      this.#keyVersions.set(path, { version, time: record.time });
  }
}

/** The revocation of a lease is committed before the other system is called, whose errors the response then has. */
function mayHaveTakenEffect(record: RequestRecord): boolean {
  const { error, status = "", committed } = record;
  if (error === undefined || committed || UNCERTAIN.includes(status)) return true;
  return COMMITTED_TEXT.test(error) && recordedRouteOf(record)?.effect.class === "revocation";
}

/** The HMAC and the accessor of each credential in a record, and the number of uses of a new secret ID. */
function credentialsIn({ auth, response = {} }: RequestRecord): readonly (readonly unknown[])[] {
  const { data = {}, wrap_info: wrap } = response;
  return [
    [auth?.client_token, auth?.accessor],
    [response.auth?.client_token, response.auth?.accessor],
    [wrap?.token, wrap?.accessor],
    [data["secret_id"], data["secret_id_accessor"], data["secret_id_num_uses"]],
  ];
}
