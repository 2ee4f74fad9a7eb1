/** `identity/oidc/config`, `key` and `role`: the settings of signed identity tokens. */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import {
  ALGORITHMS,
  type Algorithm,
  checkedTemplate,
  createPrivate,
  EMPTY_IDENTITY,
  rotated,
  type SigningKey,
} from "@strongroom/core/identity";
import { type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { nameListPath } from "../../common/name-list.ts";
import {
  DAY_SECONDS,
  DEFAULT_KEY,
  DEFAULT_SETTINGS,
  issuerOf,
  keyNamed,
  nameIn,
  namesOf,
  newKey,
  randomText,
  refuseReferenced,
  SETTINGS_EFFECT,
} from "./oidc-common.ts";
import { trashedKey, trashedRole } from "./trashed-settings.ts";

type Services = Pick<CoreServices, "dependencies" | "identities">;

const ISSUER_WARNING = "The tokens of every member now name this issuer, so verifiers must expect it.";
const CLIENT_ID_LENGTH = 26;

export function tokenSettingsPaths(services: Services): readonly SystemPath[] {
  return [configPath(services), ...keyPaths(services), ...rolePaths(services)];
}

function configPath(services: Services): SystemPath {
  const { oidc } = services.identities;
  return defineSystemPath({
    pattern: "oidc/config",
    object: { noun: "OIDC settings" },
    effect: "access",
    access: "policy",
    fields: {
      issuer: {
        type: "string",
        description: "Scheme, host and port of the issuer (default: the address of the cluster's first member).",
      },
    },
    operations: {
      read: {
        summary: "Show the issuer of identity tokens.",
        handler: ({ transaction }) => ({ kind: "data", data: { issuer: oidc.issuer(transaction) } }),
      },
      update: {
        summary: "Set the issuer of identity tokens.",
        handler: async ({ transaction }, fields) => {
          const issuer = fields.get("issuer");
          if (issuer !== undefined) oidc.setIssuer(transaction, issuerOf(issuer));
          return issuer ? { kind: "empty", warnings: [ISSUER_WARNING] } : { kind: "empty" };
        },
      },
    },
    synopsis: "The issuer of identity tokens.",
    description: "Tokens with another issuer become invalid.",
  });
}

function keyPaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedKey(services);
  return [
    nameListPath({
      pattern: "oidc/key",
      access: "policy",
      names: async (tx) => namesOf([DEFAULT_KEY, ...(await oidc.keys.all(tx)).keys()]),
      summary: "List the names of all signing keys.",
      synopsis: "The names of all signing keys.",
      description: 'The key "default" is created when it is first needed.',
    }),
    defineSystemPath({
      pattern: "oidc/key/:name",
      object: { noun: "OIDC key", list: "oidc/key", computed: ["paused"] },
      trash,
      effect: SETTINGS_EFFECT,
      access: "policy",
      fields: {
        name: { type: "string", description: "The key's name." },
        rotation_period: { type: "duration", description: "Time until the key is replaced (default: 24h)." },
        verification_ttl: { type: "duration", description: "Time that a replaced key is published (default: 24h)." },
        algorithm: {
          type: "string",
          choices: ALGORITHMS,
          description: `The signature algorithm: one of ${ALGORITHMS.join(", ")} (default: RS256).`,
        },
        allowed_client_ids: { type: "comma-string-slice", description: "Clients that may use the key; * for all." },
      },
      operations: {
        read: {
          summary: "Show a signing key.",
          handler: ({ transaction }, fields) => {
            const name = fields.get("name") ?? "";
            const stored = oidc.keys.get(transaction, name);
            const key = stored ?? (name === DEFAULT_KEY ? DEFAULT_SETTINGS : undefined);
            if (key === undefined) return { kind: "not-found" };
            return {
              kind: "data",
              data: {
                algorithm: key.algorithm,
                allowed_client_ids: key.allowedClientIds,
                ...(stored?.imported?.paused && { paused: true }),
                rotation_period: key.rotationSeconds,
                verification_ttl: key.verificationTtlSeconds,
              },
            };
          },
        },
        update: {
          summary: "Create or change a signing key.",
          handler: async (context, fields): Promise<LogicalResponse> => {
            const { transaction, nowMs } = context;
            const name = nameIn(fields.get("name"));
            const known = oidc.keys.get(transaction, name);
            const before =
              known ?? (name === DEFAULT_KEY ? DEFAULT_SETTINGS : { ...DEFAULT_SETTINGS, allowedClientIds: [] });
            const settings = {
              algorithm: algorithmOf(fields.get("algorithm") ?? before.algorithm),
              rotationSeconds: fields.get("rotation_period") ?? before.rotationSeconds,
              verificationTtlSeconds: fields.get("verification_ttl") ?? before.verificationTtlSeconds,
              allowedClientIds: fields.get("allowed_client_ids") ?? before.allowedClientIds,
            };
            if (settings.rotationSeconds < 60) throw refused("rotation_period must be at least one minute");
            if (settings.verificationTtlSeconds > 10 * settings.rotationSeconds) {
              throw refused("verification_ttl cannot be longer than 10x rotation_period");
            }
            const warnings = await outlastingWarnings(services, context, name, settings.verificationTtlSeconds);
            const dueMs = Math.floor(nowMs) + settings.rotationSeconds * 1000;
            const key: SigningKey =
              known !== undefined && known.algorithm === settings.algorithm
                ? { ...known, ...settings, nextRotationMs: Math.min(known.nextRotationMs, dueMs) }
                : {
                    ...(await newKey(context, settings)),
                    retired: known === undefined ? [] : rotated(known, { ...known, ...settings, nowMs }).retired,
                  };
            oidc.keys.put(transaction, name, key);
            return withWarnings({ kind: "empty" }, warnings);
          },
        },
        delete: {
          summary: "Delete a signing key. The trash keeps it, by default for seven days.",
          handler: async (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            if (name === DEFAULT_KEY) throw refused(`deletion of key ${JSON.stringify(name)} not allowed`);
            const uses = ({ key }: { readonly key: string }): boolean => key === name;
            refuseReferenced(`key ${JSON.stringify(name)}`, "roles", await oidc.roles.all(transaction), uses);
            refuseReferenced(`key ${JSON.stringify(name)}`, "clients", await oidc.clients.all(transaction), uses);
            trash.keep(context, name);
            if (oidc.keys.get(transaction, name) !== undefined) oidc.keys.delete(transaction, name);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "A key that signs identity tokens.",
      description: "The server replaces it regularly. Applications find the public keys at .well-known/keys.",
    }),
    defineSystemPath({
      pattern: "oidc/key/:name/rotate",
      effect: { class: "access", also: "oidc/key/:name" },
      access: "policy",
      fields: {
        name: { type: "string", description: "The key's name." },
        verification_ttl: { type: "duration", description: "Time that the old key is published." },
      },
      operations: {
        update: {
          summary: "Replace a signing key now.",
          handler: async (context, fields) => {
            const { transaction, entropy, nowMs } = context;
            const name = fields.get("name") ?? "";
            const key = await keyNamed(services, context, name);
            if (key === undefined) throw refused(`no named key found at ${JSON.stringify(name)}`);
            if (key.imported?.paused) {
              throw refused(
                `the key is paused: write paused=false to identity/oidc/key/${name}/pause, or run \`strongroom cut-over\``,
              );
            }
            const verificationTtlSeconds = fields.get("verification_ttl") ?? key.verificationTtlSeconds;
            const next = await createPrivate(key.algorithm, randomUuid(entropy));
            oidc.keys.put(transaction, name, rotated(key, { next, nowMs, verificationTtlSeconds }));
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Replace a signing key now.",
      description: "Tokens that the old key has signed are valid until its verification_ttl is over.",
    }),
  ];
}

/** Names the roles and clients whose tokens could not be verified for their whole lifetime. */
async function outlastingWarnings(
  { identities: { oidc } }: Services,
  { transaction }: SystemContext,
  key: string,
  seconds: number,
): Promise<readonly string[]> {
  const users = [...(await oidc.roles.all(transaction)), ...(await oidc.clients.all(transaction))];
  return users.flatMap(([name, user]) => {
    const [kind, ttl] =
      "ttlSeconds" in user ? (["role", user.ttlSeconds] as const) : (["client", user.idTokenTtlSeconds] as const);
    return user.key === key && ttl > seconds ? `The tokens of the ${kind} ${name} outlast this verification_ttl.` : [];
  });
}

function rolePaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedRole(services);
  return [
    nameListPath({
      pattern: "oidc/role",
      access: "policy",
      names: async (tx) => [...(await oidc.roles.all(tx)).keys()],
      summary: "List the names of all roles.",
      synopsis: "The names of all roles for identity tokens.",
      description: "A role determines the key, the claims and the audience of tokens.",
    }),
    defineSystemPath({
      pattern: "oidc/role/:name",
      object: { noun: "OIDC role", list: "oidc/role" },
      trash,
      effect: SETTINGS_EFFECT,
      access: "policy",
      fields: {
        name: { type: "string", description: "The role's name." },
        key: {
          type: "string",
          // The name of a key.
          secret: false,
          description: "The key that signs the tokens.",
        },
        template: {
          type: "string",
          size: "medium",
          description: "Claims of the tokens: JSON with {{…}}, plain or in base64.",
        },
        ttl: { type: "duration", description: "TTL of the tokens (default: 24h)." },
        client_id: { type: "string", description: "Audience of the tokens (default: random)." },
      },
      operations: {
        read: {
          summary: "Show a role.",
          handler: ({ transaction }, fields) => {
            const role = oidc.roles.get(transaction, fields.get("name") ?? "");
            if (role === undefined) return { kind: "not-found" };
            const { clientId, key, template, ttlSeconds } = role;
            return { kind: "data", data: { client_id: clientId, key, template, ttl: ttlSeconds } };
          },
        },
        update: {
          summary: "Create or change a role.",
          handler: async (context, fields) => {
            const { transaction, entropy } = context;
            const name = nameIn(fields.get("name"));
            const known = oidc.roles.get(transaction, name);
            const keyName = fields.get("key") ?? known?.key ?? "";
            if (keyName === "") throw refused("the key parameter is required");
            const key = await keyNamed(services, context, keyName);
            if (key === undefined) throw refused(`cannot find key ${JSON.stringify(keyName)}`);
            const template = fields.get("template");
            const ttlSeconds = fields.get("ttl") ?? known?.ttlSeconds ?? DAY_SECONDS;
            if (ttlSeconds > key.verificationTtlSeconds) {
              throw refused("the role's tokens would outlast their key: ttl exceeds the key's verification_ttl");
            }
            oidc.roles.put(transaction, name, {
              key: keyName,
              template: template === undefined ? (known?.template ?? "") : checkedTemplate(template, EMPTY_IDENTITY),
              ttlSeconds,
              clientId: fields.get("client_id") || (known?.clientId ?? randomText(entropy, CLIENT_ID_LENGTH)),
            });
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete a role.",
          handler: (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            trash.keep(context, name);
            if (oidc.roles.get(transaction, name) !== undefined) oidc.roles.delete(transaction, name);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "A role for identity tokens.",
      description: "Determines the key, the claims and the audience of the tokens.",
    }),
  ];
}

export function algorithmOf(given: string): Algorithm {
  const algorithm = ALGORITHMS.find((name) => name === given);
  if (algorithm === undefined) throw refused(`unknown signing algorithm ${JSON.stringify(given)}`);
  return algorithm;
}
