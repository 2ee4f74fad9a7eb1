/** What an auth method offers to the server, which makes a login for the application of a shared folder. */
import type { Origin } from "./origin.ts";
import type { RequestContext } from "./request.ts";

/** The hooks check no right. */
export interface ApplicationLoginHooks {
  /**
   * Creates a new role whose tokens have only `policy`, with one credential. Returns the fields of its login. A `ttlSeconds` of 0
   * gives it no end.
   */
  add(
    context: Pick<RequestContext, "storage" | "nowMs" | "entropy">,
    wish: {
      readonly application: string;
      readonly policy: string;
      readonly ttlSeconds: number;
      readonly origin: Origin;
    },
  ): Readonly<Record<string, string>>;
  /** Deletes the roles that `add` has created, unless they have other policies by now. */
  remove(
    storage: RequestContext["storage"],
    which: { readonly application: string; readonly policy: string },
  ): Promise<void>;
}
