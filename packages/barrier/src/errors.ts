/** Errors of the barrier that an operator or client can meet. No message holds a name, a value or a key. */
import { StrongroomError } from "@strongroom/runtime";

/** The keys are not in memory: the node must be unsealed first. */
export class SealedError extends StrongroomError {
  readonly code = "sealed";

  constructor() {
    super("this node is sealed; unseal it and try again");
  }
}

/** The key of a namespace with a seal of its own is not in memory. Clients match OpenBao's text. */
export class NamespaceSealedError extends StrongroomError {
  readonly code = "namespace_sealed";
  readonly fromState = true;

  constructor() {
    super("namespace is sealed");
  }
}

/**
 * Stored bytes do not decrypt: they are damaged, were moved, belong to another cluster, or the key is wrong. The
 * message is the same in all cases, so that it does not reveal which part was right.
 */
export class IntegrityError extends StrongroomError {
  readonly code = "integrity";

  constructor(what: string, options?: { readonly cause?: unknown }) {
    super(`${what} could not be decrypted: the key is wrong or the stored bytes were changed`, options);
  }
}

/** A format written by a newer version of the program. */
export class UnknownFormatError extends StrongroomError {
  readonly code = "unknown_format";

  constructor(what: string, version: number) {
    super(`${what} has format ${version}, which this version does not support; upgrade this node`);
  }
}

/** A path that the barrier does not store. */
export class InvalidPathError extends StrongroomError {
  readonly code = "invalid_path";
}

/** A directory with more children than one LIST may walk. */
export class ListTooLargeError extends StrongroomError {
  readonly code = "list_too_large";

  constructor(limit: number) {
    super(
      `the directory has more than ${limit} entries, the maximum for one list; distribute them over subdirectories`,
    );
  }
}

/** The keyring holds as many keys as there is room for. */
export class KeyringFullError extends StrongroomError {
  readonly code = "keyring_full";

  constructor(limit: number) {
    super(`the keyring already holds ${limit} keys, the maximum; it cannot be rotated again`);
  }
}
