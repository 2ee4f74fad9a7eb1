/** `export/:type/:name`, with a version in the path too. */
import {
  definePath,
  type FieldSchemas,
  invalid,
  type PathDefinition,
  parseInteger,
  refused,
} from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { readPublicVersions, readSettings, readVersion, refuseSoftDeleted } from "../keys/key-rows.ts";
import type { KeySettings } from "../keys/key-settings.ts";
import { segmentOf, withSegment } from "../optional-segment.ts";
import { EXPORT_TYPES, exportedText, exportFormatOf, exportTypeOf } from "./exported-key.ts";

const PUBLIC_TYPES = ["public-key", "certificate-chain"];
const FIELDS = {
  type: {
    type: "string",
    choices: EXPORT_TYPES,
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

export const pathExport: PathDefinition = definePath({
  pattern: "export/:type/:name",
  effect: { revealsKey: (captures) => !PUBLIC_TYPES.includes(captures.get("type") ?? "") },
  returnsSecrets: ["keys"],
  fields: FIELDS,
  operations: {
    read: {
      summary: "Export all versions that decrypt.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const format = exportFormatOf(fields.get("format"));
        const settings = readSettings(storage, name);
        if (settings === undefined) return { kind: "not-found" };
        refuseSoftDeleted(settings);
        const wanted = exportTypeOf(fields.get("type") ?? "", settings.type);
        if (!settings.exportable && !PUBLIC_TYPES.includes(wanted)) {
          throw refused("private key material is not exportable");
        }
        const selected = selectedVersions(settings, segmentOf(fields, "version"));
        const keys = new Map(
          readPublicVersions(storage, name)
            .filter((shown) => selected(shown.version))
            .map((shown) => [
              String(shown.version),
              exportedText(readVersion(storage, name, shown.version), shown, wanted, format),
            ]),
        );
        return { kind: "data", data: { keys, name, type: settings.type.name } };
      },
    },
  },
  synopsis: "Exports keys.",
  description: "The key must be exportable, except for public keys and certificates.",
});

export const VERSION_SEGMENT = {
  name: "version",
  field: { type: "string", description: "The version, or latest." },
  summary: "Export one version.",
} as const;

export const pathExportVersion: PathDefinition = withSegment(pathExport, VERSION_SEGMENT);

/** Whether a version is to be exported: by its name in the path, or if it decrypts. Throws `LogicalError`. */
export function selectedVersions(settings: KeySettings, text: string | undefined): (version: number) => boolean {
  const { minDecryptionVersion, latestVersion } = settings;
  if (text === undefined) return (version) => version >= minDecryptionVersion;
  const wanted = text === "latest" ? latestVersion : parseInteger(text);
  if (wanted === undefined) throw invalid("invalid key version");
  if (wanted < minDecryptionVersion) throw refused("version for export is below minimum decryption version");
  if (wanted > latestVersion) throw refused("version does not exist or cannot be found");
  return (version) => version === wanted;
}
