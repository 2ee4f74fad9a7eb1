/** The questions to an ACL that handlers, jobs and the pipeline share. */
import type { OtherPaths } from "@strongroom/logical";
import {
  type Acl,
  type AclQuery,
  type CompiledAcl,
  type Decision,
  type EffectPath,
  type Gate,
  includesGate,
  matchesPattern,
  parsePattern,
} from "@strongroom/policy";

/** What the approvers of a request have agreed to. */
export interface Approval {
  readonly gate: Gate;
  readonly effect: readonly EffectPath[];
  /** Leads from the namespace of the policies to that of the request. */
  readonly prefix: string;
}

/** Decides a handler's own question. An approval opens only the gates that it has passed, on the paths of its effect. */
export function checkApproved(acl: Acl, query: AclQuery, approval: Approval | undefined): Decision {
  const decision = acl.check(query);
  if (approval === undefined || decision.reason.type !== "approval") return decision;
  const asked = approval.prefix + query.path;
  const isTouched = approval.effect.some(
    ({ path, canonicalPath = path, operation }) =>
      operation === query.operation && matchesPattern(parsePattern(canonicalPath), asked),
  );
  const isCovered = isTouched && includesGate(approval.gate, decision.reason.gate);
  return isCovered ? acl.check({ ...query, pastGates: true }) : decision;
}

/** Whether an ACL grants a capability on a path, to a handler that cannot show it the parameters of a request. */
export function permissionIn(
  acl: Acl,
  path: string,
  capability: Parameters<OtherPaths["permission"]>[1],
  approval?: Approval,
): ReturnType<OtherPaths["permission"]> {
  const granted = acl.capabilities(path);
  if (granted.includes("root")) return "always";
  if (!granted.includes(capability)) return "never";
  return capability === "sudo" || checkApproved(acl, { path, operation: capability }, approval).outcome === "allowed"
    ? "always"
    : "sometimes";
}

/**
 * Returns whether the list `query` of `folder` shows a key, or undefined if it shows all. `resolve` gives the path that
 * policies are checked for. A gate hides no key, since the client may ask for it.
 */
export function keyFilter(
  acl: CompiledAcl,
  query: AclQuery,
  folder: string,
  resolve: (path: string) => Omit<AclQuery, "operation">,
): ((key: string) => boolean) | undefined {
  const filters = acl.listFilters(query);
  if (filters.length === 0) return undefined;
  return (key) => {
    const operation = key.endsWith("/") ? "list" : "read";
    return filters.every(
      (filter) =>
        acl.checkParameters({ ...resolve(filter.pathOf(folder, key)), operation, pastGates: true }, undefined)
          .outcome === "allowed",
    );
  };
}

/** Works like `keyFilter`, for one entry of a folder whose names have one spelling. */
export function shows(acl: CompiledAcl, folder: string, entry: string): boolean {
  return keyFilter(acl, { path: folder, operation: "list" }, folder, (path) => ({ path }))?.(entry) ?? true;
}
