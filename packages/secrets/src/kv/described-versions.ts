/** Describes a write on versions of a secret to its approvers. */
import { membersOf } from "@strongroom/json";
import { type Fields, formatTimestamp, type PathDefinition, type RequestContext } from "@strongroom/logical";
import { isDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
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
      const notes = numbersOf(given)
        .slice(0, MAX_NAMED)
        .map((number) => versionText(context, { key, metadata, number }));
      if (!isNamed || isDeleted(current, context.nowMs) !== (verb === "Undelete"))
        return [{ path, kind: "changed", notes }];
      return [{ path, kind: verb === "Undelete" ? "added" : "removed", notes }];
    },
  };
}

/** Such as "Version 1 is the current one, and is deleted. It was written at TIME, and has the keys user, password." */
function versionText(
  context: Pick<RequestContext, "storage" | "mount" | "nowMs">,
  { key, metadata, number }: { readonly key: string; readonly metadata: KeyMetadata; readonly number: number },
): string {
  const version = metadata.versions.get(number);
  if (version === undefined || version.destroyed) return `Version ${number} is destroyed or does not exist.`;
  const { currentVersion } = metadata;
  const place = number === currentVersion ? "the current one" : `older than the current version ${currentVersion}`;
  const state = isDeleted(version, context.nowMs) ? ", and is deleted" : "";
  const keys = [...membersOf(KvRows.of(context).document(key, number)).keys()];
  const named = [...keys.slice(0, MAX_NAMED), ...(keys.length > MAX_NAMED ? [`${keys.length - MAX_NAMED} more`] : [])];
  const contents = keys.length === 0 ? "no keys" : `the ${keys.length === 1 ? "key" : "keys"} ${named.join(", ")}`;
  return `Version ${number} is ${place}${state}. It was written at ${formatTimestamp(version.createdMs)}, and has ${contents}.`;
}

function versionsText(numbers: readonly number[]): string {
  if (numbers.length > MAX_NAMED) return `${numbers.length} versions`;
  return `${numbers.length === 1 ? "version" : "versions"} ${numbers.join(", ")}`.trimEnd();
}
