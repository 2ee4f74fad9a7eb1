/**
 * Audits the steps of scheduled jobs. Each gets the two records of a request, without a token or an address, so that
 * devices, `audit tail` and searches by path treat it like one.
 */
import type { AuditAuth, AuditRequest } from "@strongroom/audit";
import type { AuditedStep } from "@strongroom/logical";
import { asError, type Entropy, randomUuid } from "@strongroom/runtime";
import { type Namespace, outermost } from "../common/namespace.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import { auditMount } from "./audit-records.ts";
import type { AuditTrailServices } from "./audit-trail.ts";

export type JobAuditParts = AuditTrailServices["dependencies"] & { readonly entropy: Entropy };

/** Calls `perform` once the first record is written. Throws the error of `perform`, or `AuditUnavailableError`. */
export async function auditStep<T>(
  { audit, version, entropy }: JobAuditParts,
  { namespace, mount }: { readonly namespace: Namespace; readonly mount: MountEntry },
  step: AuditedStep,
  perform: () => Promise<T>,
): Promise<T> {
  const { operation, path, isDenied = false } = step;
  const namespaceId = namespace.id;
  const request: AuditRequest = {
    id: randomUuid(entropy),
    owner: outermost(namespace).id,
    operation,
    path: mount.path + path,
    namespace: namespace.path.slice(0, -1),
    namespaceId,
    remoteAddress: "",
    remotePort: 0,
    mount: auditMount(mount, version),
  };
  const auth = authOf(step, namespaceId);
  const decision = { allowed: !isDenied, grantingPolicies: [], namespaceId };
  const recorded = audit.request(request, { caller: auth, auth: () => auth, decision });
  await audit.recorded();
  let failure: string | undefined;
  try {
    return await perform();
  } catch (error) {
    failure = asError(error).message;
    throw error;
  } finally {
    audit.response(recorded, undefined, failure);
    await audit.recorded();
  }
}

/** The step counts as one of the delegation's owner, so that a search by entity, token or role finds it. */
function authOf({ actor, delegation, metadata = new Map(), entityId }: AuditedStep, namespaceId: string): AuditAuth {
  const { origin, grantor, policies = [] } = delegation ?? {};
  const tokens = origin?.tokens ?? [];
  return {
    displayName: actor,
    policies: policies.length > 0 ? policies : (grantor?.policies ?? []),
    metadata: origin === undefined ? metadata : new Map([...metadata, ["owner", origin.displayName]]),
    entityId: entityId ?? tokens.find((token) => token.entityId !== "")?.entityId ?? grantor?.entityId ?? "",
    namespaceId,
    lineage: origin?.creator && { role: "", creator: origin.creator },
  };
}
