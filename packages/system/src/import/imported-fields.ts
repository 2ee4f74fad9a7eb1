/** The items of the `sys/move/` endpoints that take what another server has issued, and their conversion. */

import type { ItemOf, KindName } from "@strongroom/core/import";
import { cleanPolicies, WRAPPING_POLICY } from "@strongroom/core/token";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  type JsonNode,
  type TouchContext,
  VaultData,
} from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";

interface Form<Item, S extends FieldSchemas> {
  /** A plural for the help. */
  readonly what: string;
  readonly description: string;
  readonly members: S;
  /** Throws `LogicalError`. */
  convert(fields: Fields<S>): Item;
  /** Returns the paths at which a client would get the same without a move. The item meets their gates. */
  twins(item: Item, context: TouchContext): readonly string[];
  /** The pattern of the paths that end such items without a move. */
  readonly endedAt: string;
}

export type ItemForm<K extends KindName> = Form<ItemOf<K>, FieldSchemas>;

const text = (description: string) => ({ type: "string", description, default: "" }) as const;
const secret = (description: string) => ({ ...text(description), secret: true }) as const;
const time = (event: string) =>
  ({ type: "int", description: `The time of ${event} in milliseconds since 1970, or 0.`, default: 0 }) as const;
const duration = (description: string) => ({ type: "duration", description, default: 0 }) as const;
const list = (description: string) => ({ type: "string-slice", description }) as const;

const USES = { type: "int", description: "The remaining uses; 0 for no limit.", default: 0 } as const;
const METADATA = { type: "kv-pairs", size: "large", description: "The metadata." } as const;
const LEASE_TERMS = {
  issue_time: time("its creation"),
  last_renewal_time: time("its last renewal"),
  expire_time: time("its end"),
  renewable: { type: "bool", description: "It can be renewed.", default: false },
  internal_data: {
    type: "object",
    secret: true,
    size: "large",
    description: "What Vault's backend has stored with the lease.",
  },
} as const satisfies FieldSchemas;

export const TOKEN_FORM: ItemForm<"tokens"> = formOf({
  what: "service tokens",
  description:
    "A parent must come before its children, and only a root token may send a root token. A token with counted uses is refused until the cut-over.",
  members: {
    id: secret("The ID as the old server has stored it, which the long form contains."),
    accessor: text("The accessor."),
    parent: text("The name of the item that has brought its parent."),
    path: text("The path of the request that created it."),
    policies: list("The policies."),
    display_name: text("The display name."),
    meta: METADATA,
    entity_id: text("The ID of its entity here."),
    role: text("The token role that created it."),
    num_uses: USES,
    bound_cidrs: list("The networks that it can be used from."),
    ttl: duration("The lifetime that it was created with."),
    explicit_max_ttl: duration("The limit of its lifetime."),
    period: duration("The lifetime after each renewal."),
    ...LEASE_TERMS,
    plugin_grant: {
      type: "object",
      description: "What a plugin has answered to the login: alias_name, and ttl, max_ttl and period in seconds.",
    },
  },
  twins: ({ parent, role, path, entityId }) => [
    parent === "" ? "auth/token/create-orphan" : "",
    "auth/token/create",
    role && `auth/token/create/${role}`,
    entityId && `identity/entity/id/${entityId}`,
    path,
  ],
  endedAt: "auth/token/revoke",
  convert: (fields) => ({
    id: fields.get("id"),
    accessor: fields.get("accessor"),
    parent: fields.get("parent"),
    path: fields.get("path"),
    policies: policiesOf(fields.get("policies") ?? []),
    displayName: fields.get("display_name"),
    meta: Object.fromEntries(fields.get("meta") ?? []),
    entityId: fields.get("entity_id"),
    role: fields.get("role"),
    numUses: count(fields.get("num_uses")),
    boundCidrs: fields.get("bound_cidrs") ?? [],
    ttlSeconds: fields.get("ttl"),
    explicitMaxTtlSeconds: fields.get("explicit_max_ttl"),
    periodSeconds: fields.get("period"),
    creationTimeMs: count(fields.get("issue_time")),
    issueTimeMs: count(fields.get("last_renewal_time")) || count(fields.get("issue_time")),
    expireTimeMs: count(fields.get("expire_time")),
    renewable: fields.get("renewable"),
    data: new VaultData(fields.get("internal_data")),
    grant: new VaultData(fields.get("plugin_grant")),
  }),
});

export const CUBBYHOLE_FORM: ItemForm<"cubbyholes"> = formOf({
  what: "values in cubbyholes",
  description: "A wrapping token has the values `response` and `wrapinfo`.",
  members: {
    token: text("The name of the item that has brought its token."),
    path: text("The path in the cubbyhole."),
    value: { type: "string", secret: true, size: "body", description: "The JSON object, as text.", default: "" },
  },
  twins: ({ path }) => [`cubbyhole/${path}`],
  endedAt: "cubbyhole/*",
  convert(fields) {
    const value = fields.get("value");
    if (!isJsonObject(value)) throw invalid("value must be the text of a JSON object");
    return { token: fields.get("token"), path: fields.get("path"), value: Buffer.from(value) };
  },
});

export const LEASE_FORM: ItemForm<"leases"> = formOf({
  what: "leases",
  description: "This cluster neither renews nor revokes them until the cut-over.",
  members: {
    id: text("The ID of the lease."),
    token: text("The name of the item that has brought its token, if that has moved."),
    ...LEASE_TERMS,
    response_data: {
      type: "object",
      secret: true,
      size: "body",
      description: "The data that the client got, which a plugin gets back with a renewal or a revocation.",
    },
  },
  twins: ({ id }) => [id.split("/").slice(0, -1).join("/")],
  endedAt: "sys/leases/revoke-force/*",
  convert: (fields) => ({
    id: fields.get("id"),
    token: fields.get("token"),
    issueTimeMs: count(fields.get("issue_time")),
    lastRenewalMs: count(fields.get("last_renewal_time")),
    expireTimeMs: count(fields.get("expire_time")),
    renewable: fields.get("renewable"),
    data: new VaultData(fields.get("internal_data")),
    response: new VaultData(fields.get("response_data")),
  }),
});

export const PLUGIN_ROW_FORM: ItemForm<"plugin-rows"> = formOf({
  what: "rows of plugins",
  description: "This move must have created the mount, with `imported_backend_uuid`.",
  members: {
    mount: text("The path of the mount, such as consul/ or auth/corp/."),
    backend_uuid: text("The backend_aware_uuid of the mount at the old server."),
    key: { ...secret("The key under which the plugin has stored the row."), size: "medium" },
    value: { ...secret("The row, in base64."), size: "body" },
  },
  // A row may stand for any object of the mount.
  twins: ({ mount }, { mountAt }) => [`${mountAt(mount)?.path ?? mount}*`],
  endedAt: "sys/mounts/*",
  convert(fields) {
    const value = orUndefined(() => Uint8Array.fromBase64(fields.get("value")));
    if (value === undefined) throw invalid("value must be in base64");
    return { mount: fields.get("mount"), backendUuid: fields.get("backend_uuid"), key: fields.get("key"), value };
  },
});

export const SECRET_ID_FORM: ItemForm<"secret-ids"> = formOf({
  what: "secret IDs",
  description: "One with counted uses is refused until the cut-over.",
  members: {
    mount: text("The path of the auth method, such as auth/approle/."),
    role: text("The name of the role."),
    hmac_key: secret("The role's key at the old server."),
    hmac: secret("The HMAC-SHA-256 of the secret ID under that key, in hexadecimal."),
    accessor: text("The accessor."),
    creation_time: time("its creation"),
    last_updated_time: time("its last use"),
    expiration_time: time("its end"),
    ttl: duration("The lifetime that it was created with."),
    num_uses: USES,
    metadata: METADATA,
    cidr_list: list("The networks that it can be used from."),
    token_bound_cidrs: list("The networks that its tokens can be used from."),
  },
  twins: ({ mount, role }, { mountAt }) => [`${mountAt(mount)?.path ?? mount}role/${role}/secret-id`],
  endedAt: "auth/+/role/+/secret-id/destroy",
  convert: (fields) => ({
    mount: fields.get("mount"),
    role: fields.get("role"),
    key: fields.get("hmac_key"),
    hmac: fields.get("hmac"),
    accessor: fields.get("accessor"),
    creationMs: count(fields.get("creation_time")),
    lastUpdatedMs: count(fields.get("last_updated_time")),
    expirationMs: count(fields.get("expiration_time")),
    ttlSeconds: fields.get("ttl"),
    numUses: count(fields.get("num_uses")),
    metadata: Object.fromEntries(fields.get("metadata") ?? []),
    cidrList: fields.get("cidr_list") ?? [],
    tokenBoundCidrs: fields.get("token_bound_cidrs") ?? [],
  }),
});

export const ALIASES_FORM: ItemForm<"aliases"> = formOf({
  what: "metadata of aliases and members of external groups",
  description: "Otherwise only a login writes these, and the policies of a moved token depend on them.",
  members: {
    entity_id: text("The ID of the entity here."),
    metadata: {
      type: "object",
      size: "large",
      description: "The metadata of each alias, by the accessor of its mount.",
    },
    group_ids: list("The IDs of all its external groups."),
  },
  twins: ({ entityId, groupIds, metadata }) => [
    `identity/entity/id/${entityId}`,
    metadata.size > 0 ? "identity/entity-alias/id/+" : "",
    ...groupIds.map((id) => `identity/group/id/${id}`),
  ],
  endedAt: "identity/group/id/+",
  convert: (fields) => ({
    entityId: fields.get("entity_id"),
    metadata: new Map((fields.get("metadata")?.members() ?? []).map(({ key, value }) => [key, textsOf(value)])),
    groupIds: fields.get("group_ids") ?? [],
  }),
});

/** Type-checks the members against their conversion. */
function formOf<Item, const S extends FieldSchemas>(form: Form<Item, S>): Form<Item, FieldSchemas> {
  return form;
}

/** The last millisecond of the year 9999. The index of due leases and RFC 3339 can both hold it. */
const COUNT_MAX = 253_402_300_799_999;

/** Reads a time or a number of uses. */
function count(value: number): number {
  if (value < 0 || value > COUNT_MAX) throw invalid("a time or a number of uses is out of range");
  return value;
}

/** Only a wrapping token has the policy of wrappings, and it has no other. */
function policiesOf(names: readonly string[]): readonly string[] {
  return names.length === 1 && names[0] === WRAPPING_POLICY ? names : cleanPolicies(names, false);
}

function textsOf(node: JsonNode): Record<string, string> {
  const pairs = node.isObject() ? node.members().map(({ key, value }) => [key, value.asString()]) : [[]];
  if (pairs.some(([, value]) => value === undefined))
    throw invalid("the metadata of an alias must be an object of texts");
  return Object.fromEntries(pairs);
}

function isJsonObject(value: string): boolean {
  const parsed: unknown = orUndefined(() => JSON.parse(value));
  return typeof parsed === "object" && parsed !== null && !Array.isArray(parsed);
}
