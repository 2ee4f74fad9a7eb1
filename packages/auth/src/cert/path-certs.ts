/** `certs/:name`: creates, shows and deletes roles. */
import { definePath, type PathDefinition, updatedSettings } from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import { nameOf } from "../common/names.ts";
import { refused } from "../common/refused.ts";
import { writeRow } from "../common/rows.ts";
import { changedSettings, DEFAULT_TOKEN_SETTINGS, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { REQUIRED_EXTENSION } from "./constraints.ts";
import { type CertRole, certificatesOf, ROLE_FIELDS, ROLES, readRole } from "./role-entry.ts";
import { Certificate } from "./x509/certificate.ts";

export const pathCerts: PathDefinition = definePath({
  pattern: "certs/:name",
  caseless: true,
  emptyIsAbsent: "duration",
  fields: {
    name: { type: "string", description: "The role's name; case-insensitive." },
    ...ROLE_FIELDS,
    ...TOKEN_FIELDS,
    lease: { type: "duration", description: "Older name of token_ttl." },
  },
  operations: {
    read: {
      summary: "Show a role.",
      handler: ({ storage }, _request, fields) => {
        const role = readRole(storage, nameOf(fields.get("name"), "role name"));
        if (role === undefined) return { kind: "not-found" };
        const { token, ...settings } = role;
        return { kind: "data", data: { ...settings, ...settingsBody(token) } };
      },
    },
    update: {
      summary: "Create or change a role; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields.get("name"), "role name");
        const before = readRole(storage, name);
        const token = before?.token ?? DEFAULT_TOKEN_SETTINGS;
        const role = {
          ...updatedSettings(ROLE_FIELDS, before, fields),
          token: changedSettings({ ...token, ttlSeconds: fields.get("lease") ?? token.ttlSeconds }, fields),
        };
        role.display_name ||= name;
        checkRole(role);
        writeRow(storage, ROLES + name, role);
        return { kind: "empty" };
      },
    },
    delete: {
      summary: "Delete a role. Its tokens stay valid until they expire, and cannot be renewed.",
      handler: ({ storage }, _request, fields) => {
        storage.delete(ROLES + nameOf(fields.get("name"), "role name"));
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Roles, each with the certificates that it trusts.",
  description: "A CA admits the certificates that it has issued. Any other certificate admits only itself.",
});

function checkRole(role: CertRole): void {
  if (certificatesOf(role).length === 0) throw refused("failed to parse certificate");
  if (role.certificate.includes("PRIVATE KEY")) throw refused("'certificate' contains a private key: remove it");
  if (!role.required_extensions.every((required) => REQUIRED_EXTENSION.test(required))) {
    throw refused("each of 'required_extensions' must be oid:value or hex:oid:value");
  }
  if (role.ocsp_ca_certificates !== "" && Certificate.parsePem(role.ocsp_ca_certificates).length === 0) {
    throw refused("failed to parse 'ocsp_ca_certificates'");
  }
  if (role.ocsp_servers_override.some((url) => parseHttpUrl(url) === undefined))
    throw refused("'ocsp_servers_override' must be http or https URLs");
  if (role.ocsp_enabled && role.ocsp_servers_override.length === 0) {
    throw refused("'ocsp_enabled' needs 'ocsp_servers_override': addresses in a client's certificate are not called");
  }
}
