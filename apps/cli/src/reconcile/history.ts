/** Collects from audit files what a cluster has done after its backup. */
import { type OldStream, readStreams, type Silence, surveyFiles } from "@strongroom/audit";
import { type Login, loginOf } from "./lost-logins.ts";
import { countsAsMove, ORDERED_MAX, placedAmong } from "./lost-moves.ts";
import { COUNTED_MAX, type LostWrite, lostStops, lostWriteOf, othersText, type Renamable } from "./lost-writes.ts";
import { type Data, isTransfer, isWrite, placeOf, type RequestRecord, wasHeld } from "./recorded-request.ts";
import { isSweeping, type Revocation, revocationOf, spentToken } from "./revocations.ts";

/** The margin for the difference between a node's clock and the log's, or another node's. */
export const OVERLAP_MS = 60_000;
/** The codes of the errors after which a request may have taken effect. */
const UNCERTAIN = ["outcome_unknown", "audit_outcome_unknown"];
/** Up to release 0.5.0, only these errors show a revocation of leases that was committed. */
const COMMITTED_TEXT = /^(?:failed to revoke: |the leases can no longer be used, )/;
const REPLACED = "It was deleted and then written anew, and the older one is back: repeat both, with any time limit";
const KEY_PATH = /^(?:(?:encrypt|rewrap|sign|keys)|datakey\/[^/]+)\/([^/]+)/;

export interface History {
  readonly revocations: readonly Revocation[];
  /** The last one to each path, and the last before each move of that path. */
  readonly writes: readonly LostWrite[];
  /** Includes copies, and all else that counts as a move. */
  readonly moves: readonly LostWrite[];
  /** False if too many writes precede them, so that their tasks come after those of access. */
  readonly isOrdered: boolean;
  readonly renamed: ReadonlySet<Renamable>;
  readonly logins: ReadonlyMap<string, Login>;
  /** The highest version that each transit key has had, by the key's path. */
  readonly keyVersions: ReadonlyMap<string, { readonly version: number; readonly time: string }>;
  readonly silences: readonly Silence[];
  /** The streams of the old cluster that the files have. */
  readonly streams: ReadonlyMap<string, OldStream>;
  /** The paths that were read at any time, with their namespaces. One with a lost write has its readers' IDs. Empty without an offboarding. */
  readonly readPaths: ReadonlyMap<string, ReadonlySet<unknown> | undefined>;
  /** Secrets were moved or copied, so a value that a lost write has replaced may have been read at another path. */
  readonly hasUntracedReads: boolean;
}

/** Throws the errors of reading the files. */
export async function readHistory(
  files: readonly string[],
  period: Parameters<typeof surveyFiles>[1],
): Promise<History> {
  const { streams, silences } = await surveyFiles(files, period);
  const collect = async (collector: Collector) => {
    await readStreams(files, streams, (record, stream) => collector.read(record as RequestRecord, stream));
    return collector.finish(Date.parse(period.restoreTime));
  };
  const first = await collect(new Collector(period.backupTime, []));
  const moves = first.moves.length <= ORDERED_MAX ? first.moves : [];
  const second = moves.length > 0 ? await collect(new Collector(period.backupTime, moves)) : first;
  const isOrdered = moves === first.moves && second.writes.filter(({ nextMove }) => nextMove).length <= ORDERED_MAX;
  const { revocations, ...rest } = isOrdered ? second : first;
  const wanted = new Set(revocations.filter(({ byValue }) => byValue).map(({ name }) => name));
  const names = new Map<string, { readonly accessor: string; readonly uses?: unknown }>();
  const needsReads = revocations.some(({ kind }) => kind === "offboarding");
  const readers = new Map(rest.writes.flatMap(({ path, isSecret }) => (isSecret ? [[path, new Set<unknown>()]] : [])));
  const readPaths = new Map<string, Set<unknown> | undefined>();
  let hasUntracedReads = false;
  if (wanted.size > 0 || needsReads) {
    await readStreams(files, streams, (parsed) => {
      const record = parsed as RequestRecord;
      const { request, error, auth } = record;
      hasUntracedReads ||= readers.size > 0 && isTransfer(record);
      if (needsReads && request?.operation === "read" && error === undefined) {
        const path = `${request.namespace?.path ?? ""}${request.path}`;
        readPaths.set(path, readers.get(path));
        for (const id of [auth?.entity_id, ...Object.values(auth?.lineage ?? {})].flat()) readers.get(path)?.add(id);
      }
      for (const [value, accessor, uses] of credentialsIn(record)) {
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
  return { ...rest, isOrdered, revocations: resolved, silences, streams, readPaths, hasUntracedReads };
}

class Collector {
  readonly #backupTime: string;
  /** The moves that an earlier pass has found. */
  readonly #knownMoves: readonly LostWrite[];
  readonly #moves = new Map<unknown, LostWrite>();
  readonly #revocations = new Map<string, Revocation>();
  /** Each revocation that can stop standing access, also if an equal one came before it. */
  readonly #sweeps: (Revocation & { readonly node: string })[] = [];
  /** The last write of each node, by path and next move. */
  readonly #writes = new Map<string, Map<string, LostWrite>>();
  /** The requests by key and ID, or by client beyond `COUNTED_MAX`. A node's files and a device may both have a request. */
  readonly #changes = new Map<string, Map<unknown, LostWrite>>();
  readonly #deletions = new Map<string, LostWrite>();
  readonly #logins = new Map<string, Login>();
  /** The last one of each token, by accessor. */
  readonly #renewals = new Map<string, { readonly time: string; readonly endMs: number }>();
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

  constructor(backupTime: string, knownMoves: readonly LostWrite[]) {
    this.#knownMoves = knownMoves;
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

  finish(restoreMs: number): Omit<History, "silences" | "streams" | "readPaths" | "hasUntracedReads" | "isOrdered"> {
    for (const [record, node] of this.#unanswered.values()) if (record.error === undefined) this.#add(record, node);
    // A renewal can shorten a token, so the backup may give it a later end.
    for (const [name, { time, endMs }] of this.#renewals)
      if (endMs < restoreMs) this.#note({ kind: "token", place: "", name, time, path: "auth/token/renew" });
    const revocations = [...this.#revocations.values()].filter(({ name }) => !this.#later.has(name));
    const writes = [...this.#writes].flatMap(([key, ofNodes]) => {
      const all = [...ofNodes.values()];
      const write = all.reduce((last, each) => (each.time >= last.time ? each : last));
      const deletion = this.#deletions.get(key);
      const mayBeRewritten = all.some(({ isCheckable }) => !isCheckable);
      const changes = [...(this.#changes.get(key)?.values() ?? [])].sort((a, b) => a.time.localeCompare(b.time));
      const taskOf = (last: LostWrite, covered: readonly LostWrite[], deleted?: LostWrite): LostWrite => {
        const { kind, remedy } = deleted && !last.isCheckable ? { ...deleted, remedy: REPLACED } : last;
        return { ...last, kind, remedy: remedy + othersText(covered), mayBeRewritten, firstTime: covered[0]?.time };
      };
      // A deletion at the time of the last change would also end what was attached to the new object, such as a group's shares.
      const [anew, ...later] = changes.filter(({ time }) => deletion && time > deletion.time);
      if (anew === undefined || later.length === 0) return taskOf(write, changes, deletion);
      return [taskOf(anew, changes.slice(0, -later.length), deletion), taskOf(write, later)];
    });
    writes.push(...lostStops(writes, this.#sweeps, OVERLAP_MS));
    const moves = [...this.#moves.values()].sort((a, b) => a.time.localeCompare(b.time));
    return { revocations, writes, moves, logins: this.#logins, renamed: this.#renamed, keyVersions: this.#keyVersions };
  }

  #add(record: RequestRecord, node: string): void {
    if (wasHeld(record)) return;
    const { time, response } = record;
    const revocation = revocationOf(record);
    const afterMs = Date.parse(time) - Date.parse(this.#backupTime);
    const isRepeated = revocation !== undefined && (afterMs > 0 || !isSweeping(revocation));
    if (isRepeated) this.#note(revocation);
    if (isRepeated && isSweeping(revocation)) this.#sweeps.push({ ...revocation, node });
    if (record.type === "response" && !this.#headMs.has(node)) this.#headMs.set(node, Date.parse(time));
    const afterHeadMs = Date.parse(time) - (this.#headMs.get(node) ?? Number.POSITIVE_INFINITY);
    if (Math.min(afterMs, afterHeadMs) > OVERLAP_MS && !/renew|lookup/.test(record.request?.path ?? "")) {
      for (const name of [response?.auth?.accessor, response?.wrap_info?.accessor, response?.secret?.lease_id])
        this.#later.add(name);
    }
    this.#noteKeyVersion(record);
    this.#noteRenewal(record);
    const login = loginOf(record);
    if (login !== undefined) this.#logins.set(login.entityId + login.displayName, login);
    const write = isRepeated ? undefined : lostWriteOf(record, !!revocation);
    if (write !== undefined) this.#noteWrite(placedAmong(this.#knownMoves, { ...write, node }), record, node);
  }

  #noteWrite(write: LostWrite, record: RequestRecord, node: string): void {
    // A new version does not replace the deletion of the one before it.
    const hidesVersion = write.isSecret && (write.kind === "deletion" || write.kind === "withdrawn");
    const [key, id] = [`${write.nextMove ?? 0} ${hidesVersion} ${write.path}`, record.request?.id];
    if (isTransfer(record) || countsAsMove(write)) this.#moves.set(id, write);
    if (isTransfer(record)) this.#renamed.add("folder");
    for (const kind of write.renames) this.#renamed.add(kind);
    if (write.isCheckable) this.#deletions.set(key, write);
    const changes = this.#changes.get(key) ?? new Map<unknown, LostWrite>();
    this.#changes.set(key, changes.set(changes.size < COUNTED_MAX ? id : write.client, write));
    const ofNodes = this.#writes.get(key) ?? new Map<string, LostWrite>();
    if (write.time >= (ofNodes.get(node)?.time ?? "")) this.#writes.set(key, ofNodes.set(node, write));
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

  #noteRenewal({ time, request, response }: RequestRecord): void {
    const { accessor, token_ttl: seconds } = response?.auth ?? {};
    if (!accessor || !seconds || !request?.path?.startsWith("auth/token/renew")) return;
    if (time >= (this.#renewals.get(accessor)?.time ?? ""))
      this.#renewals.set(accessor, { time, endMs: Date.parse(time) + seconds * 1000 });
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
