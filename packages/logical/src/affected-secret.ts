/** How a route of a KV engine describes its writes to approvers. */
import type { RequestContext } from "./request.ts";

export interface SecretAction {
  /** The words before the name, such as "Copy" or "Destroy version 2 of". */
  readonly verb: string;
  /** The secret below the mount, or the folder with a slash at its end. */
  readonly name: string;
  /** The new name with its mount. */
  readonly destination?: string | undefined;
  /** Set for a move: whether it asks to take the shares of a folder along. */
  readonly shares?: "move" | "stay" | undefined;
  /** Answers whether a folder of the destination's mount has secrets, which keeps shares from moving there. */
  isOccupied?(mount: Pick<RequestContext, "storage" | "mount">, folder: string): Promise<boolean>;
}

export interface AffectedSecret {
  /** The path of the secret's values, with its mount. */
  readonly path: string;
  /** `added` and `removed` refer to what a read of the current version returns. */
  readonly kind: "added" | "changed" | "removed";
  /** The path of the secret whose values it gets. */
  readonly from?: string;
  /** What it gets besides the values, as words that follow "with". */
  readonly along?: readonly string[];
  /** Sentences for approvers on the versions that the write names. They may name keys, and never a value. */
  readonly notes?: readonly string[];
  /** The key that gets a generated value. */
  readonly key?: string;
}

/** The stored state of a secret, without its values. */
export interface SecretState {
  /** Tells the secret from an earlier or a later one of its name. */
  readonly createdMs: number;
  /** The time of its last version. */
  readonly writtenMs: number;
  /** Changes with each new version, and when one is deleted, undeleted or destroyed. */
  readonly versions: string;
}
