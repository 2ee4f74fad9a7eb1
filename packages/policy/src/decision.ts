/** The ACL's input and its decision with the reason, for the request path, audit and `explain`. */
import type { JsonObject, Operation, PathDefinition, Spelling } from "@strongroom/logical";
import type { Capability, Gate, RuleOrigin } from "./policy.ts";

/** `help` is always allowed; renewals, revocations and rollbacks count as `update`. */
export type AclOperation = Operation | "scan" | "recover" | "help" | "renew" | "revoke" | "rollback";

export interface AclQuery {
  /** The whole path after `/v1/`, with the mount; leading slashes are ignored. */
  readonly path: string;
  /** The path with its names in canonical form, if they have several spellings. */
  readonly canonicalPath?: string;
  /** Brings the names in the rules into the same form as those in `canonicalPath`. */
  readonly spelling?: Spelling | undefined;
  /** Set if the endpoint may or may not spell names so. The rules must grant the request in both readings. */
  readonly possibleSpelling?: Spelling | undefined;
  /** `create` and `update` are distinguished if the path supports it. */
  readonly operation: AclOperation;
  /** True if the endpoint also needs the sudo capability. */
  readonly sudo?: boolean;
  /** The requested wrapping TTL; undefined if the response is not wrapped. */
  readonly wrapTtlSeconds?: number;
  /** The request's parameters, if they are already known; see `Decision` "parameters". */
  readonly parameters?: RequestParameters;
  /** Ignores gates. Without it a gated request is denied, so a caller that knows nothing of gates refuses it. */
  readonly pastGates?: true;
  /** The other requests with the same effect, whose gates apply too. */
  readonly effect?: readonly EffectPath[];
  /** The endpoint's fields. Without them, parameters are compared only as they were written. */
  readonly route?: DeclaredFields | undefined;
  /** The values of the endpoint's fields that are in the path. */
  readonly captures?: ReadonlyMap<string, string> | undefined;
}

/** A request whose gates another request meets. Its paths begin at the namespace of the policies, and may have wildcards. */
export interface EffectPath extends Pick<AclQuery, "path" | "canonicalPath" | "spelling"> {
  readonly operation: Operation;
  /** A gate does not apply if a narrower rule takes this path out of it, as `secret/data/dev/*` does with `secret/*`. */
  readonly exemptAt?: Omit<EffectPath, "exemptAt">;
}

export type DeclaredFields = Pick<PathDefinition, "fields" | "emptyIsAbsent">;

/** The body of a create, update or patch (`undefined` if it has none), or the query of a read. */
export type RequestParameters = JsonObject | ReadonlyMap<string, readonly string[]>;

/**
 * `allowed`: continue. `denied`: respond with 403. `parameters`: the path is granted, but the rule restricts
 * parameters, which the query did not contain. Call `Acl.checkParameters` once they are read; until then the request is
 * not allowed.
 */
export interface Decision {
  readonly outcome: "allowed" | "denied" | "parameters";
  /** Granted by sudo or root, whatever the operation; the token store needs it for periods, ids and orphans. */
  readonly sudo: boolean;
  readonly reason: DecisionReason;
  /** The rules of all policies for the winning pattern; empty if none matched, and for root. */
  readonly rules: readonly RuleOrigin[];
  /** The policies that grant the operation, for the audit record. */
  readonly grantingPolicies: readonly string[];
  /**
   * The winning pattern's minimum TTL for a wrapped response, 0 for none. A request that violates it is denied already.
   */
  readonly minWrappingTtlSeconds: number;
  readonly maxWrappingTtlSeconds: number;
}

export type DecisionReason =
  | { readonly type: "root" }
  | { readonly type: "help" }
  | { readonly type: "granted" }
  | { readonly type: "no-rule" }
  | { readonly type: "explicit-deny" }
  | { readonly type: "missing-capability"; readonly capability: Capability }
  | { readonly type: "wrapping"; readonly minTtlSeconds: number; readonly maxTtlSeconds: number }
  | { readonly type: "approval"; readonly gate: Gate; readonly isShared?: true }
  | { readonly type: "parameters-unread" }
  | { readonly type: "parameter-missing"; readonly parameter: string }
  | { readonly type: "parameter-denied"; readonly parameter: string }
  | { readonly type: "parameter-not-allowed"; readonly parameter: string };

/** The combined policies for one identity. Immutable; created by `compileAcl`. */
export interface Acl {
  /** True for the root policy, which allows everything. */
  readonly root: boolean;
  /** Decides about one operation on one path, in a few microseconds. */
  check(query: AclQuery): Decision;
  /** The second stage of a "parameters" decision, for the same query. Returns any other decision unchanged. */
  checkParameters(query: AclQuery, parameters: RequestParameters | undefined): Decision;
  /** The capabilities for `sys/capabilities`, in alphabetical order: `["root"]`, `["deny"]`, or the granted ones. */
  capabilities(
    path: string,
    canonicalPath?: string,
    spelling?: Spelling,
    possibleSpelling?: Spelling,
  ): readonly string[];
  /** True if anything except deny is granted on `mountPath` (with its trailing slash) or below it. */
  reaches(mountPath: string): boolean;
}
