/** Keys for external account binding (RFC 8555 §7.3.4). Each admits one account to one directory. */
import { createSecretKey } from "node:crypto";
import { type JsonNode, NamedRows } from "@strongroom/logical";
import type { SignedCall } from "./authentication.ts";
import { isId } from "./ids.ts";
import { headerText, isSameKey, parseJwk, parseJws, verifyJws } from "./jws.ts";
import { AcmeProblem } from "./problem.ts";

export interface BindingKey {
  /** In base64url. */
  readonly key: string;
  /** Below the mount, such as `roles/web/acme/`. */
  readonly directory: string;
  readonly createdMs: number;
}

export const BINDING_KEYS: NamedRows<BindingKey> = new NamedRows({
  folder: "acme/eab/",
  noun: "binding key",
  format: 1,
  isName: isId,
});

/** Verifies the binding of a new account, deletes its key and returns the key's ID. Throws `AcmeProblem`. */
export async function redeemBinding(
  { context: { storage, recordEnd }, directory, url, key }: SignedCall,
  binding: JsonNode,
): Promise<string> {
  const jws = parseJws(binding);
  if (headerText(jws, "url") !== url || headerText(jws, "nonce") !== "" || !isSameKey(parseJwk(jws.payload), key)) {
    throw new AcmeProblem(
      "malformed",
      "the external account binding must have the url and the key of the request, and no nonce",
    );
  }
  const id = headerText(jws, "kid");
  const stored = BINDING_KEYS.read(storage, id);
  if (stored?.directory !== directory.path)
    throw new AcmeProblem("unauthorized", "the binding's key is unknown, used, or for another directory");
  await verifyJws(jws, createSecretKey(stored.key, "base64url"));
  BINDING_KEYS.delete(storage, id);
  recordEnd?.({ kind: "object", name: `eab/${id}` });
  return id;
}
