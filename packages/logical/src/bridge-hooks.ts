/** What an engine or auth method adds to the bridge to an old server (docs/guides/operate/bridge.md). */
import type { EngineTransactions } from "./effect.ts";
import type { LogicalStorage } from "./storage.ts";

/** A rule of the policy that the bridge's token needs at the old server. */
export interface OldServerRule {
  readonly path: string;
  readonly capability: "list" | "read" | "update";
}

/** An imported user, role or key of a mount. */
export interface ImportedObject {
  /** The path below the mount. */
  readonly path: string;
  /** The value of `imported_from`. */
  readonly source: string;
  /** Says what only the old server has. Empty if there is nothing. */
  readonly dependence: string;
  /** Its clients fail here even while the bridge is open. */
  readonly failsHere?: boolean;
  /** The alias that the logins of a person have. */
  readonly aliasName?: string;
}

export interface OldServerReply {
  readonly status: number;
  readonly data: Readonly<Record<string, unknown>>;
  readonly auth: Readonly<Record<string, unknown>> | undefined;
  /** The server's errors in one text. It may repeat a credential, so it is matched and not shown. */
  readonly error: string;
}

/** The transactions of one comparison with the old server. `write` throws once the bridge was closed or replaced. */
export interface BridgeSync extends Pick<EngineTransactions, "entropy" | "mount" | "nowMs" | "read" | "write"> {
  /** Only objects that were imported from this source are compared. */
  readonly source: string;
  /** Reads a path below the old mount. */
  get(path: string): Promise<OldServerReply>;
  /** Lists a folder of the old mount. A 400 whose error matches `absent` counts as empty. Throws for any other error. */
  list(path: string, absent?: RegExp): Promise<ReadonlySet<string>>;
}

export interface BridgeHooks {
  /** Returns the rules for a mount that has the path `mount` at the old server. */
  rules(storage: LogicalStorage, mount: string): Promise<readonly OldServerRule[]> | readonly OldServerRule[];
  imported(storage: LogicalStorage): Promise<readonly ImportedObject[]>;
  /** Ends what the old server has destroyed. Returns the problems that an operator must solve. */
  sync(sync: BridgeSync): Promise<readonly string[]>;
}
