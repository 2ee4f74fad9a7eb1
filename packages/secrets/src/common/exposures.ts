/**
 * `exposed/NAME`: the values of a secret that an offboarded client knows, as digests. A job keeps the secret among the due
 * ones of `sys/expiring` until they are replaced. A write of the secret does not touch the row, so it costs nothing.
 */
import { hash } from "node:crypto";
import {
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
  /** Works like `current`, for all values that an undelete or a rollback can bring back. These keep their marks. */
  restorable?(secret: Secret): Iterable<readonly SecretValue[]>;
  /** Is called only for a secret that has current values. The caller pauses between the items. */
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
      const { known, marked } = await compared(kind, { ...context, name }, reads);
      if (known.length === 0) return undefined;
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
      const { known, marked, row } = await compared(kind, { ...context, name }, reads);
      const due = [...marked, ...known.map(({ digest }) => digest)];
      const digests = new Set([...formerDigests(kind, row, marked), ...due]);
      // A read of some keys covers no other read at that time.
      const covered = reads.flatMap(({ timeMs, keys }) => (keys ? [] : timeMs));
      const readsMs = [...new Set([...(row?.readsMs ?? []), ...covered])].slice(-READS_KEPT);
      const sinceMs = row !== undefined && marked.size > 0 ? row.sinceMs : Math.floor(nowMs);
      const replaced = row && replacedIn(row, digests);
      if (due.length > 0) EXPOSED.write(storage, name, { sinceMs, digests: [...digests], readsMs, ...replaced });
    },
    presentPath(path, mount) {
      const name = nameOf(path, mount);
      return name === undefined ? undefined : kind.prefix + name;
    },
    async *paths(storage) {
      const seen = new Set<string>();
      for (const folder of kind.folders) {
        for (let page = await storage.walk(folder, { limit: ROWS_PER_PAGE }); page.length > 0; ) {
          for (const name of page.map(({ path }) => path.slice(folder.length))) {
            if (!seen.has(name)) yield kind.prefix + name;
            seen.add(name);
          }
          page = await storage.walk(folder, { after: page.at(-1)?.storageKey, limit: ROWS_PER_PAGE });
        }
      }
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
  return kind.restorable && row ? row.digests.filter((digest) => !current.has(digest)).slice(-REPLACED_KEPT) : [];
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
}

async function compared(
  kind: ExposedKind,
  secret: Secret & { readonly storage: LogicalStorage },
  reads: readonly PastRead[],
): Promise<Comparison> {
  const { pacer } = secret.storage;
  const row = EXPOSED.read(secret.storage, secret.name);
  const current: SecretValue[] = [];
  /** Has an entry for each current value, which is undefined while no read has returned it. */
  const certainty = new Map<string, boolean | undefined>();
  await pacer.step();
  for (const part of kind.current(secret)) {
    current.push(...part);
    for (const { digest } of part) certainty.set(digest, undefined);
    await pacer.step(part.length);
  }
  const stored = new Set(row?.digests);
  const isStored = ({ digest, within = digest }: SecretValue): boolean => stored.has(digest) || stored.has(within);
  const marked = new Set(current.filter(isStored).map(({ digest }) => digest));
  for (const read of current.length === 0 ? [] : reads) {
    await pacer.step();
    for (const { values, isCertain } of kind.seen(secret, read)) {
      // Only a version identifies the values of a read. For any other, the row knows better than today's timestamps.
      const isCovered = row?.readsMs.includes(read.timeMs) === true && !(isCertain && read.version > 0);
      for (const { digest } of values) {
        if ((isCovered ? marked : certainty).has(digest))
          certainty.set(digest, isCertain || certainty.get(digest) === true);
      }
      await pacer.step(values.length);
    }
  }
  const known = await flatMapPaced(pacer, current, (value) => {
    const isCertain = certainty.get(value.digest);
    return isCertain === undefined ? [] : { key: value.key, digest: value.digest, isCertain };
  });
  return { row, current, marked, known };
}
