/** `config`: the default settings of the mount's secrets. */
import { definePath, formatDuration, type PathDefinition } from "@strongroom/logical";
import { DEFAULT_CONFIG, decodeConfig } from "./config.ts";
import { CONFIG, KvRows } from "./kv-rows.ts";
import { checkMaxVersions, keepsLess } from "./retention.ts";

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  effect: {
    changes({ storage, mount }, fields) {
      const old = storage.decoded(CONFIG, decodeConfig) ?? DEFAULT_CONFIG;
      const changed = {
        ...old,
        maxVersions: fields.get("max_versions") ?? old.maxVersions,
        greaterMaxVersionsWins: fields.get("greater_max_versions_wins") ?? old.greaterMaxVersionsWins ?? false,
        deleteVersionAfterSeconds: fields.get("delete_version_after") ?? old.deleteVersionAfterSeconds,
      };
      return keepsLess(old, changed) ? [{ name: mount.path }] : [];
    },
  },
  fields: {
    max_versions: {
      type: "int",
      description:
        "How many versions a secret keeps (default 10). A secret's own max_versions wins, unless greater_max_versions_wins is set.",
    },
    greater_max_versions_wins: {
      type: "bool",
      description:
        "If true, a secret's own max_versions counts only if it is greater than the mount's, as in Vault. An import from Vault sets it.",
    },
    cas_required: {
      type: "bool",
      description: "If true, every write must carry the cas option.",
    },
    max_age: {
      type: "duration",
      description:
        "The age at which sys/expiring lists a secret that has no rotation or due date. Zero clears the setting.",
    },
    delete_version_after: {
      type: "signed-duration",
      description:
        "How long a version lives before it is deleted. A negative duration turns this off for the whole mount, whatever " +
        "a key says; zero clears the setting.",
    },
  },
  operations: {
    read: {
      summary: "Read the settings of the mount.",
      handler(context) {
        const config = KvRows.of(context).config();
        return {
          kind: "data",
          data: {
            cas_required: config.casRequired,
            delete_version_after: formatDuration(config.deleteVersionAfterSeconds),
            ...(config.greaterMaxVersionsWins && { greater_max_versions_wins: true }),
            ...(config.maxAgeSeconds > 0 && { max_age: formatDuration(config.maxAgeSeconds) }),
            max_versions: config.maxVersions,
          },
        };
      },
    },
    update: {
      summary: "Change the settings that are given; the others stay.",
      handler(context, _request, fields) {
        const maxVersions = fields.get("max_versions");
        const casRequired = fields.get("cas_required");
        const seconds = fields.get("delete_version_after");
        const maxAge = fields.get("max_age");
        const greaterWins = fields.get("greater_max_versions_wins");
        if ([maxVersions, casRequired, seconds, maxAge, greaterWins].every((each) => each === undefined))
          return { kind: "empty" };
        const rows = KvRows.of(context);
        const old = rows.config();
        rows.putConfig({
          maxAgeSeconds: maxAge ?? old.maxAgeSeconds,
          maxVersions: maxVersions === undefined ? old.maxVersions : checkMaxVersions(maxVersions),
          greaterMaxVersionsWins: greaterWins ?? old.greaterMaxVersionsWins ?? false,
          casRequired: casRequired ?? old.casRequired,
          deleteVersionAfterSeconds: seconds === undefined ? old.deleteVersionAfterSeconds : Math.max(seconds, -1),
        });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "The defaults for all secrets of the mount.",
  description: "What is not given keeps its value.",
});
