/** Describes a write on versions of a secret to its approvers. */
import type { Fields, PathDefinition } from "@strongroom/logical";
import { isDeleted } from "./find-version.ts";
import { KvRows } from "./kv-rows.ts";
import { type PATH_FIELD, secretKey } from "./secret-key.ts";
import type { VERSIONS_FIELD } from "./version-fields.ts";

type Schemas = { readonly path: typeof PATH_FIELD; readonly versions: typeof VERSIONS_FIELD };

const MAX_NAMED = 10;

/** The write adds or removes the secret if it names the current version. */
export function describedVersions(
  verb: "Delete" | "Destroy" | "Undelete",
): NonNullable<PathDefinition<Schemas>["comparison"]> {
  const numbersOf = (given: Fields<Schemas>): number[] => [...new Set(given.get("versions"))];
  return {
    action: (given) => ({ verb: `${verb} ${versionsText(numbersOf(given))} of`, name: given.get("path") ?? "" }),
    secrets(context, given) {
      const key = secretKey(given);
      const metadata = KvRows.of(context).metadata(key);
      if (metadata === undefined) return [];
      const path = `${context.mount.path}data/${key}`;
      const current = metadata.versions.get(metadata.currentVersion);
      const isNamed = current?.destroyed === false && numbersOf(given).includes(metadata.currentVersion);
      if (!isNamed || isDeleted(current, context.nowMs) !== (verb === "Undelete")) return [{ path, kind: "changed" }];
      return [{ path, kind: verb === "Undelete" ? "added" : "removed" }];
    },
  };
}

function versionsText(numbers: readonly number[]): string {
  if (numbers.length > MAX_NAMED) return `${numbers.length} versions`;
  return `${numbers.length === 1 ? "version" : "versions"} ${numbers.join(", ")}`.trimEnd();
}
