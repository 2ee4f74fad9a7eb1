/**
 * Registration of a worker as a proposer. It is a command with sequence and floor 0, no guards and one mutation: a put
 * under `registrationKey` of the proposer's own node, whose value lists that node's live incarnations. It writes no
 * row: it adds the proposer and removes the node's older incarnations that are not listed.
 *
 * It has a MAC like every command: a worker registers once its node is unsealed, and before that proposes nothing but
 * the init.
 */
import { ByteWriter, compareBytes } from "@strongroom/runtime";
import type { Command, Mutation } from "@strongroom/storage";
import { registrationKey } from "./keys.ts";
import { decodeIfValid } from "./private-row.ts";

export const REGISTRATION_SEQUENCE = 0;
/** Rejection reason for a registration whose incarnation belonged to an earlier worker. */
export const INCARNATION_REUSED = "its incarnation was removed";

const VERSION = 1;

/** The mutation of a registration; `alive` are the node's incarnations that still have a worker. */
export function registrationMutation(nodeId: number, alive: readonly number[]): Mutation {
  const writer = new ByteWriter(16 + 8 * alive.length).u8(VERSION).u16(alive.length);
  for (const incarnation of alive) writer.u64(incarnation);
  return { kind: "put", key: registrationKey(nodeId), term: 0, value: writer.finish() };
}

/** The live incarnations, or undefined if the command is not a registration. */
export function readRegistration(command: Command): readonly number[] | undefined {
  const { proposer, sequence, floor, guards, mutations } = command;
  const mutation = mutations[0];
  if (sequence !== REGISTRATION_SEQUENCE || floor !== 0 || guards.length > 0 || mutations.length !== 1)
    return undefined;
  if (mutation?.kind !== "put" || compareBytes(mutation.key, registrationKey(proposer.node)) !== 0) return undefined;
  return decodeIfValid(mutation.value, VERSION, (reader) => Array.from({ length: reader.u16() }, () => reader.u64()));
}
