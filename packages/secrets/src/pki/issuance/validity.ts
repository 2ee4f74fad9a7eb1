/** The validity of a new certificate: from the request, within the limits of role, mount and issuer. */

import { formatDuration, formatTimestamp, type RequestContext, refused } from "@strongroom/logical";
import type { PresentMs } from "@strongroom/runtime";
import type { Validity } from "@strongroom/x509";
import type { Issuer } from "../issuers/issuer-row.ts";
import type { Role } from "../roles/role-row.ts";
import { timestampMs, unixSeconds } from "../times.ts";
import type { CertificateRequest } from "./request.ts";

export interface GrantedValidity extends Validity {
  /** Say why it is shorter than requested. */
  readonly warnings: readonly string[];
}

type Context = Pick<RequestContext, "presentMs" | "mount">;

/**
 * Decides the validity of a certificate. Throws `LogicalError` if the request's times are invalid or the role forbids
 * them.
 */
export function validityOf(context: Context, role: Role, request: CertificateRequest): GrantedValidity {
  const { config } = context.mount;
  const presentMs = unixSeconds(context.presentMs()) * 1000;
  const ttl = request.ttl || role.ttl || config.defaultLeaseTtlSeconds;
  const maxTtl = role.max_ttl || config.maxLeaseTtlSeconds;
  const fixedMs = fixedEndMs(role, request, presentMs + maxTtl * 1000);
  const notAfterMs = fixedMs ?? presentMs + Math.min(ttl, maxTtl) * 1000;
  if (/^\d/.test(role.not_after_bound) && notAfterMs > timestampMs("not_after_bound", role.not_after_bound)) {
    throw refused(`the certificate would expire after ${role.not_after_bound}, the role's not_after_bound`);
  }
  const warnings: string[] = [];
  if (fixedMs === undefined && ttl > maxTtl) {
    warnings.push(
      `TTL "${formatDuration(ttl)}" is longer than permitted maxTTL "${formatDuration(maxTtl)}", so maxTTL is being used`,
    );
  } else if (request.not_after !== "" && notAfterMs < timestampMs("not_after", request.not_after)) {
    warnings.push(`not_after is later than the role allows, so ${formatTimestamp(notAfterMs)} is being used`);
  }
  return checkOrder({ notBeforeMs: startMs(role, request, presentMs), notAfterMs, warnings });
}

/** Applies the issuer's `leaf_not_after_behavior`. `truncates` turns `err` into `truncate`. Throws `LogicalError`. */
export function withinIssuer(
  { presentMs }: Context,
  wanted: GrantedValidity,
  { issuer, truncates }: { readonly issuer: Issuer; readonly truncates?: boolean | undefined },
): GrantedValidity {
  const { notAfterMs, settings } = issuer;
  const behavior = settings.leaf_not_after_behavior;
  if (wanted.notAfterMs <= notAfterMs || behavior === "permit") return checkOrder(wanted);
  if (notAfterMs > presentMs() && (behavior === "truncate" || (behavior === "err" && truncates === true))) {
    const warning = `The certificate expires with its issuer, at ${formatTimestamp(notAfterMs)}.`;
    return checkOrder({ ...wanted, notAfterMs, warnings: [...wanted.warnings, warning] });
  }
  throw refused(
    `the certificate would be valid until ${formatTimestamp(wanted.notAfterMs)}, ` +
      `but its issuer expires at ${formatTimestamp(notAfterMs)}: request a shorter ttl`,
  );
}

/** The end that the role or the request gives as a timestamp. A role may let it exceed the mount's limit, never its own. */
function fixedEndMs(role: Role, request: CertificateRequest, ttlLimitMs: number): number | undefined {
  if (role.not_after === "" && request.not_after === "") return undefined;
  if (request.ttl > 0)
    throw refused("Either ttl or not_after should be provided, but the request or its role gives both");
  const roleMs = role.not_after === "" ? Number.POSITIVE_INFINITY : timestampMs("not_after", role.not_after);
  if (request.not_after === "") return roleMs;
  const ms = timestampMs("not_after", request.not_after);
  const bound = role.not_after_bound;
  if (bound === "forbid" || (bound === "ttl-limited" && ms > ttlLimitMs)) {
    throw refused(`not_after ${request.not_after} not allowed by this role: not_after_bound is set to ${bound}`);
  }
  return Math.min(ms, roleMs, role.max_ttl > 0 ? ttlLimitMs : ms);
}

function startMs(role: Role, request: CertificateRequest, presentMs: PresentMs): number {
  if (role.not_before !== "") return timestampMs("not_before", role.not_before);
  const backdatedMs = presentMs - role.not_before_duration * 1000;
  if (request.not_before === "") return backdatedMs;
  const ms = timestampMs("not_before", request.not_before);
  const bound = role.not_before_bound;
  if (bound === "forbid" || (bound === "duration" && ms < backdatedMs)) {
    throw refused(`not_before ${request.not_before} not allowed by this role: not_before_bound is set to ${bound}`);
  }
  return ms;
}

function checkOrder(validity: GrantedValidity): GrantedValidity {
  if (validity.notBeforeMs >= validity.notAfterMs)
    throw refused("the certificate would expire before it becomes valid");
  return validity;
}
