/**
 * Whether names in tokens match aliases in any case. The setting has a row of its own, because `config` is replaced as a
 * whole by clients that do not know it, such as Terraform.
 */
import { type AliasCase, type LogicalStorage, type RowReader, SingleRow } from "@strongroom/logical";

const ROW = new SingleRow<{ readonly aliasCase: AliasCase }>({ path: "alias-case", version: 1, cached: true });

export const ALIAS_CASE_FIELD = {
  type: "bool",
  description: "Match users and groups to their aliases in any case (default: false). Kept if omitted.",
} as const;

export function aliasCaseOf(storage: RowReader): AliasCase {
  return ROW.read(storage)?.aliasCase ?? "significant";
}

/** Stores whether aliases ignore case. Undefined keeps the setting. */
export function saveAliasCase(storage: LogicalStorage, ignoresCase: boolean | undefined): void {
  if (ignoresCase === true) ROW.write(storage, { aliasCase: "ignored" });
  if (ignoresCase === false) storage.delete(ROW.path);
}
