/** `byok-export/:destination/:source`: a key, wrapped for the public key of another server. */
import { definePath, type FieldSchemas, type PathDefinition, refused } from "@strongroom/logical";
import { checkName } from "../fields.ts";
import { readPublicVersions, readVersion, refuseSoftDeleted, requireSettings } from "../keys/key-rows.ts";
import type { VersionKey } from "../keys/version-key.ts";
import { segmentOf, withSegment } from "../optional-segment.ts";
import { selectedVersions, VERSION_SEGMENT } from "./path-export.ts";
import { OAEP_HASH, oaepHashOf, wrapKey } from "./wrapped-key.ts";

const FIELDS = {
  destination: {
    type: "string",
    description: "The RSA key to wrap for: the other mount's wrapping_key, imported here as a public key.",
  },
  source: { type: "string", description: "The exportable key." },
  hash: OAEP_HASH,
} as const satisfies FieldSchemas;

export const pathByokExport: PathDefinition = definePath({
  pattern: "byok-export/:destination/:source",
  effect: {
    also: "export/:type/:name",
    as: "read",
    names: (_context, fields) => [{ name: fields.get("source") }],
    revealsKey: () => true,
  },
  fields: FIELDS,
  operations: {
    read: {
      summary: "Export all versions that decrypt.",
      handler: ({ storage, entropy }, _request, fields) => {
        const destination = checkName(fields.get("destination") ?? "");
        const source = checkName(fields.get("source") ?? "");
        const oaepHash = oaepHashOf(fields.get("hash"));
        const recipient = requireSettings(storage, destination, "no such destination key to export to");
        const settings = requireSettings(storage, source, "no such source key for export");
        for (const key of [recipient, settings]) refuseSoftDeleted(key);
        if (!settings.exportable) throw refused("key is not exportable");
        if (recipient.type.family !== "rsa") {
          throw refused(`keys cannot be wrapped for a key of type ${recipient.type.name}: it must be an RSA key`);
        }
        const { publicObject } = readVersion(storage, destination, recipient.latestVersion);
        const selected = selectedVersions(settings, segmentOf(fields, "version"));
        const keys = new Map(
          readPublicVersions(storage, source)
            .filter((shown) => selected(shown.version))
            .map((shown) => {
              const target = wrappedForm(readVersion(storage, source, shown.version));
              return [String(shown.version), wrapKey(target, publicObject, oaepHash, entropy).toString("base64")];
            }),
        );
        return { kind: "data", data: { keys, name: source, type: settings.type.name } };
      },
    },
  },
  synopsis: "Exports keys for another server.",
  description: "The result is what import expects as ciphertext. The key is never in clear between the servers.",
});

export const pathByokExportVersion: PathDefinition = withSegment(pathByokExport, VERSION_SEGMENT);

function wrappedForm(key: VersionKey): Uint8Array {
  if (!key.hasSecret) throw refused("the key has no private part");
  if (key.type.family === "aead" || key.type.family === "hmac") return key.secret;
  return key.privateObject.export({ format: "der", type: "pkcs8" });
}
