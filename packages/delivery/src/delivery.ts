/** Keeps a set of secrets current for one login. */
import type { CallOptions, RawReply, RawRequest } from "@strongroom/client/http";
import type { Consumer, DeliveryOptions, DeliveryParts, DeliveryStatus, Subscription } from "./types.ts";

export declare class Delivery {
  /** Starts to log in, and tries again until it is closed. Throws `ClientOptionsError`. */
  constructor(options: DeliveryOptions, parts?: Partial<DeliveryParts>);
  get token(): string | undefined;
  get status(): DeliveryStatus;
  /** Resolves once there is a token and `onToken` has accepted it. Rejects if the next attempt fails. */
  authenticated(): Promise<void>;
  subscribe<Value>(consumer: Consumer<Value>): Subscription;
  /**
   * Sends a request with failover, and returns the response whatever its status. With `authenticate` it carries the
   * delivery's token, and is repeated after a new login if that token has ended. Throws `CallError` if no node answers.
   */
  send(request: RawRequest, options?: CallOptions & { readonly authenticate?: boolean }): Promise<RawReply>;
  /**
   * Stops all work and saves the state. With `revoke` it also revokes its leases, and the token unless that was given to
   * it. Idempotent.
   */
  close(options?: { readonly revoke?: boolean }): Promise<void>;
}
