/** Collects from audit files what a cluster has done after its backup. */
import { type OldStream, readStreams, type Silence, surveyFiles } from "@strongroom/audit";
import { type Login, loginOf } from "./lost-logins.ts";
import { type LostWrite, lostWriteOf, othersText, type Renamable } from "./lost-writes.ts";
import { type Data, isWrite, placeOf, type RequestRecord, wasHeld } from "./recorded-request.ts";
import { isSweeping, type Revocation, revocationOf, spentToken } from "./revocations.ts";

/** The margin for the difference between a node's clock and the log's. */
export const OVERLAP_MS = 60_000;
/** The codes of the errors after which a request may have taken effect. */
const UNCERTAIN = ["outcome_unknown", "audit_outcome_unknown"];
/** Up to release 0.5.0, only these errors show a revocation of leases that was committed. */
const COMMITTED_TEXT = /^(?:failed to revoke: |the leases can no longer be used, )/;
const REPLACED = "It was deleted and then written anew, and the older one is back: repeat both";
const IN_DOUBT = ". The backup may have it: check first";
const KEY_PATH = /^(?:(?:encrypt|rewrap|sign|keys)|datakey\/[^/]+)\/([^/]+)/;

export interface History {
  readonly revocations: readonly Revocation[];
  /** The last one to each path. */
  readonly writes: readonly LostWrite[];
  readonly renamed: ReadonlySet<Renamable>;
  readonly logins: ReadonlyMap<string, Login>;
  /** The highest version that each transit key has had, by the key's path. */
  readonly keyVersions: ReadonlyMap<string, { readonly version: number; readonly time: string }>;
  readonly silences: readonly Silence[];
  /** The streams of the old cluster that the files have. */
  readonly streams: ReadonlyMap<string, OldStream>;
  /** The paths that were read at any time, with their namespaces. One with a lost write has its readers' IDs. Empty without an offboarding. */
  readonly readPaths: ReadonlyMap<string, ReadonlySet<unknown> | undefined>;
}

/** Throws the errors of reading the files. */
export async function readHistory(
  files: readonly string[],
  period: Parameters<typeof surveyFiles>[1],
): Promise<History> {
  const { streams, silences } = await surveyFiles(files, period);
  const collector = new Collector(period.backupTime);
  await readStreams(files, streams, (record, stream) => collector.read(record as RequestRecord, stream));
  const { revocations, ...rest } = collector.finish();
  const wanted = new Set(revocations.filter(({ byValue }) => byValue).map(({ name }) => name));
  const names = new Map<string, { readonly accessor: string; readonly uses?: unknown }>();
  const needsReads = revocations.some(({ kind }) => kind === "offboarding");
  const readers = new Map(rest.writes.flatMap(({ path, isSecret }) => (isSecret ? [[path, new Set<unknown>()]] : [])));
  const readPaths = new Map<string, Set<unknown> | undefined>();
  if (wanted.size > 0 || needsReads) {
    await readStreams(files, streams, (record) => {
      const { request, error, auth } = record as RequestRecord;
      if (needsReads && request?.operation === "read" && error === undefined) {
        const path = `${request.namespace?.path ?? ""}${request.path}`;
        readPaths.set(path, readers.get(path));
        for (const id of [auth?.entity_id, ...Object.values(auth?.lineage ?? {})].flat()) readers.get(path)?.add(id);
      }
      for (const [value, accessor, uses] of credentialsIn(record as RequestRecord)) {
        if (wanted.has(String(value)) && typeof accessor === "string") names.set(String(value), { accessor, uses });
      }
    });
  }
  const resolved = revocations.flatMap(({ byValue, isLogin, ...revocation }): Revocation | [] => {
    if (byValue === undefined) return revocation;
    const known = names.get(revocation.name);
    if (isLogin && known?.uses !== 1) return [];
    return known === undefined ? { ...revocation, kind: "unnamed" } : { ...revocation, name: known.accessor };
  });
  return { ...rest, revocations: resolved, silences, streams, readPaths };
}

class Collector {
  readonly #backupTime: string;
  readonly #revocations = new Map<string, Revocation>();
  /** The last write of each node, by path. */
  readonly #writes = new Map<string, Map<string, LostWrite>>();
  /** The client of each change of access, by path and request ID. A node's files and a device may both have a request. */
  readonly #clients = new Map<string, Map<unknown, string>>();
  readonly #deletions = new Map<string, LostWrite>();
  readonly #logins = new Map<string, Login>();
  readonly #renamed = new Set<Renamable>();
  readonly #keyVersions = new Map<string, { readonly version: number; readonly time: string }>();
  /** The writes whose responses have not been read, by request ID. */
  readonly #unanswered = new Map<string, readonly [RequestRecord, node: string]>();
  /** The IDs of responses that were read before their requests, as in files that are given out of order. */
  readonly #early = new Set<string>();
  /** The accessors and lease IDs that were issued after the backup, and so need no revocation. */
  readonly #later = new Set<unknown>();
  /** The time of a record after each node's head. However fast that node's clock is, the backup was made within seconds of it, or earlier. */
  readonly #headMs = new Map<string, number>();

  constructor(backupTime: string) {
    this.#backupTime = backupTime;
  }

  /** A request from before the backup may have been committed after it, unless its response is that old too. */
  read(record: RequestRecord, { node, backupSeq }: OldStream): void {
    if (backupSeq === Number.POSITIVE_INFINITY) return;
    const id = record.request?.id ?? "";
    const mayBeLost = (record.seq ?? Number.POSITIVE_INFINITY) > backupSeq;
    if (mayBeLost) this.#note(spentToken(record));
    if (record.type === "request") {
      if (isWrite(record) && !this.#early.delete(id)) this.#unanswered.set(id, [record, node]);
    } else if (record.type === "response" && !(record.shortened && mayBeLost)) {
      if (isWrite(record) && !this.#unanswered.delete(id)) this.#early.add(id);
      if (mayBeLost && mayHaveTakenEffect(record)) this.#add(record, node);
    }
  }

  finish(): Omit<History, "silences" | "streams" | "readPaths"> {
    for (const [record, node] of this.#unanswered.values()) if (record.error === undefined) this.#add(record, node);
    const revocations = [...this.#revocations.values()].filter(({ name }) => !this.#later.has(name));
    const writes = [...this.#writes.values()].map((ofNodes) => {
      const all = [...ofNodes.values()];
      const write = all.reduce((last, each) => (each.time >= last.time ? each : last));
      const deletion = this.#deletions.get(write.path);
      const { kind, remedy, time } = deletion && !write.isCheckable ? { ...deletion, remedy: REPLACED } : write;
      const mayBeRewritten = all.some(({ isCheckable }) => !isCheckable);
      const others = othersText([...(this.#clients.get(write.path)?.values() ?? [])]);
      return { ...write, kind, remedy: remedy + (time > this.#backupTime ? "" : IN_DOUBT) + others, mayBeRewritten };
    });
    return { revocations, writes, logins: this.#logins, renamed: this.#renamed, keyVersions: this.#keyVersions };
  }

  #add(record: RequestRecord, node: string): void {
    if (wasHeld(record)) return;
    const { time, response } = record;
    const revocation = revocationOf(record);
    const afterMs = Date.parse(time) - Date.parse(this.#backupTime);
    const isRepeated = revocation !== undefined && (afterMs > 0 || !isSweeping(revocation));
    if (isRepeated) this.#note(revocation);
    if (record.type === "response" && !this.#headMs.has(node)) this.#headMs.set(node, Date.parse(time));
    const afterHeadMs = Date.parse(time) - (this.#headMs.get(node) ?? Number.POSITIVE_INFINITY);
    if (Math.min(afterMs, afterHeadMs) > OVERLAP_MS && !/renew|lookup/.test(record.request?.path ?? "")) {
      for (const name of [response?.auth?.accessor, response?.wrap_info?.accessor, response?.secret?.lease_id])
        this.#later.add(name);
    }
    this.#noteKeyVersion(record);
    const login = loginOf(record);
    if (login !== undefined) this.#logins.set(login.entityId + login.displayName, login);
    const write = isRepeated ? undefined : lostWriteOf(record, !!revocation);
    if (write === undefined) return;
    for (const kind of write.renames) this.#renamed.add(kind);
    if (write.isCheckable) this.#deletions.set(write.path, write);
    const clients = this.#clients.get(write.path) ?? new Map<unknown, string>();
    if (write.kind === "access" || write.kind === "withdrawn")
      this.#clients.set(write.path, clients.set(record.request?.id, write.client));
    const ofNodes = this.#writes.get(write.path) ?? new Map<string, LostWrite>();
    if (time >= (ofNodes.get(node)?.time ?? "")) this.#writes.set(write.path, ofNodes.set(node, write));
  }

  #note(revocation: Revocation | undefined): void {
    if (revocation === undefined) return;
    const { kind, place, name, isLogin, subject } = revocation;
    const key = JSON.stringify([kind, place, name, isLogin, subject]);
    const before = this.#revocations.get(key);
    const first = before !== undefined && before.time <= revocation.time ? before : revocation;
    // An offboarding that was run twice no longer reports what its first run has rotated.
    const known = revocation.known && [...new Set([...(before?.known ?? []), ...revocation.known])];
    const last = before?.last && before.last.time > revocation.time ? before.last : revocation.last;
    this.#revocations.set(key, known && last ? { ...first, known, last } : first);
  }

  #noteKeyVersion(record: RequestRecord): void {
    const { mount, type, inMount } = placeOf(record);
    const name = type === "transit" ? KEY_PATH.exec(inMount)?.[1] : undefined;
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
function mayHaveTakenEffect({ error, status = "", committed, request }: RequestRecord): boolean {
  if (error === undefined || committed || UNCERTAIN.includes(status)) return true;
  return /^sys\/(?:leases\/)?revoke/.test(request?.path ?? "") && COMMITTED_TEXT.test(error);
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
