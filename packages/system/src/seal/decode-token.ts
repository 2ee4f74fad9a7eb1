/** `sys/decode-token`: combines an encoded root token with its one-time password. */

import { textJson } from "@strongroom/core/common";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

export function decodeTokenPath(): SystemPath {
  return defineSystemPath({
    pattern: "decode-token",
    effect: "none",
    access: "open",
    run: "effect",
    fields: {
      encoded_token: { type: "string", secret: true, description: "The encoded token, in base64." },
      otp: { type: "string", secret: true, description: "The one-time password with which it was generated." },
    },
    operations: {
      update: {
        summary: "Decode a generated root token.",
        handler: (_context, fields) => {
          const encoded = Buffer.from(fields.get("encoded_token") ?? "", "base64");
          const otp = utf8(fields.get("otp") ?? "");
          if (encoded.length === 0 || encoded.length !== otp.length) {
            throw invalid("encoded_token and otp must be given and have the same length");
          }
          const token = Uint8Array.from(encoded, (byte, i) => byte ^ (otp[i] as number));
          if (!token.every(isTokenCharacter)) throw invalid("this is not the one-time password of this token");
          return { kind: "data", data: { token: textJson(token) } };
        },
      },
    },
    synopsis: "Decode a generated root token.",
    description: "Clients can do this themselves: the token is the encoded one XOR the one-time password.",
  });
}

/** Letters, digits, `.`, `-` and `_`. Nothing else needs no escape in JSON for certain. */
function isTokenCharacter(byte: number): boolean {
  return /[\w.-]/.test(String.fromCharCode(byte));
}
