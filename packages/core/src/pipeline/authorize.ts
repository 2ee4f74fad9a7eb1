/** The policy check: first by the path, then, if a rule restricts parameters, by the request's parameters. */
import { isScan, type JsonObject, type Operation } from "@strongroom/logical";
import type { AclQuery, CompiledAcl, Decision, Gate } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import type { CoreServices } from "../endpoint/services.ts";
import { aclPathOf, type Target } from "../endpoint/target.ts";
import { keyFilter } from "../policies/permission.ts";
import { OVERSIZED_ACL, OVERSIZED_MESSAGE } from "../policies/policy-size.ts";
import { deniedByPolicy, PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import { WRITES } from "../shares/shared-folder.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { Mode } from "../token/token-store.ts";

type Services = Pick<CoreServices, "policies" | "mounts">;

interface Asked {
  readonly bearer: Bearer;
  readonly request: CoreRequest;
  readonly operation: Operation | "recover";
  readonly target: Target | undefined;
  readonly mode: Mode;
}

export class Authorization {
  /** Set if the rules for the path allow the request only with approval. */
  readonly gate: Gate | undefined;
  readonly acl: CompiledAcl;
  readonly query: AclQuery;
  readonly #decision: Decision;

  private constructor(acl: CompiledAcl, query: AclQuery, decision: Decision, gate: Gate | undefined) {
    this.gate = gate;
    this.acl = acl;
    this.query = query;
    this.#decision = decision;
  }

  /** Checks the path only. Throws `PermissionDeniedError`. */
  static byPath({ policies, mounts }: Services, tx: Transaction, asked: Asked): Authorization {
    const { bearer, request, operation, target, mode } = asked;
    const acl = policies.aclWith(tx, bearer.entry, bearer.identity, mode);
    const wrap = request.wrapTtlSeconds;
    let query: AclQuery = {
      ...aclPathOf(target, request.path, (mount) => mounts.storage(tx, mount)),
      operation: isScan(request) ? "scan" : operation,
      ...(wrap === undefined ? undefined : { wrapTtlSeconds: wrap }),
    };
    let decision = acl.check(query);
    const gate = decision.reason.type === "approval" ? decision.reason.gate : undefined;
    if (gate !== undefined) {
      query = { ...query, pastGates: true };
      decision = acl.check(query);
    }
    if (decision.outcome === "denied" && !passesWithoutRule(target, query, decision))
      throw refusalOf(acl, query, decision);
    return new Authorization(acl, query, decision, gate);
  }

  get grantedBy(): readonly string[] {
    return this.#decision.grantingPolicies;
  }

  /** True if only a share allows the request. */
  get needsShare(): boolean {
    return this.#decision.rules.some(({ share }) => share !== undefined);
  }

  /** True if the token has the sudo capability, or root's, on the path. */
  get sudo(): boolean {
    return this.#decision.sudo;
  }

  /** Applies the list filters of the request; see `keyFilter`. */
  keyFilter(
    folder: string,
    resolve: (path: string) => ReturnType<typeof aclPathOf>,
  ): ((key: string) => boolean) | undefined {
    return keyFilter(this.acl, this.query, folder, resolve);
  }

  /** Checks the body of a write or the query of a read. Throws `PermissionDeniedError`. */
  checkParameters(parameters: JsonObject | CoreRequest["query"] | undefined): void {
    if (this.#decision.outcome !== "parameters") return;
    const { outcome, reason } = this.acl.checkParameters(this.query, parameters);
    if (outcome !== "allowed") throw deniedByPolicy("parameter" in reason ? reason.parameter : undefined);
  }
}

/** True if the handler gets a request that lacks a rule, because it asks the policies about its object. */
export function passesWithoutRule(target: Target | undefined, { operation }: AclQuery, decision: Decision): boolean {
  const open = target?.kind === "system" ? target.declared?.needsNoRule : undefined;
  return lacksRule(decision) && (open === true || (open === "writes" && WRITES.some((each) => each === operation)));
}

/** True if no rule grants the request, and none denies it. */
function lacksRule({ reason }: Decision): boolean {
  return reason.type === "no-rule" || reason.type === "missing-capability";
}

function refusalOf(acl: CompiledAcl, query: AclQuery, decision: Decision): PermissionDeniedError {
  if (acl === OVERSIZED_ACL) return new PermissionDeniedError(OVERSIZED_MESSAGE);
  const isWrite = WRITES.some((each) => each === query.operation);
  const refusal = isWrite && lacksRule(decision) ? acl.refusalOfShares(query) : undefined;
  if (refusal === undefined) return deniedByPolicy();
  return new PermissionDeniedError(`permission denied: ${refusal}`, true, "no_approver");
}

/**
 * The check before a write's body is read: a path for which a policy grants only `create` may turn out not to exist
 * yet. A gate is no obstacle, since it holds the request with its body. Throws `PermissionDeniedError`.
 */
export function checkWritable(services: Services, tx: Transaction, asked: Omit<Asked, "operation">): void {
  if (asked.request.operation === "patch") {
    Authorization.byPath(services, tx, { ...asked, operation: "patch" });
    return;
  }
  try {
    Authorization.byPath(services, tx, { ...asked, operation: "update" });
  } catch {
    Authorization.byPath(services, tx, { ...asked, operation: "create" });
  }
}
