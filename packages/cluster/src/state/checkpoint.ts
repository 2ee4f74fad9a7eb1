/**
 * A checkpoint is a milestone that an unsealed node signed. It is one replicated row; the newest replaces the previous
 * one. A sealed node could not verify the entries that it applied; if it computed the same values as the checkpoint, it
 * applied the same entries as the unsealed nodes. `docs/formats/snapshot.md` has every byte.
 */
import { ByteWriter, equalBytes, utf8 } from "@strongroom/runtime";
import { type Command, KEY_KIND, MAC_BYTES, makeKey } from "@strongroom/storage";
import { readMilestone, writeMilestone } from "./milestones.ts";
import { decodeIfValid } from "./private-row.ts";
import type { Milestone } from "./types.ts";

export const CHECKPOINT_KEY: Uint8Array = makeKey(KEY_KIND.checkpoint);

export interface Checkpoint extends Milestone {
  readonly keyId: number;
  readonly mac: Uint8Array;
}

const VERSION = 1;
const MAC_CONTEXT = utf8("strongroom checkpoint 1\0");

/** The value of the checkpoint's row. */
export function encodeCheckpoint(checkpoint: Checkpoint): Uint8Array {
  return writeMilestone(new ByteWriter(144).u8(VERSION), checkpoint).u32(checkpoint.keyId).raw(checkpoint.mac).finish();
}

/** Undefined if the bytes are not a checkpoint of this version. */
export function decodeCheckpoint(bytes: Uint8Array): Checkpoint | undefined {
  return decodeIfValid(bytes, VERSION, (reader) => ({
    ...readMilestone(reader),
    keyId: reader.u32(),
    mac: Uint8Array.from(reader.raw(MAC_BYTES)),
  }));
}

/** The input of the MAC. Its text prefix keeps the MAC from being valid for anything else. */
export function checkpointMacInput(milestone: Milestone): Uint8Array {
  return writeMilestone(new ByteWriter(160).raw(MAC_CONTEXT), milestone).finish();
}

export function sameMilestone(a: Milestone, b: Milestone): boolean {
  return (
    a.index === b.index &&
    equalBytes(a.chain, b.chain) &&
    equalBytes(a.digest, b.digest) &&
    equalBytes(a.proposersHash, b.proposersHash)
  );
}

/**
 * The reason to reject a command that changes the checkpoint, or undefined. The checkpoint must name a stored milestone
 * that is later than the previous one, because the log is kept above it and its values are kept as well. All replicas
 * decide alike. The values themselves are not compared here, since a replica with wrong ones must not differ in this
 * decision too.
 */
export function refuseCheckpoint(
  command: Command,
  known: { readonly milestones: readonly Milestone[]; readonly checkpointIndex: number },
): string | undefined {
  for (const mutation of command.mutations) {
    if (!equalBytes(mutation.key, CHECKPOINT_KEY)) continue;
    const named = mutation.kind === "put" ? decodeCheckpoint(mutation.value) : undefined;
    if (named === undefined) return "it writes no checkpoint where one has to be";
    if (named.index <= known.checkpointIndex) return "a later checkpoint is there already";
    if (!known.milestones.some(({ index }) => index === named.index)) return "it names no milestone that is kept";
  }
  return undefined;
}
