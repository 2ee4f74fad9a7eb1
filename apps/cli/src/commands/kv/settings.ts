/** Settings of a secret that `kv metadata put` and `kv metadata patch` send. */
import type { FlagValues } from "../../input/flags.ts";
import { customMetadata, type MetadataFlags } from "../common/custom-metadata.ts";

export const KV_SETTINGS = {
  "max-versions": { kind: "integer", help: "Number of versions to keep." },
  "cas-required": {
    kind: "string",
    value: "BOOL",
    help: "Whether each write must give the current version (check-and-set).",
  },
  "delete-version-after": {
    kind: "string",
    value: "DURATION",
    help: "Time after which a new version is deleted, such as 720h; 0s for never.",
  },
} as const;

/** The given settings under the names of the server's API. */
export function settingsBody(flags: FlagValues<typeof KV_SETTINGS> & MetadataFlags): Record<string, unknown> {
  return {
    ...(flags["max-versions"] === undefined ? {} : { max_versions: flags["max-versions"] }),
    ...(flags["cas-required"] === undefined ? {} : { cas_required: flags["cas-required"] }),
    ...(flags["delete-version-after"] === undefined ? {} : { delete_version_after: flags["delete-version-after"] }),
    ...customMetadata(flags),
  };
}
