/** Refuses a context to which a signature or an HMAC would not be bound. */
import type { Items } from "../batch.ts";
import type { NamedKey } from "../encryption/encryption.ts";
import { refuseUnusedContext } from "../keys/unused-context.ts";

const UNUSED = {
  signature:
    "this key has no derivation, so the signature is valid with any context: put the context into the input, or use a key with derived=true",
  hmac: "no key derives its HMACs, so the HMAC is valid with any context: put the context into the input",
} as const;

/** Throws `LogicalError` for the whole request, because a batch reports the failure of an item with status 200. */
export function checkContexts(key: NamedKey, { items, unbound }: Items, subject: keyof typeof UNUSED): void {
  const usesContext = subject === "signature" && key.settings.derived;
  if (usesContext) {
    if (unbound) refuseUnusedContext(key, "context binds nothing beside batch_input: set it in each item");
  } else if (unbound || items.some(({ context }) => context)) refuseUnusedContext(key, UNUSED[subject]);
}
