/** Refusals of requests to a namespace. The texts are OpenBao's, which clients match. */

import { NamespaceSealedError } from "@strongroom/barrier";
import { StrongroomError } from "@strongroom/runtime";
import { isBehindSeal, lockedBy, type Namespace } from "../common/namespace.ts";

/** The namespace does not exist, or is being deleted. */
export class NamespaceNotFoundError extends StrongroomError {
  readonly code = "namespace_not_found";
  readonly fromState = true;

  constructor() {
    super("namespace not found");
  }
}

class NamespaceLockedError extends StrongroomError {
  readonly code = "namespace_locked";
  readonly fromState = true;

  constructor({ path }: Namespace) {
    super(`the namespace "${path}" is locked: it serves no requests until an operator unlocks it`);
  }
}

/** Throws `NamespaceLockedError` if the namespace or one of its ancestors is locked. */
export function requireUnlocked(namespace: Namespace): void {
  const locked = lockedBy(namespace);
  if (locked !== undefined) throw new NamespaceLockedError(locked);
}

/** Throws like `requireUnlocked`, and `NamespaceSealedError` if the namespace or one of its ancestors is sealed. */
export function requireAvailable(namespace: Namespace): void {
  if (isBehindSeal(namespace)) throw new NamespaceSealedError();
  requireUnlocked(namespace);
}
