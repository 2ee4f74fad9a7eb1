/** What a client requests for a certificate, checked against the role: shared by `sign/` and `issue/`. */

import { createHash } from "node:crypto";
import {
  commaSeparated,
  type Fields,
  type JsonNode,
  type LogicalRequest,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { IRREVOCABLE_TTL_SECONDS, recordIrrevocable } from "../common/irrevocable.ts";
import { checkKey } from "./allowed-keys.ts";
import { type Certificate, type RsaAlgorithm, signCertificate } from "./certificate.ts";
import { requireIssuer, signingKeyOf } from "./issuer-rows.ts";
import { principalsOf, rendered } from "./principals.ts";
import type { SshPublicKey } from "./public-key.ts";
import { type CaRole, ROLES, usesMountTtl } from "./role-row.ts";

export const ROLE = { type: "string", description: "The name of the role." } as const;

export const REQUEST_FIELDS = {
  role: ROLE as typeof ROLE,
  ttl: { type: "duration", description: "The lifetime (default: the role's ttl)." },
  valid_principals: {
    type: "string",
    meaning: "comma-separated",
    size: "medium",
    description: "The users or hosts that the certificate is for, separated by commas (default: the role's user).",
  },
  cert_type: { type: "string", choices: ["user", "host"], description: '"user" or "host".', default: "user" },
  key_id: { type: "string", description: "The name in the logs of sshd, if the role allows to choose it." },
  critical_options: { type: "object", size: "medium", description: "Critical options, besides the role's." },
  extensions: { type: "object", size: "medium", description: "Extensions, in place of the role's." },
} as const;

type Given = Fields<typeof REQUEST_FIELDS>;

interface Signed {
  readonly data: { readonly issuer_id: string; readonly serial_number: string; readonly signed_key: string };
  readonly warnings: readonly string[];
}

const SERIAL_BYTES = 8;
const KEY_ID_MAX = 1024;

/** Signs a certificate for a key. Throws `LogicalError` if the role does not allow the request. */
export function certify(
  context: RequestContext,
  { caller }: LogicalRequest,
  { role, given, key }: { readonly role: CaRole; readonly given: Given; readonly key: SshPublicKey },
): Signed {
  checkKey(role, key);
  const kind = kindOf(role, given.get("cert_type"));
  const { extensions, warnings } = extensionsOf(context, role, given.get("extensions"));
  const nowSeconds = Math.floor(context.presentMs() / 1000);
  const serial = context.entropy.bytes(SERIAL_BYTES);
  const ttlSeconds = ttlOf(context, role, kind, given.get("ttl"));
  const certificate: Certificate = {
    kind,
    key,
    serial,
    keyId: keyIdOf(role, given, { displayName: caller?.displayName ?? "", key }),
    principals: principalsOf(context, role, { kind, given: given.get("valid_principals") }),
    validAfter: Math.max(0, nowSeconds - role.not_before_duration),
    validBefore: nowSeconds + ttlSeconds,
    criticalOptions: criticalOptionsOf(role, given.get("critical_options")),
    extensions,
  };
  const algorithm = role.algorithm_signer === "default" ? "rsa-sha2-256" : (role.algorithm_signer as RsaAlgorithm);
  const { storage, entropy } = context;
  const issuer = requireIssuer(storage, role.issuer_ref);
  const text = signCertificate(certificate, signingKeyOf(storage, issuer), { entropy, algorithm });
  const number = Buffer.from(serial).readBigUInt64BE().toString(16);
  if (kind === "user") {
    recordIrrevocable(storage, number, {
      rolePath: ROLES.path(given.get("role") ?? ""),
      origin: context.origin?.(),
      endMs: certificate.validBefore * 1000,
      expiresMs: context.nowMs + ttlSeconds * 1000,
    });
  }
  return { data: { issuer_id: issuer.issuer_id, serial_number: number, signed_key: text }, warnings };
}

function kindOf(role: CaRole, given: string): Certificate["kind"] {
  if (given !== "user" && given !== "host") throw refused("cert_type must be either 'user' or 'host'");
  const allowed = given === "user" ? role.allow_user_certificates : role.allow_host_certificates;
  if (!allowed) throw refused(`cert_type '${given}' is not allowed by role`);
  return given;
}

function ttlOf({ mount }: RequestContext, role: CaRole, kind: Certificate["kind"], given: number | undefined): number {
  const max = role.max_ttl || mount.config.maxLeaseTtlSeconds;
  const longestDefault = kind === "user" && !usesMountTtl(role) ? IRREVOCABLE_TTL_SECONDS : Infinity;
  const ttl = given || role.ttl || Math.min(mount.config.defaultLeaseTtlSeconds, longestDefault);
  // Only a lifetime that was requested is an error; a default is shortened.
  if (given && given > max) throw refused(`ttl is larger than maximum allowed ${max}`);
  return Math.min(ttl, max);
}

function keyIdOf(
  role: CaRole,
  given: Given,
  { displayName, key }: { readonly displayName: string; readonly key: SshPublicKey },
): string {
  const requested = given.get("key_id") ?? "";
  if (requested !== "" && !role.allow_user_key_ids) throw refused("setting key_id is not allowed by role");
  const values: Readonly<Record<string, string>> = {
    token_display_name: displayName,
    role_name: given.get("role") ?? "",
    public_key_hash: createHash("sha256").update(key.blob).digest("hex"),
  };
  const format =
    role.key_id_format ||
    (displayName === "" ? "vault-{{public_key_hash}}" : "vault-{{token_display_name}}-{{public_key_hash}}");
  const keyId = requested || format.replace(/\{\{(\w+)\}\}/g, (both, name: string) => values[name] ?? both);
  // sshd writes it to its log.
  if (/\p{Cc}/u.test(keyId) || keyId.length > KEY_ID_MAX) {
    throw refused(`a key_id has at most ${KEY_ID_MAX} characters, and no control characters`);
  }
  return keyId;
}

function criticalOptionsOf(role: CaRole, given: JsonNode | undefined): ReadonlyMap<string, string> {
  const requested = optionsOf(given, "critical_options");
  const own = new Map(Object.entries(role.default_critical_options));
  const allowed = new Set(commaSeparated(role.allowed_critical_options));
  // An option restricts the certificate, so an empty list lets a request add any. It replaces none.
  const isAllowed = (name: string): boolean =>
    allowed.has(name) ||
    own.get(name) === requested.get(name) ||
    (role.allowed_critical_options === "" && !own.has(name));
  const others = [...requested.keys()].filter((name) => !isAllowed(name));
  if (others.length > 0) {
    throw refused(
      `critical options not on allowed list: [${others.join(" ")}]: add them to the role's allowed_critical_options`,
    );
  }
  return new Map([...own, ...requested]);
}

function extensionsOf(
  context: RequestContext,
  role: CaRole,
  given: JsonNode | undefined,
): { readonly extensions: ReadonlyMap<string, string>; readonly warnings: readonly string[] } {
  const requested = optionsOf(given, "extensions");
  if (requested.size > 0) {
    const allowed = new Set(commaSeparated(role.allowed_extensions));
    const others = role.allowed_extensions === "*" ? [] : [...requested.keys()].filter((name) => !allowed.has(name));
    if (others.length > 0)
      throw refused(`extensions [${others.join(" ")}] are not on allowed list`, "extension_not_allowed");
    return { extensions: requested, warnings: [] };
  }
  const extensions = new Map<string, string>();
  const skipped: string[] = [];
  for (const [name, value] of Object.entries(role.default_extensions)) {
    const text = role.default_extensions_template ? rendered(context, value) : value;
    if (text === undefined) skipped.push(name);
    else extensions.set(name, text);
  }
  const warnings =
    skipped.length === 0
      ? []
      : [
          `these extensions were left out, because the token's identity has no value for their templates: ${skipped.join(", ")}`,
        ];
  return { extensions, warnings };
}

/** Reads a map of options or extensions. Throws `LogicalError` if a value is no text or number. */
export function optionsOf(node: JsonNode | undefined, field: string): ReadonlyMap<string, string> {
  return new Map(
    (node?.members() ?? []).map(({ key, value }) => {
      const text = value.asString() ?? value.asNumberText();
      if (text === undefined) throw refused(`the values of ${field} must be strings`);
      return [key, text];
    }),
  );
}
