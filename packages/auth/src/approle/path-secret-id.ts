/** `role/:role_name/secret-id` and `custom-secret-id`: creates secret ids, and lists their accessors. */

import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  invalidField,
  type LogicalResponse,
  listResponse,
  type PathDefinition,
  parseJson,
  type RequestContext,
  refused,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { Networks, orUndefined, randomUuid, utf8 } from "@strongroom/runtime";
import { networks } from "../common/token-settings.ts";
import { locateSecretId } from "./imported-secret-ids.ts";
import { ROLE_NAME, requireRole, roleName } from "./role-fields.ts";
import { ROLES, type RoleRow } from "./role-row.ts";
import { listAccessors, type SecretIdRow, writeSecretId } from "./secret-id-row.ts";
import { settle } from "./settled-row.ts";
import { looksGenerated } from "./uuid.ts";

const FIELDS = {
  role_name: ROLE_NAME,
  metadata: {
    type: "string",
    meaning: metadataEntries,
    size: "large",
    description: 'Metadata of the tokens: a JSON object of strings as text, or "a=b,c=d"; either may be in base64.',
  },
  cidr_list: {
    type: "comma-string-slice",
    description: "Networks that it can be used from, within those of the role.",
  },
  token_bound_cidrs: {
    type: "comma-string-slice",
    description: "Networks that its tokens can be used from, within those of the role.",
  },
  num_uses: { type: "int", description: "Number of logins that it can be used for, up to the role's." },
  ttl: { type: "duration", description: "Lifetime, up to the role's." },
} as const satisfies FieldSchemas;

const CUSTOM_FIELDS = {
  ...FIELDS,
  secret_id: { type: "string", secret: true, size: "medium", description: "The secret ID." },
} as const satisfies FieldSchemas;

const MAX_METADATA = 64;
const MAX_SECRET_ID = 4096;

export const pathSecretId: PathDefinition = definePath({
  pattern: "role/:role_name/secret-id",
  task: { title: "Create a secret ID", names: "role" },
  effect: "credential",
  returnsSecrets: ["secret_id"],
  form: { common: ["ttl", "num_uses"] },
  caseless: true,
  fields: FIELDS,
  operations: {
    update: {
      summary: "Create a secret ID.",
      handler: (context, _request, fields) => create(context, fields, randomUuid(context.entropy), "random"),
    },
    list: {
      summary: "List the accessors of the role's secret IDs.",
      handler: async (context, _request, fields) => {
        const role = ROLES.read(context.storage, roleName(fields));
        return role === undefined ? { kind: "not-found" } : listResponse(await listAccessors(context.storage, role));
      },
    },
  },
  synopsis: "Create and list the secret IDs of a role.",
  description: "A secret ID is shown once and stored as an HMAC.",
});

export const pathCustomSecretId: PathDefinition = definePath({
  pattern: "role/:role_name/custom-secret-id",
  effect: { class: "credential", sameAs: "role/:role_name/secret-id" },
  form: { required: ["secret_id"], common: ["ttl", "num_uses"] },
  caseless: true,
  fields: CUSTOM_FIELDS,
  operations: {
    update: {
      summary: "Store a secret ID chosen by the client.",
      handler: (context, _request, fields) => {
        const secretId = fields.get("secret_id") ?? "";
        if (secretId === "" || secretId.length > MAX_SECRET_ID) throw invalid("missing secret_id");
        return create(context, fields, secretId, "chosen");
      },
    },
  },
  synopsis: "Secret IDs chosen by clients.",
  description: "A secret ID chosen by the client is only as strong as the generator that produced it.",
});

function create(
  context: RequestContext,
  fields: Fields<typeof FIELDS>,
  secretId: string,
  source: "chosen" | "random",
): LogicalResponse {
  const { storage, nowMs, entropy } = context;
  const name = roleName(fields);
  const role = requireRole(context, name);
  if (!role.bindSecretId) throw refused("bind_secret_id is not set on the role");
  const { hash, row: existing } = locateSecretId(storage, role, secretId);
  if (existing !== undefined) {
    throw refused("SecretID is already registered");
  }
  const ttlSeconds = within(fields.get("ttl"), role.secretIdTtlSeconds, "ttl");
  const numUses = within(fields.get("num_uses"), role.secretIdNumUses, "num_uses");
  const creationMs = Math.floor(nowMs);
  const isChosenUuid = source === "chosen" && looksGenerated(secretId);
  const row: SecretIdRow = {
    accessor: randomUuid(entropy),
    creationMs,
    lastUpdatedMs: creationMs,
    expirationMs: ttlSeconds === 0 ? 0 : creationMs + ttlSeconds * 1000,
    ttlSeconds,
    numUses,
    metadata: metadataOf(fields.get("metadata")),
    cidrList: blocksWithin(fields.get("cidr_list"), role.secretIdBoundCidrs, "cidr_list"),
    tokenBoundCidrs: blocksWithin(fields.get("token_bound_cidrs"), role.token.boundCidrs, "token_bound_cidrs"),
    origin: context.origin?.(),
    ...(isChosenUuid && { isChosenUuid }),
  };
  if (isChosenUuid && !role.hasChosenUuid) ROLES.write(storage, name, { ...role, hasChosenUuid: true });
  writeSecretId(storage, role, hash, row);
  // The old server may have the same one, whose uses must not follow these.
  if (source === "chosen") settle(storage, role, hash);
  return {
    kind: "data",
    data: {
      secret_id: secretId,
      secret_id_accessor: row.accessor,
      secret_id_num_uses: numUses,
      secret_id_ttl: ttlSeconds,
    },
    wrappedAccessor: row.accessor,
  };
}

/** The requested value within the role's limit, where 0 means unlimited. Throws `LogicalError`. */
function within(asked: number | undefined, limit: RoleRow["secretIdNumUses"], name: string): number {
  if (asked === undefined) return limit;
  if (asked < 0) throw invalidField(`${name} cannot be negative`);
  if (limit !== 0 && (asked === 0 || asked > limit)) throw invalidField(`${name} cannot be greater than the role's`);
  return asked;
}

/** Throws `LogicalError` for a block outside the role's. */
function blocksWithin(asked: readonly string[] | undefined, limit: readonly string[], name: string): readonly string[] {
  const given = networks(name, asked) ?? [];
  const bound = Networks.parse(limit);
  const beyond = given.find((block) => limit.length > 0 && bound?.covers(block) !== true);
  if (beyond !== undefined) throw invalidField(`${name} contains addresses outside of the role's networks`);
  return given;
}

/** Throws `LogicalError`. */
function metadataOf(given: string | undefined): { readonly [key: string]: string } {
  const text = fromBase64(given?.trim() ?? "");
  if (text === "") return {};
  const metadata = /^[[{"]/.test(text) ? jsonPairs(text) : text.split(",").map(keyAndValue);
  if (metadata.length > MAX_METADATA) throw invalidField(`metadata has at most ${MAX_METADATA} members`);
  return Object.fromEntries(metadata);
}

/** The metadata as rules compare it: `key=value` for each entry, or the text itself if it is invalid. */
function metadataEntries(text: string): readonly string[] {
  const entries = orUndefined(() => Object.entries(metadataOf(text)));
  return entries?.map(([key, value]) => `${key.replaceAll("=", "\\=")}=${value}`) ?? [text];
}

/** Decodes text as base64 if the result is an object or pairs; returns other text unchanged. */
function fromBase64(text: string): string {
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]+={0,2}$/.test(text)) return text;
  const decoded = Buffer.from(text, "base64").toString().trim();
  return /^\{|=/.test(decoded) && !decoded.includes("\ufffd") ? decoded : text;
}

function jsonPairs(text: string): readonly (readonly [string, string])[] {
  const members = parseJson(utf8(text), STORED_JSON_LIMITS).object()?.members();
  const pairs = members?.map(({ key, value }) => [key, value.asString()] as const);
  if (pairs?.every((pair): pair is readonly [string, string] => pair[1] !== undefined) === true) return pairs;
  throw invalidField("metadata must be a JSON object of strings");
}

function keyAndValue(pair: string): readonly [string, string] {
  const [, key, value] = /^([^=]*[^=\s])\s*=(.*)$/s.exec(pair.trim()) ?? [];
  if (key !== undefined && value !== undefined) return [key, value.trim()];
  throw invalidField('metadata must be a JSON object of strings, or pairs such as "a=b,c=d"');
}
