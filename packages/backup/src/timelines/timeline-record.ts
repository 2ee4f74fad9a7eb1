/** The signed record that says which history a schedule's files belong to: `OWNER-ROLE.timeline`, beside the backups. */
import { type ByteReader, type ByteWriter, fromHex, ShortInputError, toHex, toUuid } from "@strongroom/runtime";
import type { BackupStore } from "../store/backup-store.ts";
import {
  decodeSignedFile,
  encodeSignedFile,
  FileDamagedError,
  MAX_SIGNED_FILE_BYTES,
  type Signed,
  type Signer,
} from "./signed-file.ts";
import { once, readWhole } from "./small-files.ts";

const ROLES = ["original", "successor", "copy"] as const;
const CAUSES = ["restore", "divergence"] as const;

/** The last point that a timeline shares with its parent. */
export interface Branch {
  /** 0 if no shared point is known. */
  readonly index: number;
  /** The parent had no later entry up to this log time. */
  readonly logTimeMs: number;
}

export interface TimelineRecord {
  /** A UUID: the cluster's id, unless the cluster has diverged from its own archive. */
  readonly id: string;
  readonly clusterId: string;
  /** All timelines that descend from one initialization share it. Hexadecimal. */
  readonly barrierId: string;
  /** A copy may become a successor. No other role changes. */
  readonly role: (typeof ROLES)[number];
  /** The time on the wall at which the timeline got its role. */
  readonly sinceMs: number;
  readonly parent?: (Branch & { readonly id: string; readonly cause: (typeof CAUSES)[number] }) | undefined;
}

/** A timeline, and the owner in the names of one of its schedules' files. */
export interface OwnedRecord {
  readonly record: TimelineRecord;
  readonly owner: string;
}

const CONTEXT = "strongroom timeline 1";
const NAME = /^([\da-f]{16})-(original|successor|copy)\.timeline$/;
const ID_BYTES = 16;
const OWNER_BYTES = 8;

/** Returns undefined for a name that no record has. */
export function parseRecordName(name: string): { readonly owner: string; readonly isCopy: boolean } | undefined {
  const [, owner, role] = NAME.exec(name) ?? [];
  return owner === undefined ? undefined : { owner, isCopy: role === "copy" };
}

/** Writes the record unless the store has it. Throws `BackupStoreError`. */
export async function recordTimeline(
  store: BackupStore,
  owned: OwnedRecord,
  signer: Signer,
  signal: AbortSignal,
): Promise<void> {
  const name = recordFileName(owned);
  const file = encodeSignedFile(CONTEXT, (writer) => writeOwnedRecord(writer, owned), signer);
  const storedBytes = async () => (await store.list(name, signal)).find((each) => each.name === name)?.bytes;
  const before = await storedBytes();
  if (before === file.length) return;
  if (before !== undefined) await store.remove(name, signal);
  try {
    await store.write(name, once(file), signal);
  } catch (error) {
    // A backup and the shipper may write it at the same time.
    if ((await storedBytes()) !== file.length) throw error;
  }
}

/** Throws `FileDamagedError` and `BackupStoreError`. */
export async function readRecord(store: BackupStore, name: string, signal: AbortSignal): Promise<Signed<OwnedRecord>> {
  const file = await readWhole(store, { name, maxBytes: MAX_SIGNED_FILE_BYTES }, signal);
  const owned = decodeSignedFile(file, CONTEXT, readOwnedRecord);
  if (recordFileName(owned) !== name) throw new FileDamagedError("it is not the record that its name says");
  return owned;
}

export function writeOwnedRecord(writer: ByteWriter, { record, owner }: OwnedRecord): void {
  const { id, clusterId, barrierId, role, sinceMs, parent } = record;
  writer.raw(fromHex(owner)).raw(idBytes(id)).raw(idBytes(clusterId)).raw(fromHex(barrierId));
  writer.u8(ROLES.indexOf(role)).u48(sinceMs);
  if (parent === undefined) writer.u8(0);
  else {
    writer.u8(1 + CAUSES.indexOf(parent.cause));
    writer.raw(idBytes(parent.id)).u64(parent.index).u48(parent.logTimeMs);
  }
}

/** Throws `ShortInputError`. */
export function readOwnedRecord(reader: ByteReader): OwnedRecord {
  const uuid = (): string => toUuid(reader.raw(ID_BYTES));
  const owner = toHex(reader.raw(OWNER_BYTES));
  const ids = { id: uuid(), clusterId: uuid(), barrierId: toHex(reader.raw(ID_BYTES)) };
  const record = { ...ids, role: memberAt(ROLES, reader.u8()), sinceMs: reader.u48() };
  const causeNumber = reader.u8();
  if (causeNumber === 0) return { owner, record };
  const parent = { cause: memberAt(CAUSES, causeNumber - 1), id: uuid(), index: reader.u64(), logTimeMs: reader.u48() };
  return { owner, record: { ...record, parent } };
}

/** The 16 bytes of a UUID. */
export function idBytes(uuid: string): Uint8Array {
  return fromHex(uuid.replaceAll("-", ""));
}

/** Throws `ShortInputError` for a number that the list does not have. */
export function memberAt<T>(list: readonly T[], number: number): T {
  const member = list[number];
  if (member === undefined) throw new ShortInputError("it has an unknown value");
  return member;
}

function recordFileName({ record, owner }: OwnedRecord): string {
  return `${owner}-${record.role}.timeline`;
}
