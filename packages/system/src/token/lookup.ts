/**
 * `auth/token/lookup`, `lookup-self` and `lookup-accessor`: a token's properties. The token's id is returned only to
 * clients that sent it.
 */

import { inNamespace, ROOT_NAMESPACE, textJson } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { grantingIdentity } from "@strongroom/core/identity";
import { PermissionDeniedError } from "@strongroom/core/request";
import { isLoggedOut, type TokenEntry } from "@strongroom/core/token";
import {
  type DataResponse,
  encodeJson,
  formatTimestamp,
  type JsonValue,
  NEEDS_PREPARE,
  RawJson,
  refused,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";
import { namespaceOfNamed, TOKEN_TEXT } from "../common/named-token.ts";
import { prepareName, tokenOfName } from "./named-accessor.ts";

type Services = Pick<CoreServices, "identities" | "namespaces">;

export function tokenLookupSelfPath(services: Services): SystemPath {
  const lookup = (context: SystemContext): DataResponse => lookUpSelf(services, context);
  return defineSystemPath({
    pattern: "lookup-self",
    effect: { class: "none", as: "read" },
    access: "policy",
    follows: "token",
    fields: { token: { ...TOKEN_TEXT, description: "This parameter is ignored." } },
    operations: {
      read: { summary: "Show the token of this request.", handler: lookup },
      update: { summary: "Show the token of this request.", handler: lookup },
    },
    synopsis: "The token of this request.",
    description: "The default policy grants this to every token.",
  });
}

export function tokenLookupPath(services: Pick<CoreServices, "identities" | "namespaces" | "tokens">): SystemPath {
  const { tokens } = services;
  const lookup = (context: SystemContext, named: string): DataResponse => {
    const { transaction, nowMs } = context;
    if (named === "") return lookUpSelf(services, context);
    const id = utf8(named);
    const { authenticator } = tokens;
    const entry = authenticator.find(transaction, authenticator.present(id), "read", nowMs);
    if (entry === undefined) throw new PermissionDeniedError("bad token");
    const home = namespaceOfNamed(services, transaction, entry);
    if (services.identities.predatesRestore(transaction, home, entry)) throw new PermissionDeniedError("bad token");
    return { kind: "data", data: tokenBody(services, context, entry, id) };
  };
  return defineSystemPath({
    pattern: "lookup",
    effect: { class: "none", as: "read" },
    access: "policy",
    fields: {
      token: { ...TOKEN_TEXT, description: "The token to look up (default: the one of this request).", default: "" },
    },
    operations: {
      read: {
        summary:
          "Look up the token in the query. Deprecated: URLs are logged in many places and must not contain tokens.",
        handler: (context, fields) => lookup(context, fields.get("token")),
      },
      update: { summary: "Show a token.", handler: (context, fields) => lookup(context, fields.get("token")) },
    },
    synopsis: "Look up a token.",
    description: "The token belongs in the body, never in the path.",
  });
}

export function tokenLookupAccessorPath(services: ReviewServices): SystemPath {
  const { tokens } = services;
  return defineSystemPath({
    pattern: "lookup-accessor",
    effect: { class: "none", sameAs: "lookup", as: "read" },
    access: "policy",
    fields: {
      accessor: { type: "string", description: "The accessor of the token to look up, or its id in the audit trail." },
    },
    operations: {
      update: {
        summary: "Show the token of an accessor.",
        preparesOnDemand: true,
        prepare: (context, fields) => prepareName(services, context, fields.get("accessor") ?? ""),
        handler: (context, fields) => {
          const { transaction, nowMs } = context;
          const hash = tokenOfName(services, context, fields.get("accessor") ?? "", "read");
          if (hash === "unprepared") return NEEDS_PREPARE;
          const entry = hash === undefined ? undefined : tokens.store.live(transaction, hash, "read", nowMs);
          if (entry === undefined || services.identities.predatesRestore(transaction, context.namespace, entry))
            throw refused("invalid accessor");
          return {
            kind: "data",
            data: tokenBody(services, context, entry, new Uint8Array(0)),
          };
        },
      },
    },
    synopsis: "Look up the token of an accessor.",
    description: "Does not return the token itself.",
  });
}

/** In alphabetical order, as in Vault. */
function tokenBody(
  { identities, namespaces }: Services,
  { transaction, nowMs }: SystemContext,
  entry: TokenEntry,
  id: Uint8Array,
): { [key: string]: JsonValue } {
  const home = present(namespaces.tree(transaction, "read").ownerOf(entry), "a valid token has a namespace");
  const identity = inNamespace(transaction, home, () => identities.of(transaction, entry.entityId));
  const granted = identity === undefined ? [] : grantingIdentity(entry, identity).policies;
  const ends = entry.expireTimeMs !== 0;
  const renewed = entry.issueTimeMs > entry.creationTimeMs;
  return {
    accessor: entry.accessor,
    ...(entry.boundCidrs.length === 0 ? undefined : { bound_cidrs: entry.boundCidrs }),
    creation_time: Math.floor(entry.creationTimeMs / 1000),
    creation_ttl: entry.ttlSeconds,
    display_name: entry.displayName,
    entity_id: entry.entityId,
    expire_time: ends ? formatTimestamp(entry.expireTimeMs) : null,
    explicit_max_ttl: entry.explicitMaxTtlSeconds,
    // A valid token contains only characters that JSON does not escape.
    id: textJson(id),
    ...(granted.length > 0 && { identity_policies: granted }),
    issue_time: formatTimestamp(entry.creationTimeMs),
    ...(renewed && {
      last_renewal: formatTimestamp(entry.issueTimeMs),
      last_renewal_time: Math.floor(entry.issueTimeMs / 1000),
    }),
    ...(isLoggedOut(entry, nowMs) && { logged_out: true }),
    ...(entry.logoutMs !== undefined && { logout_time: formatTimestamp(entry.logoutMs) }),
    meta: Object.keys(entry.meta).length === 0 ? null : new RawJson(encodeJson(new Map(Object.entries(entry.meta)))),
    ...(home === ROOT_NAMESPACE ? undefined : { namespace_path: home.path }),
    ...(entry.noIdentityPolicies && { no_identity_policies: true }),
    num_uses: entry.numUses,
    orphan: entry.orphan,
    path: entry.path,
    ...(entry.periodSeconds === 0 ? undefined : { period: entry.periodSeconds }),
    policies: entry.policies,
    renewable: ends && entry.renewable,
    ...(entry.role === "" ? undefined : { role: entry.role }),
    ttl: ends ? Math.max(0, Math.floor((entry.expireTimeMs - nowMs) / 1000)) : 0,
    type: entry.type,
  };
}

function lookUpSelf(services: Services, context: SystemContext): DataResponse {
  const id = present(context.request.token, "a request with a bearer has a token");
  return { kind: "data", data: tokenBody(services, context, context.token, id) };
}
