/** `public_key`: an issuer's public key as text, without a token, for `TrustedUserCAKeys` of sshd. */
import { definePath, type PathDefinition } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { requireIssuer } from "./issuer-rows.ts";
import { trustedLine } from "./public-key.ts";

export const publicKeyPaths: readonly PathDefinition[] = ["public_key", "issuer/:issuer_ref/public_key"].map(
  (pattern) =>
    definePath({
      pattern,
      access: "login",
      fields: { issuer_ref: { type: "string", description: "The issuer's id or name (default: the default issuer)." } },
      operations: {
        read: {
          summary: "Download an issuer's public key.",
          handler({ storage }, _request, fields) {
            const issuer = requireIssuer(storage, fields.get("issuer_ref"));
            return { kind: "raw", contentType: "text/plain", body: utf8(trustedLine(issuer.public_key)) };
          },
        },
      },
      synopsis: "Downloads an issuer's public key.",
      description: "Plain text, without an envelope. No token is needed.",
    }),
);
