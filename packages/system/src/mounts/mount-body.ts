/** The format of mounts in responses, in Vault's order of keys. */

import { isAuthMount, type MountEntry, type MountView } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import type { JsonValue, UserLockout } from "@strongroom/logical";

export function mountBody(entry: MountEntry): JsonMembers {
  const options = Object.keys(entry.options).length === 0 ? null : entry.options;
  return {
    accessor: entry.accessor,
    config: {
      default_lease_ttl: entry.defaultLeaseTtlSeconds,
      force_no_cache: entry.forceNoCache,
      max_lease_ttl: entry.maxLeaseTtlSeconds,
      ...settings(entry),
      ...(Object.keys(entry.userLockout).length > 0 && { user_lockout_config: named(entry.userLockout, "lockout") }),
    },
    deprecation_status: "supported",
    description: entry.description,
    external_entropy_access: entry.externalEntropyAccess,
    local: entry.local,
    options,
    plugin_version: entry.plugin?.version ?? "",
    running_plugin_version: entry.plugin?.running.version ?? "",
    running_sha256: entry.plugin?.running.sha256 ?? "",
    seal_wrap: entry.sealWrap,
    type: entry.type,
    uuid: entry.uuid,
  };
}

/** Sorted by path; `prefix` is removed from the paths. */
export function mountBodies(
  entries: readonly MountEntry[],
  prefix: string,
  bodyOf: typeof mountBody = mountBody,
): JsonMembers {
  const sorted = entries.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  return Object.fromEntries(sorted.map((entry) => [entry.path.slice(prefix.length), bodyOf(entry)]));
}

/** The response of `…/tune`: the effective TTLs, whatever set them. */
export function tuneBody({ entry, info }: MountView): JsonMembers {
  const { defaultLeaseTtlSeconds, maxLeaseTtlSeconds } = info.config;
  return {
    default_lease_ttl: defaultLeaseTtlSeconds,
    description: entry.description,
    force_no_cache: entry.forceNoCache,
    max_lease_ttl: maxLeaseTtlSeconds,
    ...(Object.keys(entry.options).length === 0 ? {} : { options: entry.options }),
    ...(entry.plugin?.version ? { plugin_version: entry.plugin.version } : {}),
    ...settings(entry),
    ...named(entry.userLockout, "user_lockout"),
  };
}

/** Settings that are shown only if they were set. */
function settings(entry: MountEntry): JsonMembers {
  const lists: Readonly<Record<string, readonly string[]>> = {
    allowed_response_headers: entry.allowedResponseHeaders,
    audit_non_hmac_request_keys: entry.auditNonHmacRequestKeys,
    audit_non_hmac_response_keys: entry.auditNonHmacResponseKeys,
    passthrough_request_headers: entry.passthroughRequestHeaders,
  };
  return {
    ...Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)),
    ...(entry.listingVisibility === "" ? {} : { listing_visibility: entry.listingVisibility }),
    ...(entry.trimsSlashes ? { trim_request_trailing_slashes: true } : {}),
    ...(isAuthMount(entry) ? { token_type: entry.tokenType } : {}),
    ...entry.unusedSettings,
  };
}

function named(lockout: UserLockout, prefix: "lockout" | "user_lockout"): JsonMembers {
  const { thresholdCount, durationSeconds, counterResetSeconds, disabled } = lockout;
  const members: [string, JsonValue | undefined][] = [
    [`${prefix}_counter_reset_duration`, counterResetSeconds],
    [`${prefix}_disable`, disabled],
    [`${prefix}_duration`, durationSeconds],
    [`${prefix}_threshold`, thresholdCount],
  ];
  return Object.fromEntries(members.filter((member): member is [string, JsonValue] => member[1] !== undefined));
}
