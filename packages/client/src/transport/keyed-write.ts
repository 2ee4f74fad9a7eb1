/**
 * A write with an idempotency key over HTTP. The server may be Vault or OpenBao, and a gateway may drop the
 * header. So after an attempt that may have taken effect, a node gets the write only once it has shown that it honors keys.
 */
import { unescape as percentDecode } from "node:querystring";
import { ResponseError } from "../errors.ts";
import { ReplyError } from "./http-failure.ts";
import { refusalOf } from "./http-refusal.ts";
import type { OpenReply, RawReply, RawRequest } from "./http-types.ts";
import { REPEATABLE } from "./repeatable.ts";

export const KEY_HEADER = "idempotency-key";
/** A server accepts a key for ten minutes around its time. One that is this far off has never been accepted. */
const NEVER_ACCEPTED_MS = 20 * 60_000;

export interface KeySource {
  /** Returns a new key with the local time, corrected by what servers have shown. */
  create(): string;
  /** Corrects later keys by a server's time, and returns the size of the correction. */
  correct(serverMs: number): number;
}

/** Many paths below `sys/` act outside of a transaction, and ignore the key. A namespace may precede a path. */
export function honorsKey(target: string): boolean {
  const path = percentDecode(target.split("?", 1)[0] ?? "");
  return [...path.matchAll(/\/sys(?=\/)/gi)].every(({ index }) => REPEATABLE.test(path.slice(index + "/sys/".length)));
}

export class KeyedWrite {
  /** True once an attempt may have taken effect. */
  isInDoubt = false;
  readonly #request: RawRequest;
  /** Undefined if the key is the caller's. */
  readonly #source: KeySource | undefined;
  #key: string | undefined;

  /** Uses the request's own key, or else one from `source`. A path that ignores keys gets none, and is never repeated in doubt. */
  constructor(request: RawRequest, source: KeySource) {
    const given = request.headers?.[KEY_HEADER];
    this.#request = request;
    this.#source = given === undefined ? source : undefined;
    this.#key = honorsKey(request.target) ? (given ?? source.create()) : undefined;
  }

  /** Makes one attempt at one node. */
  async attempt<Reply extends OpenReply | RawReply>(send: (request: RawRequest) => Promise<Reply>): Promise<Reply> {
    if (this.isInDoubt) await this.#requireSupport(send);
    let reply = await send(this.#keyed());
    if (this.#source === undefined || !isExpired(reply)) return reply;
    // The local clock is wrong.
    const correctionMs = this.#source.correct(Date.parse(reply.headers.date ?? ""));
    if (this.isInDoubt && !(correctionMs > NEVER_ACCEPTED_MS)) return reply;
    this.#key = this.#source.create();
    reply = await send(this.#keyed());
    if (this.isInDoubt || !isExpired(reply)) return reply;
    // This node's clock is wrong too. Without a key the write still takes effect at most once.
    this.#key = undefined;
    return send(this.#request);
  }

  #keyed(): RawRequest {
    const request = this.#request;
    return this.#key === undefined ? request : { ...request, headers: { ...request.headers, [KEY_HEADER]: this.#key } };
  }

  async #requireSupport(send: (request: RawRequest) => Promise<OpenReply | RawReply>): Promise<void> {
    if (this.#key !== undefined) {
      const kept = Object.entries(this.#keyed().headers ?? {}).filter(([name]) => !/^x-vault-(?!request)/.test(name));
      const reply = await send({ method: "GET", target: "/v1/sys/health", headers: Object.fromEntries(kept) });
      if ("message" in reply) reply.message.destroy();
      if (reply.headers["strongroom-idempotency"] === "honored") return;
      if ("body" in reply && reply.status >= 502) throw new ReplyError(reply, "clean");
    }
    throw new ResponseError("the server does not confirm that it would execute the write only once");
  }
}

function isExpired(reply: OpenReply | RawReply): boolean {
  return "body" in reply && reply.status === 400 && refusalOf(reply).code === "idempotency_key_expired";
}
