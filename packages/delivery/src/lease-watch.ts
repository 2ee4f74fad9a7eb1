/** Learns from the server when the token, or one of its leases, ends early. */
import { asError } from "@strongroom/runtime";
import type { Credentials } from "./credentials.ts";
import { followStream } from "./follow-stream.ts";
import type { Surroundings } from "./surroundings.ts";

export class LeaseWatch {
  #connected = false;

  constructor(around: Surroundings, credentials: Credentials) {
    const { session, context, stopped } = around;
    /** The leases that the server has listed on this connection. Undefined once the list is complete. */
    let listed: string[] | undefined;
    void followStream(around, {
      signal: stopped,
      request: () => {
        listed = [];
        return { method: "GET", path: "sys/leases/watch" };
      },
      onMessage: ({ type, lease_id: leaseId }) => {
        this.#connected = true;
        context.recovered?.(this);
        if (type === "live") listed?.push(String(leaseId));
        if (type === "ended") credentials.ended(String(leaseId));
        if (type !== "bookmark" || listed === undefined) return;
        credentials.verifyOthers(listed);
        listed = undefined;
      },
      onDisconnect: () => {
        this.#connected = false;
      },
      // Without the stream, renewals notice a revoked lease, and this notices a revoked token.
      onRefusal: () =>
        session.verify().then(
          () => context.recovered?.(this),
          (error: unknown) => context.report(asError(error), this),
        ),
    });
  }

  get isConnected(): boolean {
    return this.#connected;
  }
}
