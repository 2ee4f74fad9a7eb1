/** `role/:role_name/secret-id/lookup|destroy`, and the same by accessor: shows and deletes secret ids. */

import {
  definePath,
  type FieldSchemas,
  type Fields,
  formatTimestamp,
  invalid,
  type JsonValue,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { bridgeTo } from "@strongroom/logical/bridge";
import { credentialField } from "../common/login-path.ts";
import { markDestroyed } from "./destroyed-row.ts";
import { endSecretId, locateSecretId } from "./imported-secret-ids.ts";
import { ROLE_NAME, requireRole, roleName } from "./role-fields.ts";
import type { RoleRow } from "./role-row.ts";
import { findByAccessor, hashSecretId, isAccessor, isExpired, type SecretIdRow } from "./secret-id-row.ts";
import { isSettled, settle } from "./settled-row.ts";

const BY_ID = {
  role_name: ROLE_NAME,
  secret_id: { ...credentialField("The secret ID."), meaning: "trimmed" },
} as const satisfies FieldSchemas;

const BY_ACCESSOR = {
  role_name: ROLE_NAME,
  secret_id_accessor: { type: "string", description: "The accessor of the secret ID.", default: "" },
} as const satisfies FieldSchemas;

const ONLY_HERE =
  "No secret ID here has this accessor. If one at the old server has it, it is refused here from now on, but works there.";

interface Found {
  readonly role: RoleRow;
  readonly hash: string;
  readonly row: SecretIdRow;
}

export const secretIdPaths: readonly PathDefinition[] = [
  definePath({
    pattern: "role/:role_name/secret-id/lookup",
    effect: "none",
    caseless: true,
    fields: BY_ID,
    operations: {
      update: {
        summary: "Look up a secret ID.",
        handler: (context, _request, fields) => {
          const found = byId(context, roleName(fields), fields.get("secret_id"));
          return found === undefined ? { kind: "empty" } : { kind: "data", data: secretIdBody(found.row) };
        },
      },
    },
    synopsis: "The properties of a secret ID.",
    description: "The ID belongs in the body, never in the path.",
  }),
  definePath({
    pattern: "role/:role_name/secret-id/destroy",
    effect: { class: "revocation", as: "delete" },
    withoutTrash: "It revokes a credential.",
    caseless: true,
    fields: BY_ID,
    operations: {
      update: { summary: "Destroy a secret ID.", handler: endById },
      delete: { summary: "Destroy a secret ID.", handler: endById },
    },
    synopsis: "Destroy a secret ID.",
    description: "Its tokens are no longer renewed, and work until they expire.",
  }),
  definePath({
    pattern: "role/:role_name/secret-id-accessor/lookup",
    effect: { class: "none", sameAs: "role/:role_name/secret-id/lookup" },
    caseless: true,
    fields: BY_ACCESSOR,
    operations: {
      update: {
        summary: "Look up a secret ID by its accessor.",
        handler: (context, _request, fields) => {
          const accessor = fields.get("secret_id_accessor");
          const found = byAccessor(context, roleName(fields), accessor);
          if (found !== undefined) return { kind: "data", data: secretIdBody(found.row) };
          const error = `failed to find accessor entry for secret_id_accessor: ${JSON.stringify(accessor)}`;
          return { kind: "data", status: 404, data: { error } };
        },
      },
    },
    synopsis: "The properties of a secret ID.",
    description: "The accessor identifies the secret ID without revealing it.",
  }),
  definePath({
    pattern: "role/:role_name/secret-id-accessor/destroy",
    effect: { class: "revocation", sameAs: "role/:role_name/secret-id/destroy", as: "delete" },
    withoutTrash: "It revokes a credential.",
    caseless: true,
    fields: BY_ACCESSOR,
    operations: {
      update: { summary: "Destroy a secret ID.", handler: (c, _request, fields) => endByAccessor(c, fields) },
      delete: { summary: "Destroy a secret ID.", handler: (c, _request, fields) => endByAccessor(c, fields) },
    },
    synopsis: "Destroy a secret ID.",
    description: "The accessor identifies the secret ID to destroy.",
  }),
];

function endById(context: RequestContext, _request: unknown, fields: Fields<typeof BY_ID>): LogicalResponse {
  const [name, secretId] = [roleName(fields), fields.get("secret_id")];
  const found = byId(context, name, secretId);
  if (found !== undefined) return end(context, found);
  const role = requireRole(context, name);
  if (!context.isRehearsal?.()) settle(context.storage, role, hashSecretId(context.storage, role, secretId.trim()));
  return { kind: "empty" };
}

function endByAccessor(context: RequestContext, fields: Fields<typeof BY_ACCESSOR>): LogicalResponse {
  const [name, accessor] = [roleName(fields), fields.get("secret_id_accessor")];
  const found = byAccessor(context, name, accessor);
  if (found !== undefined) return end(context, found);
  const role = requireRole(context, name);
  const mayBeOld = bridgeTo(context, role.imported?.from) !== undefined && isAccessor(accessor);
  if (!mayBeOld || isSettled(context.storage, role, accessor)) throw refused("invalid secret id accessor");
  settle(context.storage, role, accessor, { accessor });
  return { kind: "empty", warnings: [ONLY_HERE] };
}

function end(context: RequestContext, found: Found): LogicalResponse {
  markDestroyed(context, found.role, found.row.accessor);
  endSecretId(context, found.role, found.hash, found.row);
  context.recordEnd?.({ kind: "secret_id", name: found.row.accessor });
  return { kind: "empty" };
}

function byId(context: RequestContext, name: string, secretId: string): Found | undefined {
  if (secretId === "") throw invalid("missing secret_id");
  const role = requireRole(context, name);
  const find = (text: string) => live(context, role, locateSecretId(context.storage, role, text));
  // A login trims the text, but a custom secret ID is stored as it was given.
  return find(secretId.trim()) ?? find(secretId);
}

function byAccessor(context: RequestContext, name: string, accessor: string): Found | undefined {
  if (accessor === "") throw invalid("missing secret_id_accessor");
  const role = requireRole(context, name);
  const found = findByAccessor(context.storage, role, accessor);
  return found && live(context, role, found);
}

function live(
  { nowMs }: RequestContext,
  role: RoleRow,
  { hash, row }: { readonly hash: string; readonly row: SecretIdRow | undefined },
): Found | undefined {
  return row === undefined || isExpired(row, nowMs) ? undefined : { role, hash, row };
}

function secretIdBody(row: SecretIdRow): { readonly [key: string]: JsonValue } {
  return {
    cidr_list: row.cidrList,
    creation_time: formatTimestamp(row.creationMs),
    expiration_time: row.expirationMs === 0 ? "0001-01-01T00:00:00Z" : formatTimestamp(row.expirationMs),
    last_updated_time: formatTimestamp(row.lastUpdatedMs),
    metadata: row.metadata,
    secret_id_accessor: row.accessor,
    secret_id_num_uses: row.numUses,
    secret_id_ttl: row.ttlSeconds,
    token_bound_cidrs: row.tokenBoundCidrs,
  };
}
