/**
 * `exposed/NAME`: the values of a secret that an offboarded client knows, as digests. A job keeps the secret among the due
 * ones of `sys/expiring` until they are replaced. A write of the secret does not touch the row, so it costs nothing.
 */
import { hash } from "node:crypto";
import {
  type AgeSurvey,
  type Exposure,
  type ExposureHooks,
  flatMapPaced,
  type JobKind,
  type LogicalStorage,
  type MountInfo,
  type MountWith,
  NamedRows,
  type PastRead,
  type RowReader,
  type Trashing,
} from "@strongroom/logical";

/** Audit records have the time of a node's clock, and rows the log time. A write this close to a read may precede it. */
export const CLOCK_SKEW_MS = 2000;

const CHECK_MS = 86_400_000;
const READS_KEPT = 256;
const REPLACED_KEPT = 1024;
/** The marks of values that are not current. The newest stay. */
const FORMER_KEPT = 10_000;
/** The restorable values that a comparison holds at once. All versions of one secret may have millions. */
const FORMER_BATCH = 30_000;
const ROWS_PER_PAGE = 128;

export interface SecretValue {
  readonly key: string;
  readonly digest: string;
  /** The digest of the value that contains this one. A stored row may have marked only that. */
  readonly within?: string;
}

/** The values that a read has returned, or may have. */
export interface Seen {
  readonly values: readonly SecretValue[];
  readonly isCertain: boolean;
}

export interface Secret {
  readonly storage: RowReader;
  readonly name: string;
  readonly nowMs: number;
  readonly mountWith?: MountWith | undefined;
  /** Its current and restorable values, if the caller has collected them. */
  readonly keptValues?: readonly SecretValue[] | undefined;
}

/** One kind of secret, such as the static roles of an engine. */
export interface ExposedKind {
  /** The start of the path that reads a secret; its name follows. */
  readonly prefix: string;
  /** The folders that have a row for each secret, under its name. */
  readonly folders: readonly string[];
  /** The fields of a rotation that replaces a known value. */
  readonly rotateFields?: Exposure["rotateFields"];
  /** Returns the name for a recorded path without the prefix, if such a path could once read a secret. */
  formerName?(path: string, mount: MountInfo): string | undefined;
  /** Returns the values in parts, between which the caller pauses. A part may be empty. */
  current(secret: Secret): Iterable<readonly SecretValue[]>;
  /** Works like `current`, for all values that an undelete or a rollback can bring back, the newest first. */
  restorable?(secret: Secret): Iterable<readonly SecretValue[]>;
  /** Works like the hook, but takes a folder of names. Absent unless the rows name the clients that have written them. */
  readonly authors?: ExposureHooks["authors"];
  /** Is called only for a secret that has values. The caller pauses between the items. */
  seen(secret: Secret, read: PastRead): Iterable<Seen>;
  /** Returns the path that rotates one of the keys, if there is one. */
  rotatePath(storage: RowReader, name: string, keys: readonly string[]): string | undefined;
}

interface ExposedRow {
  readonly sinceMs: number;
  readonly digests: readonly string[];
  /** The times of the reads that `digests` covers. Their values need not be found again after the secret has changed. */
  readonly readsMs: readonly number[];
  /** The digests that have left `digests` because their values were replaced. */
  readonly replaced?: readonly string[];
}

const EXPOSED = new NamedRows<ExposedRow>({ folder: "exposed/", noun: "exposure", format: 1 });

export function digestOf(value: string | Uint8Array): string {
  return hash("sha256", value, "base64url").slice(0, 22);
}

/** Judges a secret that keeps only its current values, by the time at which they were written. */
export function seenSince(writtenMs: number, { timeMs }: PastRead, values: readonly SecretValue[]): readonly Seen[] {
  return writtenMs > timeMs + CLOCK_SKEW_MS ? [] : [{ values, isCertain: writtenMs <= timeMs }];
}

export function isMarked(storage: RowReader, name: string, digest: string): boolean {
  return EXPOSED.read(storage, name)?.digests.includes(digest) === true;
}

/** Returns the keys whose current values are due. */
export async function markedKeys(
  kind: ExposedKind,
  secret: Secret & { storage: LogicalStorage },
): Promise<Set<string>> {
  if (!EXPOSED.read(secret.storage, secret.name)?.digests.length) return new Set();
  const { current, marked } = await compared(kind, secret, []);
  return new Set(current.flatMap(({ key, digest }) => (marked.has(digest) ? key : [])));
}

/** Gives a known value the digests that stand for it from now on. A value that was replaced has none. */
export function changeExposure(storage: LogicalStorage, name: string, digest: string, next: readonly string[]): void {
  const row = EXPOSED.read(storage, name);
  if (row?.digests.includes(digest) !== true) return;
  EXPOSED.write(storage, name, { ...row, digests: row.digests.flatMap((each) => (each === digest ? next : each)) });
}

/** Gives a copy the mark of its original. Returns about the bytes that it has written. */
export function copyExposure(from: Pick<Secret, "storage" | "name">, storage: LogicalStorage, name: string): number {
  const row = EXPOSED.read(from.storage, from.name);
  if (row === undefined) return 0;
  EXPOSED.write(storage, name, row);
  return JSON.stringify(row).length;
}

export function exposurePath(name: string): string {
  return EXPOSED.path(name);
}

/** Gives the mark of a deleted secret to the trash, since its job removes it here. */
export function keepExposure(trash: Trashing, name: string): void {
  trash.keep(EXPOSED.path(name));
}

/** Gives a restored secret its mark again, beside any that its name has got since. */
export function restoreExposure(storage: LogicalStorage, deleted: RowReader, name: string): void {
  const [kept, current] = [EXPOSED.read(deleted, name), EXPOSED.read(storage, name)];
  if (kept === undefined) return;
  EXPOSED.write(storage, name, { ...kept, digests: [...new Set([...kept.digests, ...(current?.digests ?? [])])] });
}

/** Returns the digests of the values that an offboarded client knows, and that the secret no longer has. */
export async function replacedDigests(
  kind: ExposedKind,
  secret: Secret & { readonly storage: LogicalStorage },
): Promise<{ readonly digests: ReadonlySet<string>; readonly sinceMs: number }> {
  const row = EXPOSED.read(secret.storage, secret.name);
  if (row === undefined) return { digests: new Set(), sinceMs: 0 };
  const digests = new Set([...(row.replaced ?? []), ...row.digests]);
  for (const { digest } of (await compared(kind, secret, [])).current) digests.delete(digest);
  return { digests, sinceMs: row.sinceMs };
}

export function exposureHooks(kind: ExposedKind): ExposureHooks {
  const nameOf = (path: string, mount: MountInfo): string | undefined => {
    const name = path.startsWith(kind.prefix) ? path.slice(kind.prefix.length) : kind.formerName?.(path, mount);
    return name?.split("/").includes("") === false ? name : undefined;
  };
  return {
    async assess({ mount, ...context }, path, reads) {
      const { storage } = context;
      const name = nameOf(path, mount);
      if (name === undefined) return undefined;
      const { known, knownFormer, marked } = await compared(kind, { ...context, name }, reads);
      if (known.length + knownFormer.length === 0) return undefined;
      const keys = [...new Set(known.map(({ key }) => key))].sort();
      await storage.pacer.step(keys.length);
      return {
        path: kind.prefix + name,
        keys,
        isCertain: known.some(({ isCertain }) => isCertain),
        isDue: known.every(({ digest }) => marked.has(digest)),
        rotatePath: kind.rotatePath(storage, name, keys),
        rotateFields: kind.rotateFields,
      };
    },
    async markDue({ mount, ...context }, path, reads) {
      const { storage, nowMs } = context;
      const name = nameOf(path, mount);
      if (name === undefined) return;
      const { known, knownFormer, marked, row } = await compared(kind, { ...context, name }, reads);
      const due = [...marked, ...known.map(({ digest }) => digest)];
      const former = [...new Set([...formerDigests(kind, row, marked), ...knownFormer])].slice(-FORMER_KEPT);
      const digests = new Set([...former, ...due]);
      // A read of some keys covers no other read at that time.
      const covered = reads.flatMap(({ timeMs, keys }) => (keys ? [] : timeMs));
      const readsMs = [...new Set([...(row?.readsMs ?? []), ...covered])].slice(-READS_KEPT);
      const sinceMs = row !== undefined && marked.size > 0 ? row.sinceMs : Math.floor(nowMs);
      const replaced = row && replacedIn(row, digests);
      if (due.length + knownFormer.length > 0)
        EXPOSED.write(storage, name, { sinceMs, digests: [...digests], readsMs, ...replaced });
    },
    presentPath(path, mount) {
      const name = nameOf(path, mount);
      return name === undefined ? undefined : kind.prefix + name;
    },
    async *paths(storage) {
      const seen = new Set<string>();
      for (const folder of kind.folders) {
        for await (const { path } of rowsBelow(storage, folder)) {
          const name = path.slice(folder.length);
          if (!seen.has(name)) yield kind.prefix + name;
          seen.add(name);
        }
      }
    },
    async *authors(storage, folder, selects) {
      const { authors, prefix } = kind;
      if (authors !== undefined && (folder.startsWith(prefix) || prefix.startsWith(folder)))
        yield* authors(storage, folder.slice(prefix.length), selects);
    },
    marksOf({ storage, mount }, path) {
      const name = nameOf(path, mount);
      return name === undefined ? undefined : EXPOSED.read(storage, name);
    },
    async takeMarks({ mount, ...context }, path, marks) {
      const name = nameOf(path, mount);
      if (name === undefined) return;
      const { current, marked, row } = await compared(kind, { ...context, name }, []);
      const taken = current.filter(isAmong(marks.digests)).map(({ digest }) => digest);
      if (taken.length === 0) return;
      const digests = [...new Set([...formerDigests(kind, row, marked), ...marked, ...taken])];
      const sinceMs = row !== undefined && marked.size > 0 ? row.sinceMs : marks.sinceMs;
      EXPOSED.write(context.storage, name, { readsMs: [], ...row, sinceMs, digests });
    },
    dismiss({ storage, mount, nowMs }, path) {
      const name = nameOf(path, mount);
      if (name === undefined || !isExposed(kind, { storage, name, nowMs })) return false;
      const row = EXPOSED.require(storage, name);
      const current = new Set([...kind.current({ storage, name, nowMs })].flat().map(({ digest }) => digest));
      EXPOSED.write(storage, name, { ...row, digests: formerDigests(kind, row, current) });
      return true;
    },
  };
}

/** Drops the digests of values that are gone once a day, and the row with its secret. */
export function exposureJob(kind: ExposedKind): JobKind {
  return {
    rows: EXPOSED.folder,
    plan(storage, name) {
      const row = EXPOSED.read(storage, name);
      return row === undefined || row.digests.length === 0 ? undefined : { dueMs: row.sinceMs };
    },
    subject(storage, name, nowMs) {
      if (!isExposed(kind, { storage, name, nowMs })) return undefined;
      const { sinceMs } = EXPOSED.require(storage, name);
      return {
        paths: [kind.prefix + name],
        dueMs: sinceMs,
        detail: "a client that has lost its access knows its value",
      };
    },
    isLocal: true,
    async run(work, name) {
      await work.writeAs(undefined, async (storage) => {
        const secret = { storage, name, nowMs: work.nowMs() };
        const { current, marked, row } = await compared(kind, secret, []);
        if (row === undefined) return;
        const kept = new Set([...(await restorableOf(kind, secret, formerDigests(kind, row, marked))), ...marked]);
        if (current.length + kept.size === 0) EXPOSED.delete(storage, name);
        else if (kept.size !== row.digests.length || !row.digests.every((digest) => kept.has(digest)))
          EXPOSED.write(storage, name, { ...row, digests: [...kept], ...replacedIn(row, kept) });
      });
      return work.nowMs() + CHECK_MS;
    },
  };
}

/** Returns the digests of a row that are not current, if their values may come back. */
function formerDigests(kind: ExposedKind, row: ExposedRow | undefined, current: ReadonlySet<string>): string[] {
  return kind.restorable && row ? row.digests.filter((digest) => !current.has(digest)).slice(-FORMER_KEPT) : [];
}

async function restorableOf(kind: ExposedKind, secret: Secret & { storage: LogicalStorage }, digests: string[]) {
  const gone = new Set(digests);
  for (const part of kind.restorable?.(secret) ?? []) {
    if (gone.size === 0) break;
    for (const { digest } of part) gone.delete(digest);
    await secret.storage.pacer.step(part.length);
  }
  return digests.filter((digest) => !gone.has(digest));
}

/** Remembers the digests that leave a row, so that no rollout goes back to their values. */
function replacedIn({ digests, replaced = [] }: ExposedRow, marked: ReadonlySet<string>): Pick<ExposedRow, "replaced"> {
  const all = [...replaced, ...digests.filter((digest) => !marked.has(digest))].slice(-REPLACED_KEPT);
  return all.length > 0 ? { replaced: all } : {};
}

function isExposed(kind: ExposedKind, secret: Secret): boolean {
  const marked = new Set(EXPOSED.read(secret.storage, secret.name)?.digests);
  if (marked.size === 0) return false;
  for (const part of kind.current(secret)) if (part.some(({ digest }) => marked.has(digest))) return true;
  return false;
}

interface Comparison {
  readonly row: ExposedRow | undefined;
  readonly current: readonly SecretValue[];
  /** The digests of the current values that the row marks. */
  readonly marked: ReadonlySet<string>;
  /** The current values that the reads have returned, or may have. */
  readonly known: readonly (SecretValue & Pick<Seen, "isCertain">)[];
  /** The digests of the same among the values that are only restorable, the oldest first. Those beyond `FORMER_KEPT` may be missing. */
  readonly knownFormer: readonly string[];
}

async function compared(
  kind: ExposedKind,
  secret: Secret & { readonly storage: LogicalStorage },
  reads: readonly PastRead[],
): Promise<Comparison> {
  const { pacer } = secret.storage;
  const row = EXPOSED.read(secret.storage, secret.name);
  const current = await collected(pacer, kind.current(secret));
  const marked = new Set(current.filter(isAmong(row?.digests ?? [])).map(({ digest }) => digest));
  const restorable = (reads.length > 0 && kind.restorable?.(secret)) || [];
  const former = new Set<string>();
  let known: Comparison["known"] | undefined;
  for await (const batch of inBatches(pacer, restorable)) {
    const candidates = [...batch.values, ...current];
    const keptValues = batch.hasAll ? candidates : undefined;
    const certainty = await certaintyOf(kind, { ...secret, keptValues }, { candidates, reads, row });
    known ??= await flatMapPaced(pacer, current, (value) => {
      const isCertain = certainty.get(value.digest);
      return isCertain === undefined ? [] : { key: value.key, digest: value.digest, isCertain };
    });
    for (const { digest } of current) certainty.delete(digest);
    for (const [digest, isCertain] of certainty) if (isCertain !== undefined) former.add(digest);
    if (former.size >= FORMER_KEPT) break;
  }
  return { row, current, marked, known: known ?? [], knownFormer: [...former].reverse() };
}

interface Question {
  readonly candidates: readonly SecretValue[];
  readonly reads: readonly PastRead[];
  readonly row: ExposedRow | undefined;
}

/** Has an entry for each candidate, which is undefined unless a read has returned it, or may have. */
async function certaintyOf(
  kind: ExposedKind,
  secret: Secret & { readonly storage: LogicalStorage },
  { candidates, reads, row }: Question,
): Promise<Map<string, boolean | undefined>> {
  const { pacer } = secret.storage;
  const isStored = isAmong(row?.digests ?? []);
  const stored = new Set<string>();
  const certainty = new Map<string, boolean | undefined>();
  for (const value of candidates) {
    certainty.set(value.digest, undefined);
    if (isStored(value)) stored.add(value.digest);
  }
  for (const read of candidates.length === 0 ? [] : reads) {
    await pacer.step();
    for (const { values, isCertain } of kind.seen(secret, read)) {
      // Only a version identifies the values of a read. For any other, the row knows better than today's timestamps.
      const isCovered = row?.readsMs.includes(read.timeMs) === true && !(isCertain && read.version > 0);
      for (const { digest } of values) {
        if ((isCovered ? stored : certainty).has(digest))
          certainty.set(digest, isCertain || certainty.get(digest) === true);
      }
      await pacer.step(values.length);
    }
  }
  return certainty;
}

async function collected(pacer: LogicalStorage["pacer"], parts: Iterable<readonly SecretValue[]>) {
  const values: SecretValue[] = [];
  await pacer.step();
  for (const part of parts) {
    values.push(...part);
    await pacer.step(part.length);
  }
  return values;
}

/** Yields at least one batch. `hasAll` is true if that is the only one. */
async function* inBatches(pacer: LogicalStorage["pacer"], parts: Iterable<readonly SecretValue[]>) {
  // Most values are the same in all versions, and count once.
  const distinct = new Map<string, SecretValue>();
  let hasAll = true;
  for (const part of parts) {
    if (distinct.size >= FORMER_BATCH) {
      hasAll = false;
      yield { values: [...distinct.values()], hasAll };
      distinct.clear();
    }
    for (const value of part) distinct.set(`${value.digest} ${value.within ?? ""} ${value.key}`, value);
    await pacer.step(part.length);
  }
  yield { values: [...distinct.values()], hasAll };
}

function isAmong(digests: readonly string[]): (value: SecretValue) => boolean {
  const all = new Set(digests);
  return ({ digest, within = digest }) => all.has(digest) || all.has(within);
}

async function* rowsBelow(storage: AgeSurvey["storage"], folder: string) {
  for (let page = await storage.walk(folder, { limit: ROWS_PER_PAGE }); page.length > 0; ) {
    yield* page;
    page = await storage.walk(folder, { after: page.at(-1)?.storageKey, limit: ROWS_PER_PAGE });
  }
}
