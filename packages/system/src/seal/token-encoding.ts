/** How a new root token travels to the client that started its generation. */

import { randomBase62 } from "@strongroom/core/common";
import { SERVICE_TOKEN_CHARACTERS } from "@strongroom/core/token";
import { type FieldSchema, invalid } from "@strongroom/logical";
import { type Entropy, fromUtf8, utf8 } from "@strongroom/runtime";
import { parsePgpKey, type TokenEncoding } from "@strongroom/seal";

type TextField = FieldSchema & { readonly type: "string" };

/** The fields that `tokenEncodingOf` reads. */
export const TOKEN_ENCODING_FIELDS: { readonly otp: TextField; readonly pgp_key: TextField } = {
  otp: {
    type: "string",
    secret: true,
    description: `A one-time password of ${SERVICE_TOKEN_CHARACTERS} characters. Without it and pgp_key the server generates one.`,
  },
  pgp_key: { type: "string", size: "large", description: "A public PGP key in base64, in place of otp." },
};

/** `otp` is the one-time password that was generated here; empty if the client has given its own. */
export async function tokenEncodingOf(
  otp: string | undefined,
  pgpKey: string | undefined,
  entropy: Entropy,
): Promise<{ readonly encoding: TokenEncoding; readonly otp: string }> {
  // Vault's client sends both, one of them empty.
  const given = otp === "" ? undefined : otp;
  if (pgpKey !== undefined && pgpKey !== "") {
    if (given !== undefined) throw invalid("give otp or pgp_key, not both");
    return { encoding: { type: "pgp", key: await parsePgpKey(pgpKey) }, otp: "" };
  }
  const password = given === undefined ? randomBase62(entropy, SERVICE_TOKEN_CHARACTERS) : utf8(given);
  if (password.length !== SERVICE_TOKEN_CHARACTERS) {
    throw invalid(`otp must have ${SERVICE_TOKEN_CHARACTERS} characters`);
  }
  return { encoding: { type: "otp", otp: password }, otp: given === undefined ? fromUtf8(password) : "" };
}
