/**
 * The encrypted last answers of rekeys. Every member keeps them for ten minutes, and only in memory, so they outlive any
 * one node and enter no log, backup or archive.
 */
import { type Cancel, toHex } from "@strongroom/runtime";
import { type AnswerMessage, type CeremonyReply, refused } from "./ceremony-messages.ts";
import { CEREMONY_METHOD, type CeremonyParts } from "./ceremony-parts.ts";
import { decodeReply } from "./ceremony-replies.ts";
import { encodeRequest } from "./ceremony-requests.ts";
import { CEREMONY_TTL_MS } from "./unseal-ceremony.ts";

/** The limit is for each owner, so that the rekeys of a namespace displace no other's answer. */
const ANSWERS_MAX = 16;
/** Shorter than the timeout of the call from this node's workers. */
const MEMBER_WAIT_MS = 2_000;

interface Kept {
  readonly owner: string;
  readonly sealed: Uint8Array;
  readonly forget: Cancel;
}

export class KeptAnswers {
  readonly #parts: CeremonyParts;
  /** The answers by their IDs, oldest first. */
  readonly #kept = new Map<string, Kept>();

  constructor(parts: CeremonyParts) {
    this.#parts = parts;
  }

  /** Answers from this node's memory. */
  answer(message: AnswerMessage): CeremonyReply {
    const id = toHex(message.id);
    if (message.type === "find-answer") {
      const kept = this.#kept.get(id);
      return kept === undefined ? refused("no-such-ceremony") : { type: "answer", sealed: kept.sealed };
    }
    const { owner, sealed } = message;
    this.#forget(id);
    this.#kept.set(id, { owner, sealed, forget: this.#parts.timers.after(CEREMONY_TTL_MS, () => this.#forget(id)) });
    const owned = [...this.#kept].filter(([, kept]) => kept.owner === owner);
    for (const [oldest] of owned.slice(0, -ANSWERS_MAX)) this.#forget(oldest);
    return { type: "done" };
  }

  /** Gives an answer to all members that respond, or looks for one there. Never rejects. */
  async askMembers(message: AnswerMessage): Promise<CeremonyReply> {
    const own = this.answer(message);
    if (own.type === "answer") return own;
    const { members, nodeId, peers } = this.#parts;
    const payload = encodeRequest(message);
    const calls = members()
      .filter((member) => member.nodeId !== nodeId)
      .map(async (member) => decodeReply(await peers.call(member.nodeId, CEREMONY_METHOD, payload, MEMBER_WAIT_MS)));
    const replies = (await Promise.allSettled(calls)).flatMap((call) =>
      call.status === "fulfilled" ? [call.value] : [],
    );
    return replies.find(({ type }) => type === "answer") ?? own;
  }

  close(): void {
    for (const id of this.#kept.keys()) this.#forget(id);
  }

  #forget(id: string): void {
    this.#kept.get(id)?.forget();
    this.#kept.delete(id);
  }
}
