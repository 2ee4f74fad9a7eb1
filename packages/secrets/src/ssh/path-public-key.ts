/** `public_key`: the CA's public key as text, without a token, for `TrustedUserCAKeys` of sshd. */
import { definePath, type PathDefinition } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { requireCa } from "./ca-row.ts";
import { publicKeyOf, publicKeyText } from "./public-key.ts";

export const pathPublicKey: PathDefinition = definePath({
  pattern: "public_key",
  access: "login",
  fields: {},
  operations: {
    read: {
      summary: "Download the CA's public key.",
      handler({ storage }) {
        const bytes = utf8(publicKeyText(publicKeyOf(requireCa(storage))));
        return { kind: "raw", contentType: "text/plain", body: bytes };
      },
    },
  },
  synopsis: "Downloads the CA's public key.",
  description: "Plain text, without an envelope. No token is needed.",
});
