/**
 * Errors of the request path that are not specific to an engine. Errors in a request itself are `LogicalError`s, as in
 * the engines. Codes are stable; `@strongroom/api` has the only table that maps them to HTTP and gRPC.
 */
import { describeFactors, type Gate } from "@strongroom/policy";
import { StrongroomError } from "@strongroom/runtime";

type NamedRefusal = "hidden_mount" | "approval_required" | "no_approver" | "protected_folder";

/**
 * Thrown alike for a missing token, an unknown one, and one whose policies do not allow the request: without a valid
 * token an existing mount looks like a missing one. This depends on state, so it is returned only if the state is
 * proven to be fresh.
 */
export class PermissionDeniedError extends StrongroomError {
  readonly code = "permission_denied";
  readonly fromState: boolean;
  /** `invalid_token` for the error without a message of its own: a new login may help. */
  readonly subcode: "invalid_token" | NamedRefusal | undefined;

  constructor(message?: string, fromState = true, subcode?: NamedRefusal) {
    super(message ?? "permission denied");
    this.subcode = message === undefined ? "invalid_token" : subcode;
    this.fromState = fromState;
  }
}

/** The refusal by policies. The text is Vault's, which scripts match. */
export class PolicyDeniedError extends PermissionDeniedError {
  /** Set if a rule grants the path, and restricts this parameter. */
  readonly parameter: string | undefined;

  constructor(parameter: string | undefined) {
    super("1 error occurred:\n\t* permission denied\n\n");
    this.parameter = parameter;
  }
}

export function deniedByPolicy(parameter?: string): PermissionDeniedError {
  return new PolicyDeniedError(parameter);
}

/** Returns the message of an error as a part of a sentence, without the list that Vault's text of a refusal has. */
export function plainMessage({ message }: Error): string {
  return message.replace(/^1 error occurred:\s*\* /, "").trim();
}

/** The policies allow the request only with approval, and it is not held for that. */
export function approvalRequired({ factors }: Gate): PermissionDeniedError {
  const message = `permission denied: this request needs ${describeFactors(factors)}`;
  return new PermissionDeniedError(message, true, "approval_required");
}

/** The rows that a request is prepared with have changed again and again, until its deadline. */
export class PreparedStaleError extends StrongroomError {
  readonly code = "prepared_stale";

  constructor() {
    super("what the request was prepared with has changed; try again");
  }
}

/** The cluster is already initialised; also thrown for every init that loses a race. */
export class AlreadyInitializedError extends StrongroomError {
  readonly code = "already_initialized";

  constructor() {
    super("Vault is already initialized");
  }
}

/** Init was requested on a node that must not run it, for example one that is configured to join a cluster. */
export class InitRefusedError extends StrongroomError {
  readonly code = "init_refused";
}

/** A stored row has wrong contents. Only thrown for reads: a write that met such a row may have taken effect. */
export class DataDamagedError extends StrongroomError {
  readonly code = "data_damaged";

  constructor(cause: unknown) {
    super("the data on this node's disk is damaged; send the request to another node", { cause });
  }
}

/** The core is shutting down and accepts no requests. */
export class ClosingError extends StrongroomError {
  readonly code = "closing";

  constructor() {
    super("this node is shutting down; send the request to another node");
  }
}
