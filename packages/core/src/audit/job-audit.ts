/**
 * Audits the steps of scheduled jobs. Each gets the two records of a request, without a token or an address, so that
 * devices, `audit tail` and searches by path treat it like one.
 */
import type { AuditAuth, AuditRequest } from "@strongroom/audit";
import type { AuditedStep } from "@strongroom/logical";
import { asError, type Entropy, randomUuid } from "@strongroom/runtime";
import type { Namespace } from "../common/namespace.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import { auditMount } from "./audit-records.ts";
import type { AuditTrailServices } from "./audit-trail.ts";

type JobAuditParts = AuditTrailServices["dependencies"] & { readonly entropy: Entropy };

/** Calls `perform` once the first record is written. Throws the error of `perform`, or `AuditUnavailableError`. */
export async function auditStep<T>(
  { audit, version, entropy }: JobAuditParts,
  { namespace, mount }: { readonly namespace: Namespace; readonly mount: MountEntry },
  { actor, operation, path, policies = [], metadata = new Map(), isDenied = false }: AuditedStep,
  perform: () => Promise<T>,
): Promise<T> {
  const namespaceId = namespace.id;
  const request: AuditRequest = {
    id: randomUuid(entropy),
    operation,
    path: mount.path + path,
    namespace: namespace.path.slice(0, -1),
    namespaceId,
    remoteAddress: "",
    remotePort: 0,
    mount: auditMount(mount, version),
  };
  const auth: AuditAuth = { displayName: actor, policies, metadata, namespaceId };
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
