/**
 * The messages between a worker and the host of the instances (docs/formats/plugin-mounts.md). A sealed member has a valid
 * certificate too, so the keyring encrypts them. A question names its term, in which only one node can lead. A reply is
 * bound to the random ID of its question.
 */
import type { Barrier } from "@strongroom/barrier";
import type { PluginAnswer, PluginCall, PluginPaths } from "@strongroom/logical";
import { ByteReader, ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { PathAccess } from "./special-paths.ts";

export const ID_BYTES = 16;
/** The control plane takes 16 MiB. */
export const MAX_MESSAGE_BYTES: number = 15 * 1024 * 1024;

export type Question =
  | {
      readonly kind: "call";
      readonly mountUuid: string;
      readonly call: PluginCall;
      /** What the receiving worker has required of the client. */
      readonly access: PathAccess | undefined;
      /** A state from this index on has every write that was acknowledged before the client's request. */
      readonly readIndex: number | undefined;
    }
  /** Starts the program of a mount that is not stored yet, on rows that are discarded. */
  | { readonly kind: "trial"; readonly entry: MountEntry };

export interface Asked {
  readonly question: Question;
  readonly term: number;
  /** The time within which the call must begin. */
  readonly timeoutMs: number;
}

/** `elsewhere`: this node does not lead in that term, and has made no call. */
export type Reply =
  | PluginAnswer
  | { readonly kind: "paths"; readonly paths: PluginPaths }
  | { readonly kind: "elsewhere" };

type Direction = "plugin-question" | "plugin-reply";

export function sealMessage(
  barrier: Barrier,
  direction: Direction,
  id: Uint8Array,
  message: Asked | Reply,
): Uint8Array {
  const { term, value } = barrier.sealValue(id, direction, utf8(JSON.stringify(message)));
  return new ByteWriter().raw(id).u32(term).raw(value).finish();
}

export function idOf(payload: Uint8Array): Uint8Array {
  return payload.slice(0, ID_BYTES);
}

/** Throws unless a node with the keyring has sealed the message for this direction and ID. */
export function openMessage(barrier: Barrier, direction: Direction, id: Uint8Array, payload: Uint8Array): unknown {
  const reader = new ByteReader(payload.subarray(ID_BYTES));
  const row = { term: reader.u32(), value: reader.raw(reader.remaining) };
  return JSON.parse(fromUtf8(barrier.openValue(id, direction, row)));
}
