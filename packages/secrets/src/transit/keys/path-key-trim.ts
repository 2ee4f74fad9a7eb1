/** `keys/:name/trim`: deletes old versions for good. */
import { definePath, LogicalError, type PathDefinition, refused } from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { keyReply } from "./key-reply.ts";
import { requireSettings, trimVersions } from "./key-rows.ts";
import type { KeySettings } from "./key-settings.ts";

export const pathKeyTrim: PathDefinition = definePath({
  pattern: "keys/:name/trim",
  effect: { class: "deletion", also: "keys/:name", as: "delete" },
  withoutTrash: "Its purpose is to destroy key material.",
  fields: {
    name: NAME,
    min_available_version: { type: "int", description: "The lowest version to keep." },
  },
  operations: {
    update: {
      summary: "Delete all versions below the given one. What they encrypted is lost.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const settings = requireSettings(storage, name, "invalid key name");
        const available = fields.get("min_available_version");
        if (available === undefined) throw new LogicalError("invalid_request", "missing min_available_version");
        const problem = problemOf(settings, available);
        if (problem !== undefined) {
          throw refused(`minimum available version ${problem}`);
        }
        return keyReply(storage, name, trimVersions(storage, name, settings, available));
      },
    },
  },
  synopsis: "Deletes old versions of a key.",
  description: "Only versions that neither encrypt nor decrypt any more, by the key's settings, can be deleted.",
});

function problemOf(settings: KeySettings, available: number): string | undefined {
  const { minAvailableVersion, minEncryptionVersion, minDecryptionVersion } = settings;
  if (available < minAvailableVersion) return "cannot be decremented";
  if (minEncryptionVersion === 0) return "cannot be set when minimum encryption version is not set";
  if (available > minEncryptionVersion) return "cannot be greater than minimum encryption version";
  if (available > minDecryptionVersion) return "cannot be greater than minimum decryption version";
  if (available <= 0) return "should be positive";
  return undefined;
}
