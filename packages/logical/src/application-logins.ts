/** What an auth method offers to the server, which makes a login for the application of a shared folder. */
import type { Origin } from "./origin.ts";
import type { RequestContext } from "./request.ts";

export interface ApplicationLogin {
  /** One of the method's `kinds`. */
  readonly kind: string;
  /** The clients that may log in, in the notation of the kind. Empty for a kind with credentials. */
  readonly subject: string;
}

type Storage = RequestContext["storage"];
type Context = Pick<RequestContext, "storage" | "nowMs" | "entropy">;

/** The hooks check no right. A role is at `role/NAME`. Those that take a subject throw `LogicalError` if it is not valid. */
export interface ApplicationLoginHooks {
  readonly kinds: readonly string[];
  /** Creates a role whose tokens have only `policy`, and an entity that no other role leads to. */
  add(context: Context, name: string, login: ApplicationLogin & { readonly policy: string }): void;
  remove(storage: Storage, name: string): void;
  /** Answers whether a role is for this subject. Absent if a credential admits a login. */
  admits?(storage: Storage, name: string, login: ApplicationLogin): boolean;
  /** Gives a role a further credential, and returns the fields of its login. With `ttlSeconds` 0, only the role limits it. */
  issue?(
    context: Context,
    name: string,
    wish: { readonly ttlSeconds: number; readonly origin: Origin },
  ): Readonly<Record<string, string>>;
}
