/** `export/:type/:name`, with a version in the path too. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalResponse,
  type PathDefinition,
  parseInteger,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { readPublicVersions, readSettings, readVersion } from "../keys/key-rows.ts";
import type { KeySettings } from "../keys/key-settings.ts";
import { exportedText, exportFormatOf, exportTypeOf } from "./exported-key.ts";

const FIELDS = {
  type: {
    type: "string",
    choices: ["encryption-key", "signing-key", "hmac-key", "public-key", "certificate-chain"],
    description: "The part to export: encryption-key, signing-key, hmac-key, public-key or certificate-chain.",
  },
  name: NAME,
  format: {
    type: "string",
    description:
      "The format: raw for symmetric, Ed25519 and ML-DSA keys, der or pem for asymmetric ones; Vault's old formats if absent.",
    default: "",
  },
} as const satisfies FieldSchemas;

const DESCRIPTION = {
  synopsis: "Exports keys.",
  description: "The key must be exportable, except for public keys and certificates.",
} as const;

export const pathExport: PathDefinition = definePath({
  pattern: "export/:type/:name",
  returnsSecrets: ["keys"],
  fields: FIELDS,
  operations: {
    read: {
      summary: "Export all versions that decrypt.",
      handler: (context, _request, fields) => exportKeys(context, fields, undefined),
    },
  },
  ...DESCRIPTION,
});

export const pathExportVersion: PathDefinition = definePath({
  pattern: "export/:type/:name/:version",
  effect: { sameAs: "export/:type/:name" },
  returnsSecrets: ["keys"],
  fields: { ...FIELDS, version: { type: "string", description: "The version, or latest." } },
  operations: {
    read: {
      summary: "Export one version.",
      handler: (context, _request, fields) => exportKeys(context, fields, fields.get("version")),
    },
  },
  ...DESCRIPTION,
});

function exportKeys(
  { storage }: RequestContext,
  fields: Fields<typeof FIELDS>,
  version: string | undefined,
): LogicalResponse {
  const name = nameOf(fields);
  const format = exportFormatOf(fields.get("format"));
  const settings = readSettings(storage, name);
  if (settings === undefined) return { kind: "not-found" };
  const wanted = exportTypeOf(fields.get("type") ?? "", settings.type);
  if (!settings.exportable && wanted !== "public-key" && wanted !== "certificate-chain") {
    throw refused("private key material is not exportable");
  }
  const selected = selectedVersions(settings, version);
  const keys = new Map(
    readPublicVersions(storage, name)
      .filter((shown) => selected(shown.version))
      .map((shown) => [
        String(shown.version),
        exportedText(readVersion(storage, name, shown.version), shown, wanted, format),
      ]),
  );
  return { kind: "data", data: { keys, name, type: settings.type.name } };
}

/** Whether a version is to be exported: by its name in the path, or if it decrypts. Throws `LogicalError`. */
export function selectedVersions(settings: KeySettings, text: string | undefined): (version: number) => boolean {
  const { minDecryptionVersion, latestVersion } = settings;
  if (text === undefined) return (version) => version >= minDecryptionVersion;
  const wanted = text === "latest" ? latestVersion : parseInteger(text);
  if (wanted === undefined) throw new LogicalError("invalid_request", "invalid key version");
  const refuse = (message: string): LogicalError => refused(message);
  if (wanted < minDecryptionVersion) throw refuse("version for export is below minimum decryption version");
  if (wanted > latestVersion) throw refuse("version does not exist or cannot be found");
  return (version) => version === wanted;
}
