/** Credentials that a token makes for other clients, and that outlast it, such as secret IDs. An offboarding lists them. */
import type { Origin } from "./origin.ts";
import type { LogicalStorage } from "./storage.ts";

export interface IssuedCredential {
  /** The path of the role that it logs in to, below the mount. */
  readonly rolePath: string;
  /** The logins that it admits name it as `TokenGrant.credential`. */
  readonly accessor: string;
  /** Undefined if another server has made it, or if its row has none. */
  readonly origin: Origin | undefined;
  /** The log time at which it ends by itself, if it does. */
  readonly expiresMs?: number | undefined;
  /** The update that destroys it. The path is below the mount. */
  readonly destroy: { readonly path: string; readonly body: Readonly<Record<string, string>> };
}

export interface CredentialHooks {
  /** Names one credential, such as "secret ID". */
  readonly noun: string;
  /** Yields those that are valid. With `rolePath`, it may leave out those of other roles. */
  list(storage: LogicalStorage, nowMs: number, rolePath?: string): AsyncIterable<IssuedCredential>;
  /** Replaces the origin of one, if it still exists. */
  adopt(storage: LogicalStorage, credential: Pick<IssuedCredential, "rolePath" | "accessor">, origin: Origin): void;
}
