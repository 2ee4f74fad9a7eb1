/**
 * Maps each error code to its HTTP status, gRPC status, text and recovery. An error without a row is a bug: the client gets
 * "internal error", and the log has the details.
 */
import { LOGICAL_ERROR_STATUS, type LogicalErrorCode } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";

/** Numbers of gRPC (google/rpc/code.proto) that the table uses. */
export const GRPC_STATUS = {
  unknown: 2,
  invalidArgument: 3,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
} as const;

export interface WireStatus {
  /** The error's own code, or `internal` for an error without a row. */
  readonly code: string;
  /** Tells apart errors with one code. Every `permission_denied` has one, so that no client needs its text. */
  readonly subcode?: string;
  readonly http: number;
  readonly grpc: number;
  /** Message for the client. */
  readonly text: string;
}

/**
 * What can help after an error. The tables of the client libraries are generated from it.
 *
 * - `now`: nothing was changed. Another node, or the same one a moment later, may succeed.
 * - `elsewhere`: nothing was changed. This node needs an operator, but another may succeed.
 * - `uncertain`: a write may have taken effect. Any node may be asked again with the same idempotency key.
 * - `later`: all nodes would answer the same now. A later try may succeed, and is safe.
 * - `outside`: another system has failed. A later try may succeed, but that system may have made a change.
 */
export type Recovery = "now" | "elsewhere" | "uncertain" | "later" | "outside";

interface Rule {
  readonly http: number;
  readonly grpc: number;
  /** Absent if the same request would fail again, on any node, until someone changes something. */
  readonly recovery?: Recovery;
  /** Replaces the error's message. */
  readonly text?: string;
  /** Puts the code in front of the message, because Vault's clients show only the text, and these errors decide a retry. */
  readonly named?: true;
}

const { invalidArgument, failedPrecondition, resourceExhausted, unavailable, notFound } = GRPC_STATUS;

/** Errors of engines. `@strongroom/logical` defines their HTTP status; a code without a row here does not compile. */
const LOGICAL_RULES: Readonly<Record<LogicalErrorCode, Omit<Rule, "http">>> = {
  invalid_request: { grpc: invalidArgument },
  invalid_path: { grpc: invalidArgument },
  invalid_field: { grpc: invalidArgument },
  malformed_json: { grpc: invalidArgument },
  duplicate_json_key: { grpc: invalidArgument },
  json_too_complex: { grpc: invalidArgument },
  check_and_set_mismatch: { grpc: failedPrecondition },
  check_and_set_required: { grpc: failedPrecondition },
  unsupported_backend: { grpc: invalidArgument },
  unsupported_path: { grpc: notFound },
  unsupported_operation: { grpc: GRPC_STATUS.unimplemented, text: "1 error occurred:\n\t* unsupported operation\n\n" },
  body_too_large: { grpc: resourceExhausted },
  value_too_large: { grpc: resourceExhausted },
  unsupported_media_type: { grpc: invalidArgument },
  negotiation_required: { grpc: GRPC_STATUS.permissionDenied },
  permission_denied: { grpc: GRPC_STATUS.permissionDenied },
  overloaded: { grpc: resourceExhausted, recovery: "now" },
  legacy_refusal: { grpc: failedPrecondition },
  external_error: { grpc: failedPrecondition, recovery: "outside" },
};

const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ...Object.entries(LOGICAL_RULES).map(([code, rule]): [string, Rule] => [
    code,
    { http: LOGICAL_ERROR_STATUS[code as LogicalErrorCode], ...rule },
  ]),
  // Malformed requests.
  ["bad_request_target", { http: 400, grpc: invalidArgument }],
  ["bad_header", { http: 400, grpc: invalidArgument }],
  ["invalid_policy", { http: 400, grpc: invalidArgument }],
  ["unsupported_encoding", { http: 415, grpc: invalidArgument }],
  ["too_large", { http: 413, grpc: resourceExhausted }],
  ["list_too_large", { http: 400, grpc: resourceExhausted }],
  // Idempotency keys of writes.
  ["idempotency_key_invalid", { http: 400, grpc: invalidArgument, named: true }],
  ["idempotency_key_expired", { http: 400, grpc: failedPrecondition, named: true }],
  ["idempotency_key_reused", { http: 409, grpc: failedPrecondition, named: true }],
  // Requests that the current state does not allow.
  ["namespace_not_found", { http: 404, grpc: notFound }],
  ["namespace_locked", { http: 503, grpc: failedPrecondition }],
  ["namespace_sealed", { http: 503, grpc: failedPrecondition }],
  ["revocation_pending", { http: 503, grpc: unavailable, recovery: "later" }],
  ["prepared_stale", { http: 503, grpc: GRPC_STATUS.aborted, recovery: "later" }],
  ["unknown_node", { http: 400, grpc: notFound }],
  ["not_a_member", { http: 400, grpc: notFound }],
  ["already_a_member", { http: 400, grpc: failedPrecondition }],
  ["removed_node", { http: 400, grpc: failedPrecondition }],
  ["not_caught_up", { http: 400, grpc: failedPrecondition }],
  ["quorum_at_risk", { http: 400, grpc: failedPrecondition }],
  ["last_voter", { http: 400, grpc: failedPrecondition }],
  ["bad_target", { http: 400, grpc: failedPrecondition }],
  ["membership_conflict", { http: 409, grpc: GRPC_STATUS.aborted }],
  ["bad_join_token", { http: 400, grpc: invalidArgument }],
  // Initialization, unsealing and rekeying.
  ["sealed", { http: 503, grpc: unavailable, recovery: "elsewhere", text: "Vault is sealed" }],
  ["already_initialized", { http: 400, grpc: failedPrecondition }],
  ["init_refused", { http: 400, grpc: failedPrecondition }],
  ["not_initialized", { http: 400, grpc: failedPrecondition, text: "Vault is not initialized" }],
  ["invalid_seal_config", { http: 400, grpc: invalidArgument }],
  ["invalid_pgp_key", { http: 400, grpc: invalidArgument }],
  ["invalid_share", { http: 400, grpc: invalidArgument }],
  ["wrong_share", { http: 400, grpc: invalidArgument }],
  ["key_service", { http: 503, grpc: unavailable, recovery: "later" }],
  ["unseal_failed", { http: 400, grpc: failedPrecondition }],
  ["ceremony_refused", { http: 400, grpc: failedPrecondition }],
  ["ceremony_unavailable", { http: 503, grpc: unavailable, recovery: "later" }],
  ["state_unproven", { http: 503, grpc: unavailable, recovery: "later" }],
  ["quarantined", { http: 503, grpc: GRPC_STATUS.dataLoss, recovery: "elsewhere" }],
  ["second_holder", { http: 400, grpc: failedPrecondition }],
  ["keyring_full", { http: 400, grpc: failedPrecondition }],
  // The cluster. A client can repeat a write that was not committed; if the outcome is unknown it must check first.
  ["not_committed", { http: 503, grpc: GRPC_STATUS.aborted, recovery: "now", named: true }],
  ["disk_full", { http: 503, grpc: resourceExhausted, recovery: "later", named: true }],
  ["outcome_unknown", { http: 500, grpc: GRPC_STATUS.unknown, recovery: "uncertain", named: true }],
  ["unavailable", { http: 503, grpc: unavailable, recovery: "now", named: true }],
  // Another node, or the worker of this node that handles the seal, is not available.
  ["peer_unavailable", { http: 503, grpc: unavailable, recovery: "later" }],
  ["unserved", { http: 503, grpc: unavailable, recovery: "later" }],
  ["data_damaged", { http: 503, grpc: unavailable, recovery: "now", named: true }],
  ["leadership_lost", { http: 503, grpc: unavailable, recovery: "now", named: true }],
  ["closing", { http: 503, grpc: unavailable, recovery: "now" }],
  ["command_rejected", { http: 500, grpc: GRPC_STATUS.internal }],
  ["audit_unavailable", { http: 500, grpc: unavailable, recovery: "elsewhere", named: true }],
  ["audit_outcome_unknown", { http: 500, grpc: GRPC_STATUS.unknown, recovery: "uncertain", named: true }],
  ["invalid_audit_device", { http: 400, grpc: invalidArgument }],
  ["integrity", { http: 500, grpc: GRPC_STATUS.dataLoss, text: "internal error" }],
]);

/** The codes of the table. The client library has them as the type `CallErrorCode`. */
export const ERROR_CODES: readonly string[] = [...RULES.keys()];

/** The recovery of each code that has one. */
export const RECOVERIES: ReadonlyMap<string, Recovery> = new Map(
  [...RULES].flatMap(([code, { recovery }]) => (recovery === undefined ? [] : [[code, recovery] as const])),
);

const INTERNAL: WireStatus = { code: "internal", http: 500, grpc: GRPC_STATUS.internal, text: "internal error" };

/** Returns the wire form of any error. */
export function wireStatus(error: unknown): WireStatus {
  if (!(error instanceof StrongroomError)) return INTERNAL;
  const rule = RULES.get(error.code);
  if (rule === undefined) return INTERNAL;
  const message = rule.named === true ? `${error.code}: ${error.message}` : error.message;
  const { subcode = error.code === "permission_denied" ? "denied" : undefined } = error as { subcode?: string };
  if (subcode === "provider_busy") return { code: error.code, subcode, http: 503, grpc: unavailable, text: message };
  const { httpStatus } = error as { httpStatus?: number };
  return {
    code: error.code,
    ...(subcode && { subcode }),
    http: httpStatus ?? rule.http,
    grpc: httpStatus === 503 ? unavailable : rule.grpc,
    text: rule.text ?? message,
  };
}

/** Returns the statuses of a code, as for an error inside a successful response. */
export function statusOfCode(code: string): Pick<WireStatus, "http" | "grpc"> {
  return RULES.get(code) ?? INTERNAL;
}
