/** Refuses a request whose client expects a result to be bound to something that it would not be bound to. */
import { refused } from "@strongroom/logical";
import type { KeySettings } from "./key-settings.ts";

/** Throws `LogicalError` unless the key allows such requests. `problem` says what is unused, and how to mend that. */
export function refuseUnusedContext(
  { name, settings }: { readonly name: string; readonly settings: KeySettings },
  problem: string,
): void {
  if (settings.allowUnusedContext) return;
  throw refused(`${problem}, or write allow_unused_context=true to keys/${name}/config`);
}
