/** `identity/import/oidc-key/:name` and `identity/oidc/key/:name/pause`: a signing key that another server still rotates. */
import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import {
  ALGORITHMS,
  createPrivate,
  type PublicKey,
  privateFromJwk,
  retiredFromJwk,
  rotated,
  type SigningKey,
} from "@strongroom/core/identity";
import { type FieldSchemas, type Fields, invalid, type JsonNode, refused } from "@strongroom/logical";
import { IMPORTED_FROM } from "@strongroom/logical/bridge";
import { fromUtf8 } from "@strongroom/runtime";
import { DEFAULT_KEY, DEFAULT_SETTINGS, nameIn, SETTINGS_EFFECT } from "./oidc-common.ts";
import { algorithmOf } from "./token-settings.ts";

const NAME = { type: "string", description: "The key's name." } as const;

const FIELDS = {
  name: NAME,
  imported_from: { ...IMPORTED_FROM, default: "" },
  algorithm: { type: "string", choices: ALGORITHMS, description: "The signature algorithm.", default: "RS256" },
  signing_key: { type: "object", secret: true, description: "The private JWK that signs, with its kid." },
  next_signing_key: { type: "object", secret: true, description: "The private JWK that is published as the next one." },
  retired_keys: {
    type: "json",
    secret: true,
    description: "A list of the JWKs that only verify, each with kid, alg, and its end in exp, in Unix seconds.",
  },
} as const satisfies FieldSchemas;

/** Anonymous clients read all of them. */
const MAX_RETIRED = 1000;
const EFFECT = { ...SETTINGS_EFFECT, also: "oidc/key/:name" } as const;

export function importKeyPaths({ identities: { oidc } }: Pick<CoreServices, "identities">): readonly SystemPath[] {
  return [
    defineSystemPath({
      pattern: "import/oidc-key/:name",
      effect: EFFECT,
      move: "open",
      access: "sudo",
      fields: FIELDS,
      operations: {
        update: {
          summary: "Store the keys that another server signs with.",
          handler: async (context, fields) => {
            const name = nameIn(fields.get("name"));
            const known = oidc.keys.get(context.transaction, name);
            oidc.keys.put(context.transaction, name, await importedKey(context, fields, known));
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Take over a signing key from another server.",
      description: "The key is paused afterwards. Tokens that were signed here before stay valid.",
    }),
    defineSystemPath({
      pattern: "oidc/key/:name/pause",
      effect: EFFECT,
      access: "policy",
      fields: {
        name: NAME,
        paused: { type: "bool", description: "Whether another server still rotates the key.", default: true },
      },
      operations: {
        update: {
          summary: "End the pause of an imported key, or begin it again.",
          handler: ({ transaction, nowMs }, fields) => {
            const [name, paused] = [fields.get("name") ?? "", fields.get("paused")];
            const key = oidc.keys.get(transaction, name);
            if (key?.imported === undefined) throw refused("no imported key has this name");
            if (key.imported.paused === paused) return { kind: "empty" };
            const nextRotationMs = Math.floor(nowMs) + key.rotationSeconds * 1000;
            oidc.keys.put(transaction, name, { ...key, nextRotationMs, imported: { ...key.imported, paused } });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "The pause of an imported signing key.",
      description: "A paused key rotates neither by its period nor on request. When the pause ends, a period begins.",
    }),
  ];
}

/** Throws `LogicalError`. */
async function importedKey(
  { entropy, nowMs }: SystemContext,
  fields: Fields<typeof FIELDS>,
  known: SigningKey | undefined,
): Promise<SigningKey> {
  const from = fields.get("imported_from");
  if (known?.imported !== undefined && (known.imported.from !== from || !known.imported.paused)) {
    throw refused(known.imported.paused ? "the key here is that of another source" : "the key rotates here already");
  }
  const algorithm = algorithmOf(fields.get("algorithm"));
  const privateKey = (name: "next_signing_key" | "signing_key"): SigningKey["current"] => {
    const key = privateFromJwk(algorithm, jwkOf(fields.get(name)));
    if (key === undefined) throw invalid(`${name} must be a private JWK for ${algorithm}, with a kid`);
    return key;
  };
  const current = privateKey("signing_key");
  const next = fields.has("next_signing_key")
    ? privateKey("next_signing_key")
    : await createPrivate(algorithm, randomUuid(entropy));
  // A key that was made here may have signed tokens. An imported one ends when its source says so.
  const { retired: kept = [] } =
    known !== undefined && known.imported === undefined ? rotated(known, { ...known, nowMs }) : { ...known };
  const retired = new Map([...kept, ...retiredKeys(fields.get("retired_keys"))].map((key) => [key.id, key]));
  const settings = known ?? {
    ...DEFAULT_SETTINGS,
    ...(fields.get("name") !== DEFAULT_KEY && { allowedClientIds: [] }),
  };
  return {
    ...settings,
    algorithm,
    current,
    next,
    retired: [...retired.values()].filter(
      ({ id, expiresMs }) => expiresMs > nowMs && id !== current.id && id !== next.id,
    ),
    nextRotationMs: Math.floor(nowMs) + settings.rotationSeconds * 1000,
    imported: { from, paused: true },
  };
}

function retiredKeys(list: JsonNode | undefined): SigningKey["retired"] {
  const refusal = invalid(`retired_keys must be a list of at most ${MAX_RETIRED} JWKs with kid, alg and exp`);
  if (list === undefined) return [];
  if (list.kind !== "array" || list.elements().length > MAX_RETIRED) throw refusal;
  return list.elements().map((node) => {
    const seconds = node.at("exp")?.asInteger();
    const key = seconds === undefined ? undefined : retiredFromJwk(jwkOf(node), seconds * 1000);
    if (key === undefined) throw refusal;
    return key;
  });
}

function jwkOf(node: JsonNode | undefined): PublicKey {
  return node?.isObject() ? (JSON.parse(fromUtf8(node.bytes())) as PublicKey) : {};
}
