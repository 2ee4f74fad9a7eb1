/** Errors that an operator can meet when unsealing or sealing the cluster. No message holds a share, or part of one. */
import { StrongroomError } from "@strongroom/runtime";

/** Invalid numbers of shares and threshold. */
export class SealConfigError extends StrongroomError {
  readonly code = "invalid_seal_config";
}

/** The cluster has no seal record yet. */
export class NotInitializedError extends StrongroomError {
  readonly code = "not_initialized";

  constructor() {
    super("the cluster is not initialized; initialize it first");
  }
}

/** The input cannot be a share. */
export class InvalidShareError extends StrongroomError {
  readonly code = "invalid_share";
}

/** A well-formed share that does not belong to the seal. Earlier shares still count. */
export class WrongShareError extends StrongroomError {
  readonly code = "wrong_share";

  constructor(owner: "cluster" | "namespace" = "cluster") {
    super(
      `this is not one of the ${owner}'s current unseal shares; the shares submitted before still count, so try another one`,
    );
  }
}

/** Each share matches its commitment, but the root key does not decrypt. */
export class UnsealFailedError extends StrongroomError {
  readonly code = "unseal_failed";

  constructor(options?: { readonly cause?: unknown }) {
    super("the root key could not be opened: the seal record or the keyring was changed or damaged", options);
  }
}

/** The root key is right, but the node cannot prove its state. */
export class StateUnprovenError extends StrongroomError {
  readonly code = "state_unproven";

  constructor() {
    super(
      "the key shares are correct, but the node cannot prove its state and no unsealed member could attest it: unseal another member first, then submit the key shares again",
    );
  }
}

/** The root key is right, but the node's state is wrong. */
export class StateWrongError extends StrongroomError {
  readonly code = "quarantined";

  constructor() {
    super(
      "the key shares are correct, but the node's state was not made by any unsealed member, so the node has stopped (its log says why): remove it from the cluster, and let it join again with an empty data directory",
    );
  }
}

export { KeyServiceError, type KeyServiceProblem } from "@strongroom/cloud/key-service";

/** The seal record in storage does not decode. */
export class SealRecordError extends StrongroomError {
  readonly code = "seal_record";
}

/** No collector of shares could be reached. */
export class CeremonyUnavailableError extends StrongroomError {
  readonly code = "ceremony_unavailable";
}

/** The caller may not change the ceremony, or it does not exist. */
export class CeremonyRefusedError extends StrongroomError {
  readonly code = "ceremony_refused";
}

/** Two live processes claim to be one node. */
export class SecondHolderError extends StrongroomError {
  readonly code = "second_holder";

  constructor(nodeId: number) {
    super(`another process is running as node ${nodeId}: was its data directory copied? Stop one of them`);
  }
}

/** A message between members was made for another recipient or purpose, or was changed. */
export class SealedMessageError extends StrongroomError {
  readonly code = "sealed_message";

  constructor(options?: { readonly cause?: unknown }) {
    super("a sealed message between members could not be opened", options);
  }
}

/** The text is no public OpenPGP key that messages can be encrypted to. */
export class InvalidPgpKeyError extends StrongroomError {
  readonly code = "invalid_pgp_key";
}
