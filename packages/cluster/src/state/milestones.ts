/**
 * A replica's digests at fixed positions of the log: the chain and the digests after every 1,024th entry. Voters
 * compare them with each other, and a signed checkpoint refers to one of them, so the latest are kept in a private row
 * of the replica.
 */
import { toIndex } from "@strongroom/raft";
import { type ByteReader, ByteWriter } from "@strongroom/runtime";
import { decodePrivateRow } from "./private-row.ts";
import { HASH_BYTES } from "./row-digest.ts";
import type { Milestone } from "./types.ts";

export const MILESTONE_EVERY = 1024;

const MILESTONES_KEPT = 16;

const VERSION = 1;
const FORMAT = { version: VERSION, subject: "The row with the state's digests" };

/** The latest milestones, and that of the newest checkpoint, without which the checkpoint would prove nothing. */
export function keepMilestones(milestones: readonly Milestone[], checkpointIndex: number): readonly Milestone[] {
  const latest = milestones.slice(-MILESTONES_KEPT);
  const older = milestones.slice(0, -MILESTONES_KEPT).filter(({ index }) => index === checkpointIndex);
  return [...older, ...latest];
}

export function encodeMilestones(milestones: readonly Milestone[]): Uint8Array {
  const writer = new ByteWriter(8 + 104 * milestones.length).u8(VERSION).u16(milestones.length);
  for (const milestone of milestones) writeMilestone(writer, milestone);
  return writer.finish();
}

/** Decodes the row of milestones. Throws `ReplicaFatalError` if it is unreadable. */
export function decodeMilestones(bytes: Uint8Array): readonly Milestone[] {
  return decodePrivateRow(bytes, FORMAT, (reader) => Array.from({ length: reader.u16() }, () => readMilestone(reader)));
}

export function writeMilestone(writer: ByteWriter, { index, chain, digest, proposersHash }: Milestone): ByteWriter {
  return writer.u64(index).raw(chain).raw(digest).raw(proposersHash);
}

export function readMilestone(reader: ByteReader): Milestone {
  const hash = () => Uint8Array.from(reader.raw(HASH_BYTES));
  return { index: toIndex(reader.u64()), chain: hash(), digest: hash(), proposersHash: hash() };
}
