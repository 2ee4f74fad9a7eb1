/** Refuses a request whose client expects a result to be bound to something that it would not be bound to. */
import { type OpenSetting, refused } from "@strongroom/logical";
import type { KeySettings } from "./key-settings.ts";

/** Throws `LogicalError` unless the key allows such requests. `problem` says what is unused, and how to mend that. */
export function refuseUnusedContext(
  { name, settings }: { readonly name: string; readonly settings: KeySettings },
  problem: string,
): void {
  if (settings.allowUnusedContext) return;
  throw refused(`${problem}, or write allow_unused_context=true to keys/${name}/config`);
}

export const UNUSED_CONTEXT: OpenSetting = {
  name: "unused_context",
  risk: "A transit key ignores a context that it cannot bind, so one tenant's ciphertext opens with another's context.",
  advice:
    "Requests with such a context are then refused, except for decryption. Their clients need a key with derived=true, or must " +
    "omit the context.",
  safer: {
    here: "A context or associated data that would bind nothing is refused.",
    field: "allow_unused_context=true",
  },
  when: [{ allow_unused_context: true }],
  mends: [{ set: { allow_unused_context: false } }],
  mendedAt: "config",
  vault: { when: [{}], lacksField: true },
};
