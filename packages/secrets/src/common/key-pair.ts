/** New key pairs. They are generated on another thread, because RSA keys take long. */
import { generateKeyPair, type KeyObject } from "node:crypto";
import { promisify } from "node:util";

const generate = promisify(generateKeyPair);

/** `type` is rsa, ec or ed25519. */
export function newKeyPair(type: string, bits: number): Promise<Record<"publicKey" | "privateKey", KeyObject>> {
  if (type === "rsa") return generate("rsa", { modulusLength: bits });
  return type === "ec" ? generate("ec", { namedCurve: `P-${bits}` }) : generate("ed25519");
}
