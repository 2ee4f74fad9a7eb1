/** `auth/token/create`, `create-orphan` and `create/:role_name`: create a token. */

import { namespaceOf } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import {
  boundWarning,
  type Entity,
  entityOfLogin,
  grantingIdentity,
  type Identity,
  withIdentity,
} from "@strongroom/core/identity";
import { gatesOfChild, givesOwnPolicies, matcher, type TokenRole } from "@strongroom/core/token";
import { type FieldSchemas, type Fields, invalid, LogicalError, refused } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { utf8 } from "@strongroom/runtime";
import { requireGatesKept } from "../approvals/kept-gates.ts";
import { decideToken, type Maker, type TokenWish } from "./create-token.ts";
import { durationField } from "./duration-field.ts";

type Services = Pick<CoreServices, "budgets" | "identities" | "mounts" | "namespaces" | "policies" | "tokens"> & {
  readonly systems: () => readonly SystemBackend[];
};

const FIELDS = {
  id: { type: "string", secret: true, description: "The token ID (default: random). Needs sudo.", default: "" },
  role_name: { type: "string", description: "Ignored: the role is in the path." },
  policies: {
    type: "comma-string-slice",
    namesPolicies: true,
    description: "Policies (default: those of the parent).",
  },
  meta: { type: "kv-pairs", size: "medium", description: "Metadata that is shown in logs and to operators." },
  no_parent: {
    type: "bool",
    description: "Create an orphan, which is not revoked with its creator. Needs sudo.",
    default: false,
  },
  no_default_policy: { type: "bool", description: 'Omit the policy "default".', default: false },
  no_identity_policies: {
    type: "bool",
    description:
      "Give the token no policies or shares of its entity and groups, whose denies and gates still apply (default: true if the request or the role names policies, unless entity_alias is given).",
  },
  renewable: { type: "bool", description: "Allow renewals.", default: true },
  ttl: { type: "json", meaning: "seconds", aliases: ["lease"], description: "TTL, such as 90 or 1h." },
  lease: { type: "json", meaning: "seconds", description: "Older name of ttl." },
  type: {
    type: "string",
    choices: ["service", "batch"],
    description: "The type of the token: service or batch.",
    default: "",
  },
  explicit_max_ttl: { type: "json", meaning: "seconds", description: "Maximum lifetime, including renewals." },
  display_name: { type: "string", description: "A name that is shown in logs and to operators.", default: "" },
  num_uses: {
    type: "int",
    description: "Number of requests that the token can be used for (0: unlimited).",
    default: 0,
  },
  period: {
    type: "json",
    meaning: "seconds",
    description: "Period of a token that can be renewed indefinitely. Needs sudo.",
  },
  entity_alias: {
    type: "string",
    meaning: "trimmed-lower-case",
    description: "The entity of the token, by an alias that the role allows.",
    default: "",
  },
} as const satisfies FieldSchemas;

const ORPHAN = { operation: "update", path: "auth/token/create-orphan" } as const;

export function tokenCreatePaths(services: Services & Pick<CoreServices, "roles">): readonly SystemPath[] {
  return [byRolePath(services), pathOf(services, "create-orphan", true), pathOf(services, "create", false)];
}

function byRolePath(services: Services & Pick<CoreServices, "roles">): SystemPath {
  const { role_name: _ignored, ...fields } = FIELDS;
  return defineSystemPath({
    pattern: "create/:role_name",
    effect: {
      class: "credential",
      asksPolicies: true,
      touches: ({ transaction }, given) =>
        services.roles.get(transaction, given.get("role_name") ?? "")?.orphan ? [ORPHAN] : [],
    },
    form: { common: ["policies", "ttl", "display_name"] },
    access: "policy",
    fields: { ...fields, role_name: { type: "string", description: "The token role." } },
    operations: {
      update: {
        summary: "Create a token with a role.",
        handler: (context, given) => {
          const name = given.get("role_name") ?? "";
          const role = services.roles.get(context.transaction, name);
          if (role === undefined) {
            throw refused(`unknown role ${name}`);
          }
          return create(services, context, given, { orphan: false, role: { name, role } });
        },
      },
    },
    synopsis: "Create a token with a role.",
    description: "The role determines the allowed policies and limits the token's other properties.",
  });
}

function pathOf(services: Services, pattern: string, orphan: boolean): SystemPath {
  return defineSystemPath({
    pattern,
    effect: {
      class: "credential",
      asksPolicies: true,
      ...(orphan && { also: "create" }),
      touches: (_context, fields) => (fields.get("no_parent") ? [ORPHAN] : []),
    },
    form: { common: ["policies", "ttl", "display_name"] },
    ...(orphan && { task: { title: "Create a token for an application" } }),
    access: "policy",
    fields: FIELDS,
    operations: {
      update: {
        summary: orphan
          ? "Create a token without a parent, which outlives your login and gets no policy of your groups."
          : "Create a token.",
        handler: (context, fields) => create(services, context, fields, { orphan, role: undefined }),
      },
    },
    synopsis: orphan ? "Create a token without a parent." : "Create a token.",
    description: orphan
      ? "It outlives the login that creates it, and has no entity, so it gets no policies of groups. Without sudo, it can have only policies of its creator's token."
      : "It ends with its parent. With named policies it has only these, and otherwise also those of the parent's entity and groups. Without sudo, it can be given only policies of its parent.",
  });
}

type CreateFields = Omit<typeof FIELDS, "role_name">;

async function create(
  services: Services,
  context: SystemContext,
  fields: Fields<CreateFields & FieldSchemas>,
  by: Pick<Maker, "orphan" | "role">,
): Promise<{ readonly kind: "empty"; readonly warnings?: readonly string[] }> {
  const { tokens, policies, mounts, identities } = services;
  const { transaction, bearer, sudo, nowMs, request } = context;
  // With the mount's tuned TTLs.
  const mount = mounts.table(transaction, "read").token.info;
  const wish = wishOf(fields);
  const namespace = namespaceOf(transaction);
  const decided = decideToken(wish, { ...by, bearer, namespace, sudo, mount, nowMs, path: request.path });
  const inherited = context.origin(sudo ? "sudo" : undefined);
  const alias = fields.get("entity_alias").trim().toLowerCase();
  const entity = alias === "" ? undefined : entityOfAlias(identities, context, { alias, mount, role: by.role?.role });
  const token = entity === undefined ? decided.token : { ...decided.token, entityId: entity.id };
  const identity = identities.of(transaction, token.entityId);
  if (identity === undefined || tokens.cutoffs.isOffboarded(transaction, bearer.entry)) {
    throw new LogicalError("permission_denied", "permission denied", { fromState: true });
  }
  if (!sudo) await requireGatesKept(services, services.systems(), context, token);
  if (wish.id !== "" && tokens.store.lookup(transaction, tokens.store.hash(utf8(wish.id)), "write") !== undefined) {
    throw refused("cannot create a token with a duplicate ID");
  }
  const isGrantedByRole = entity !== undefined || (by.role !== undefined && givesOwnPolicies(by.role.role));
  const origin = {
    ...inherited,
    role: by.role ? `${namespace.path}auth/token/roles/${by.role.name}` : "",
    gates: sudo ? undefined : gatesOfChild(bearer.entry, token, !isGrantedByRole),
  };
  const granting = grantingIdentity(token, identity);
  context.answerAuth(withIdentity(tokens.issuer.issue(transaction, { ...token, origin }, nowMs), granting));
  const missing = decided.token.policies.filter(
    (name) => name !== "root" && policies.get(transaction, name) === undefined,
  );
  const warnings = [
    ...decided.warnings,
    ...(origin.bounds ? [boundWarning(Math.min(...origin.bounds.map(({ endMs }) => endMs)))] : []),
    ...(wish.noIdentityPolicies === undefined && (wish.policies.length > 0 || by.role?.role.allowedPolicies.length)
      ? furtherPolicyWarnings(token.policies, granting)
      : []),
    ...missing.map((name) => `Policy ${JSON.stringify(name)} does not exist`),
  ];
  return warnings.length === 0 ? { kind: "empty" } : { kind: "empty", warnings };
}

/** A token with `entity_alias` has the policies of that entity besides the named ones. */
function furtherPolicyWarnings(policies: readonly string[], identity: Identity): readonly string[] {
  const further = identity.policies.filter((name) => !policies.includes(name)).map((name) => JSON.stringify(name));
  if (further.length === 0 || policies.includes(ROOT_POLICY)) return [];
  return [
    `The token has more than the named policies. It also gets ${further.join(", ")} from the entity of its alias, unless no_identity_policies=true is given`,
  ];
}

/** Creates the entity if it does not exist. Throws `LogicalError` unless the token role allows the alias. */
function entityOfAlias(
  identities: CoreServices["identities"],
  { transaction, entropy, nowMs }: SystemContext,
  wish: { readonly alias: string; readonly mount: SystemContext["mount"]; readonly role: TokenRole | undefined },
): Entity | undefined {
  const { alias, mount, role } = wish;
  if (role === undefined) throw invalid("'entity_alias' is only allowed in combination with token role");
  if (!matcher([], role.allowedEntityAliases)(alias)) {
    throw refused("invalid 'entity_alias' value");
  }
  return entityOfLogin(transaction, identities, { aliasName: alias }, { mount, aliasCase: undefined, entropy, nowMs })
    ?.entity;
}

function wishOf(fields: Fields<CreateFields & FieldSchemas>): TokenWish {
  const numUses = fields.get("num_uses");
  if (numUses < 0) throw invalid("number of uses cannot be negative");
  return {
    id: fields.get("id"),
    policies: fields.get("policies") ?? [],
    meta: fields.get("meta") ?? new Map(),
    noParent: fields.get("no_parent"),
    noIdentityPolicies: fields.get("no_identity_policies"),
    namesEntity: fields.get("entity_alias").trim() !== "",
    noDefaultPolicy: fields.get("no_default_policy"),
    renewable: fields.get("renewable"),
    ttlSeconds: durationField("ttl", fields.get("ttl")) || durationField("lease", fields.get("lease")),
    explicitMaxTtlSeconds: durationField("explicit_max_ttl", fields.get("explicit_max_ttl")),
    periodSeconds: durationField("period", fields.get("period")),
    type: fields.get("type"),
    displayName: fields.get("display_name"),
    numUses,
  };
}
