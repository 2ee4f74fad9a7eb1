/** `certs/:name`: creates, shows and deletes roles. */
import {
  definePath,
  noEffect,
  type OpenSetting,
  type PathDefinition,
  readBack,
  readPemField,
  refused,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import { plainPem, toPem } from "@strongroom/x509/pem";
import { roleName } from "../common/names.ts";
import {
  changedSettings,
  DEFAULT_TOKEN_SETTINGS,
  DELETE_ROLE_SUMMARY,
  settingsBody,
  TOKEN_FIELDS,
} from "../common/token-settings.ts";
import { checkExtensions } from "./constraints.ts";
import { type CertRole, certificatesOf, ROLE_FIELDS, ROLES, storedCertificates } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The role's name; case-insensitive." },
  ...ROLE_FIELDS,
  ...TOKEN_FIELDS,
  lease: { type: "duration", aliases: ["token_ttl", "ttl"], description: "Older name of token_ttl." },
  ...readBack({ ocsp_max_retries: noEffect("int", "A failed request to a responder is not repeated.", 4) }),
} as const;

const UNASKED_RESPONDER: OpenSetting = {
  name: "unasked_responder",
  risk: "A role for certificates names an OCSP responder and never asks it, so a revoked certificate logs in.",
  advice: "Logins then fail while no responder answers, unless the role has ocsp_fail_open.",
  safer: { here: "A role's first responder turns OCSP on.", field: "ocsp_enabled=false" },
  when: [{ ocsp_servers_override: true, ocsp_enabled: false }],
  mends: [{ set: { ocsp_enabled: true } }],
};

export const pathCerts: PathDefinition = definePath({
  pattern: "certs/:name",
  object: { noun: "role", list: "certs", grantsLogins: true },
  form: {
    required: ["certificate"],
    common: ["allowed_common_names", "allowed_dns_sans", "token_policies", "token_ttl", "token_max_ttl"],
    conditions: [
      {
        when: "ocsp_enabled",
        is: [true],
        fields: [
          "ocsp_servers_override",
          "ocsp_ca_certificates",
          "ocsp_fail_open",
          "ocsp_query_all_servers",
          "ocsp_this_update_max_age",
        ],
      },
    ],
  },
  openSettings: [UNASKED_RESPONDER],
  caseless: true,
  emptyIsAbsent: "duration",
  fields: FIELDS,
  operations: {
    read: ROLES.readOperation("Show a role.", roleName, ({ token, ocspCasAsWritten, ...settings }) => ({
      ...settings,
      ocsp_ca_certificates: ocspCasAsWritten ?? settings.ocsp_ca_certificates,
      ...settingsBody(token),
    })),
    delete: ROLES.deleteOperation(DELETE_ROLE_SUMMARY, roleName),
    update: {
      summary: "Create or change a role; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const name = roleName(fields);
        const before = ROLES.read(storage, name);
        const token = before?.token ?? DEFAULT_TOKEN_SETTINGS;
        const written = fields.get("ocsp_ca_certificates");
        const decoded = written === undefined ? undefined : pemInBase64(written);
        const role = {
          ...updatedSettings(ROLE_FIELDS, before, fields),
          ...(decoded !== undefined && { ocsp_ca_certificates: decoded }),
          ocspCasAsWritten: written === undefined ? before?.ocspCasAsWritten : decoded && written,
          token: changedSettings({ ...token, ttlSeconds: fields.get("lease") ?? token.ttlSeconds }, fields),
        };
        role.display_name ||= name;
        // A role that names its first responders is meant to ask them.
        if (!fields.has("ocsp_enabled") && !before?.ocsp_servers_override.length)
          role.ocsp_enabled ||= role.ocsp_servers_override.length > 0;
        for (const field of ["certificate", "ocsp_ca_certificates"] as const) {
          if (role[field] !== before?.[field]) role[field] = storedForm(field, role[field]);
        }
        if (certificatesOf(role).length === 0) throw refused("failed to parse certificate");
        // A role may fail open, and an address may have a password.
        if (role.ocsp_enabled || role.ocsp_servers_override.join().includes("@")) checkOcsp(role);
        const warnings = warningsOf("Logins", () => checkExtensions(role));
        ROLES.write(storage, name, role);
        return { kind: "empty", warnings: warnings.concat(warningsOf("Enabling OCSP", () => checkOcsp(role))) };
      },
    },
  },
  synopsis: "Roles, each with the certificates that it trusts.",
  description: "A CA admits the certificates that it has issued. Any other certificate admits only itself.",
});

/** Decodes PEM or DER in base64, which Terraform's provider asks for. Undefined for any other text. */
function pemInBase64(text: string): string | undefined {
  const bytes = Buffer.from(/^[\s\w+/=]+$/.test(text) ? text : "", "base64");
  if (bytes.includes("-----BEGIN")) return bytes.toString();
  return bytes[0] === 0x30 ? toPem("CERTIFICATE", bytes) : undefined;
}

/** A read returns the text as it was written, unless `storedCertificates` would miss some of its certificates. */
function storedForm(field: string, pem: string): string {
  if (pem.includes("PRIVATE KEY")) throw refused(`'${field}' contains a private key: remove it`);
  const blocks = readPemField(`failed to parse ${field}`, pem, ["certificate"]);
  return blocks.every(({ label }) => label === "CERTIFICATE") && !pem.includes("\\n") ? pem : plainPem(blocks);
}

function checkOcsp(role: CertRole): void {
  if (role.ocsp_ca_certificates !== "" && storedCertificates(role.ocsp_ca_certificates).length === 0)
    throw refused("failed to parse 'ocsp_ca_certificates': give PEM, or PEM or DER in base64");
  if (role.ocsp_servers_override.some((url) => parseHttpUrl(url) === undefined))
    throw refused("'ocsp_servers_override' must be http or https URLs");
  if (role.ocsp_enabled && role.ocsp_servers_override.length === 0)
    throw refused("'ocsp_enabled' needs 'ocsp_servers_override': addresses in a client's certificate are not called");
}
