/** A worker's calls to the instance of a mount, which runs at the leader (ADR 151). A call that may have arrived is not repeated. */
import { type Barrier, SealedError } from "@strongroom/barrier";
import { OUTSIDE_LIMIT_MS, type PluginAnswer, type PluginCall, type PluginPaths, refused } from "@strongroom/logical";
import { asError, assert, type Entropy, type RuntimeParts, StrongroomError, sleep } from "@strongroom/runtime";
import type { ReplicatedStore } from "@strongroom/storage";
import { engineDeadlineMs } from "../mounts/engine-deadline.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { PluginLinks } from "../node/plugin-links.ts";
import { answerLost, notRunning, refusedCall } from "./failures.ts";
import {
  type Asked,
  ID_BYTES,
  MAX_MESSAGE_BYTES,
  openMessage,
  type Question,
  type Reply,
  sealMessage,
} from "./host-messages.ts";
import type { PluginHost } from "./plugin-host.ts";
import type { PathAccess } from "./special-paths.ts";
import { within } from "./within.ts";

const RETRY_MS = 50;
/** The time that a reply has for its way, after the plugin's own has passed. */
const REPLY_MARGIN_MS = 1_000;
/** A reply may have a key of the keyring that this node is still applying. */
const NEW_KEY_TRIES = 20;
const ELSEWHERE: Reply = { kind: "elsewhere" };
/** These change nothing, so their outcome is never in doubt, and a new leader may get them again. */
const REPEATABLE: ReadonlySet<PluginCall["kind"]> = new Set(["exists", "resolve-role", "help"]);

interface PluginCallsParts extends Pick<RuntimeParts, "clock" | "timers"> {
  readonly store: Pick<ReplicatedStore, "isLeaderNode" | "raftTerm">;
  readonly barrier: Barrier;
  readonly entropy: Entropy;
  readonly links: PluginLinks | undefined;
  /** Present if this worker runs the instances while its node leads. */
  readonly host: PluginHost | undefined;
}

interface Wait {
  /** Monotonic. */
  readonly deadlineMs: number;
}

interface CallOptions {
  /** What the client of a request has had to prove. */
  readonly access?: PathAccess;
  /** See `Question`. */
  readonly readIndex?: number | undefined;
  /** Gets an answer that arrives after the deadline. It must not reject. */
  readonly onLate?: ((answer: PluginAnswer) => Promise<void>) | undefined;
}

export class PluginCalls {
  readonly #parts: PluginCallsParts;

  constructor(parts: PluginCallsParts) {
    this.#parts = parts;
  }

  /** Returns failures as answers, and returns soon after the deadline. Throws `SealedError` before the call. */
  async call(
    mountUuid: string,
    call: PluginCall,
    wait: Wait,
    { access, readIndex, onLate }: CallOptions = {},
  ): Promise<PluginAnswer> {
    const { clock, timers } = this.#parts;
    const leftMs = engineDeadlineMs(clock.monotonicMs(), wait) - clock.monotonicMs();
    const asking = this.#ask({ kind: "call", mountUuid, call, access, readIndex }, wait).then((reply) => {
      assert(reply.kind !== "paths", "only a trial is answered with paths");
      return reply;
    });
    const timely = await within(timers, Math.max(0, leftMs) + REPLY_MARGIN_MS, asking);
    if (timely === undefined) void asking.then(onLate, () => undefined);
    const answer = timely ?? answerLost("the plugin has not answered within the request's deadline");
    const isLost = answer.kind === "error" && answer.reason === "unknown-outcome";
    return isLost && REPEATABLE.has(call.kind) ? notRunning(answer.message) : answer;
  }

  /** Returns the special paths of a mount that is not stored yet. Throws `LogicalError` if its program does not start. */
  async tryOut(entry: MountEntry, wait: Wait): Promise<PluginPaths> {
    const reply = await this.#ask({ kind: "trial", entry }, wait);
    if (reply.kind === "paths") return reply.paths;
    assert(reply.kind === "error", "a trial is answered with paths or a failure");
    throw refused(`cannot mount ${entry.path}: ${reply.message}`);
  }

  async #ask(question: Question, wait: Wait): Promise<Exclude<Reply, { readonly kind: "elsewhere" }>> {
    const { barrier, clock, timers, store, host, links } = this.#parts;
    if (links === undefined) return notRunning("this process runs no plugins");
    const endMs = engineDeadlineMs(clock.monotonicMs(), wait);
    for (;;) {
      if (barrier.sealed) throw new SealedError();
      const asked = { question, term: store.raftTerm(), timeoutMs: Math.max(1, endMs - clock.monotonicMs()) };
      const reply = await (host !== undefined && store.isLeaderNode()
        ? host.answer(asked)
        : this.#forward(links, asked));
      if (reply.kind !== "elsewhere") return reply;
      if (clock.monotonicMs() + RETRY_MS >= endMs) return notRunning("no unsealed leader runs the plugin; try again");
      await sleep(timers, RETRY_MS);
    }
  }

  async #forward(links: PluginLinks, asked: Asked): Promise<Reply> {
    const { barrier, entropy } = this.#parts;
    const id = entropy.bytes(ID_BYTES);
    const payload = sealMessage(barrier, "plugin-question", id, asked);
    if (payload.length > MAX_MESSAGE_BYTES) return refusedCall(413, "a request to a plugin may take 15 MiB");
    try {
      const sealed = await links.callLeader(payload, asked.timeoutMs + OUTSIDE_LIMIT_MS + REPLY_MARGIN_MS);
      return sealed.length === 0 ? ELSEWHERE : await this.#open(id, sealed);
    } catch (error) {
      const { question } = asked;
      const isRepeatable = question.kind === "trial" || REPEATABLE.has(question.call.kind);
      if (isRepeatable || (error instanceof StrongroomError && error.code === "unserved")) return ELSEWHERE;
      return answerLost(`the leader has not answered for the plugin: ${asError(error).message}`);
    }
  }

  async #open(id: Uint8Array, sealed: Uint8Array): Promise<Reply> {
    const { barrier, timers } = this.#parts;
    for (let tries = 1; ; tries++) {
      try {
        return openMessage(barrier, "plugin-reply", id, sealed) as Reply;
      } catch (error) {
        if (tries === NEW_KEY_TRIES || barrier.sealed) throw error;
        await sleep(timers, RETRY_MS);
      }
    }
  }
}
