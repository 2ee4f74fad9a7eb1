/** Opens and closes sessions with a Redis or Valkey server. */
import { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Redis } from "ioredis";
import type { Login } from "../../driver.ts";
import type { SessionKind } from "../session-pool.ts";
import type { RedisTarget } from "./target.ts";

type Library = Pick<typeof import("ioredis"), "Redis">;

/** A server that does not answer the end of a session is left after this time. */
const GOODBYE_MS = 100;

export class RedisSessions implements SessionKind<Redis> {
  readonly #library: Library;
  readonly #target: RedisTarget;

  constructor(library: Library, target: RedisTarget) {
    this.#library = library;
    this.#target = target;
  }

  /** Returns the sessions of another user. */
  as({ username, password }: Login): RedisSessions {
    return new RedisSessions(this.#library, { ...this.#target, username, password });
  }

  async open(signal: AbortSignal): Promise<Redis> {
    const { host, port, username, password, tls } = this.#target;
    const session = new this.#library.Redis({
      host,
      port,
      ...(tls === undefined ? {} : { tls }),
      protocol: 2,
      lazyConnect: true,
      enableReadyCheck: false,
      disableClientInfo: true,
      enableOfflineQueue: false,
      retryStrategy: null,
      disconnectTimeout: GOODBYE_MS,
    });
    let failure: unknown;
    // The promise of `connect` says only that the connection is closed.
    session.on("error", (error) => {
      failure ??= error;
    });
    const abort = (): void => this.destroy(session);
    signal.addEventListener("abort", abort, { once: true });
    try {
      await session.connect();
      // The library would go on without a login that the server refuses.
      await session.call("AUTH", username, password);
      return session;
    } catch (error) {
      const reason = signal.aborted ? signal.reason : (failure ?? error);
      this.destroy(session);
      throw reason;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  async isAlive(session: Redis): Promise<boolean> {
    return session.call("PING").then(
      () => true,
      // A user may be forbidden to send PING, and the answer shows that the session works.
      (error: unknown) => replyCode(error) !== "",
    );
  }

  end(session: Redis): void {
    session.disconnect();
  }

  /** Discards what has not been sent, so that an abandoned creation cannot arrive after the revocation. */
  destroy(session: Redis): void {
    const { stream } = session;
    if (stream instanceof TLSSocket) stream.destroy();
    else if (stream instanceof Socket) stream.resetAndDestroy();
    session.disconnect();
  }
}

/** The first word of an error that the server reports, such as `NOPERM`, else "". */
export function replyCode(error: unknown): string {
  const isReply = error instanceof Error && error.name === "ReplyError";
  return isReply ? (/^[A-Z]+(?= )/.exec(error.message)?.[0] ?? "ERR") : "";
}
