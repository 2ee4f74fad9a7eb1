/** A password in a request: bytes from the moment it is read, wiped after hashing. */
import { invalid, invalidField, type JsonNode, type PasswordHasher } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

const MAX_BYTES = 1024;
/** The format of OpenBSD's bcrypt, which Vault uses as well. */
const BCRYPT = /^\$2[aby]\$(?:0[4-9]|1[0-6])\$[./A-Za-z0-9]{53}$/;

export const PASSWORD_FIELD = { type: "json", secret: true, description: "The password." } as const;
export const PASSWORD_HASH_FIELD = {
  type: "string",
  secret: true,
  shownBy: false,
  description: "The bcrypt hash of the password, from another system, in place of the password.",
} as const;

/** Returns a password as bytes, which the caller wipes. Throws `LogicalError` for a missing or invalid one. */
export function passwordOf(node: JsonNode | undefined): Uint8Array {
  // YAML and JSON tools send a password of digits as a number; its text as sent is the password.
  const text = node?.asString() ?? node?.asNumberText();
  if (node !== undefined && text === undefined) throw invalidField("password must be a JSON string");
  if (text === undefined || text === "") throw invalid("missing password");
  const bytes = utf8(text);
  if (bytes.length > MAX_BYTES) {
    bytes.fill(0);
    throw invalidField(`password cannot have more than ${MAX_BYTES} bytes`);
  }
  return bytes;
}

/** The hash to store, from whichever of the two is given; `undefined` for neither. Throws `LogicalError`. */
export async function givenHash(
  kdf: PasswordHasher,
  password: JsonNode | undefined,
  hash: string | undefined,
): Promise<string | undefined> {
  if (hash !== undefined && password !== undefined) throw invalid("password and password_hash exclude each other");
  if (hash !== undefined) {
    if (!BCRYPT.test(hash)) throw invalidField("password_hash must be a bcrypt hash of cost 4 to 16");
    return hash;
  }
  if (password === undefined) return undefined;
  const bytes = passwordOf(password);
  try {
    return await kdf.hash(bytes);
  } finally {
    bytes.fill(0);
  }
}
