/**
 * Decides which commands a node accepts before it stores them. An unsealed node verifies every command of an append,
 * and an unsealed leader every command that another node proposes. So a node without the keyring cannot put anything
 * into the log, even if it is compromised and leads. A sealed node cannot verify commands, so it stores them; its state
 * is proven when it is unsealed.
 */
import { type Entry, isLocalMessage, type Message, type MsgApp, type NodeId } from "@strongroom/raft";
import {
  type Command,
  commandMacInput,
  decodeCommand,
  decodeEntryBody,
  isMalformed,
  MAC_BYTES,
} from "@strongroom/storage";
import type { Authenticity, CommandAuthenticator } from "../state/authenticator.ts";
import { readConfChange } from "../state/membership-change.ts";
import type { VerifiedEntries } from "./verified-entries.ts";

export interface VerificationRules {
  readonly authenticator: CommandAuthenticator;
  /** True if the state machine accepts this command without a MAC. */
  readonly unsignedAllowed: (command: Command) => boolean;
}

export interface JudgedCommand {
  readonly authenticity: Authenticity;
  /** Undefined if the bytes are malformed. Keys and values are views into the bytes. */
  readonly command?: Command;
}

/**
 * Malformed bytes count as `bad` here, although the state machine would only reject them: no honest node produces them.
 */
export function judgeCommand(bytes: Uint8Array, rules: VerificationRules): JudgedCommand {
  const command = decodeCommand(bytes);
  if (isMalformed(command)) return { authenticity: "bad" };
  if (command.keyId !== 0) {
    const authenticity = rules.authenticator.verify(command.keyId, commandMacInput(bytes), command.mac);
    return { authenticity, command };
  }
  return { authenticity: rules.unsignedAllowed(command) ? "ok" : "bad", command };
}

/** True if an encoded command has no MAC: its key id, just before the MAC at the end, is 0. */
export function isUnsigned(bytes: Uint8Array): boolean {
  const at = bytes.length - MAC_BYTES - 4;
  return at < 0 || new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(at) === 0;
}

/**
 * True if a peer may send this Raft message. Proposals arrive as commands to verify, snapshots as streams, and local
 * messages never from another node. A forwarded leadership transfer names the node that is to lead.
 */
export function isFromPeer(from: NodeId, message: Message): boolean {
  const { type } = message;
  if (isLocalMessage(type) || type === "MsgProp" || type === "MsgSnap" || type === "MsgForgetLeader") return false;
  return message.from === from || type === "MsgTransferLeader";
}

/** The part of an append that an unsealed node may store, or the index of the entry that makes it reject the sender. */
export function believedAppend(
  message: MsgApp,
  rules: VerificationRules,
  verified: VerifiedEntries,
): MsgApp | { readonly type: "forged"; readonly index: number } {
  const { entries } = message;
  const judgement = judgeAppend(entries, rules, verified);
  if (judgement.verdict === "bad") return { type: "forged", index: judgement.index };
  if (judgement.accepted === entries.length) return message;
  return { ...message, entries: entries.slice(0, judgement.accepted) };
}

export type AppendJudgement =
  /** The first `accepted` entries may be stored. The others need a key that is not known yet; they are sent again. */
  { readonly verdict: "ok"; readonly accepted: number } | { readonly verdict: "bad"; readonly index: number };

/** Verifies the entries of one append in order and records the authentic ones in `verified`. */
export function judgeAppend(
  entries: readonly Entry[],
  rules: VerificationRules,
  verified?: VerifiedEntries,
): AppendJudgement {
  for (const [i, entry] of entries.entries()) {
    const authenticity = judgeEntry(entry, rules, verified);
    if (authenticity === "bad") return { verdict: "bad", index: entry.index };
    if (authenticity === "unknown-key") return { verdict: "ok", accepted: i };
    if (authenticity === "sealed") break;
  }
  return { verdict: "ok", accepted: entries.length };
}

function judgeEntry(entry: Entry, rules: VerificationRules, verified: VerifiedEntries | undefined): Authenticity {
  const bytes = entry.type === "EntryNormal" ? entry.data : membershipBody(entry);
  if (bytes === undefined) return "bad";
  const body = decodeEntryBody(bytes);
  if (body.kind === "empty") return "ok";
  if (body.kind === "malformed") return "bad";
  let worst: Authenticity = "ok";
  const commands: Command[] = [];
  for (const bytes of body.commands) {
    const { authenticity, command } = judgeCommand(bytes, rules);
    if (command === undefined || authenticity === "bad") return "bad";
    if (authenticity === "sealed") return authenticity;
    if (authenticity === "unknown-key") worst = "unknown-key";
    commands.push(command);
  }
  if (worst === "ok" && body.kind === "commands" && entry.type === "EntryNormal") {
    verified?.note(entry, { logTimeMs: body.logTimeMs, commands });
  }
  return worst;
}

/** The body in a configuration change's context; empty for Raft's own leave-joint entry, which changes nothing else. */
function membershipBody(entry: Entry): Uint8Array | undefined {
  if (entry.type !== "EntryConfChangeV2") return undefined;
  const change = readConfChange(entry.data);
  return change?.context.length === 0 && change.changes.length > 0 ? undefined : change?.context;
}
