/** `directory` and `new-nonce`: the two endpoints that need no signature. */
import type { PathDefinition } from "@strongroom/logical";
import { byAccount } from "./authentication.ts";
import { type AcmeCall, type AcmeReply, defineEndpoint } from "./endpoint.ts";

export const directoryPaths: readonly PathDefinition[] = [
  ...defineEndpoint({
    pattern: "directory",
    summary: "Show the URLs of the directory.",
    get: show,
    post: byAccount(show),
  }),
  ...defineEndpoint({
    pattern: "new-nonce",
    summary: "Get a nonce.",
    get: () => ({ status: 204 }),
    post: byAccount(() => ({})),
  }),
];

function show({ directory: { url, config } }: AcmeCall): AcmeReply {
  return {
    body: {
      keyChange: `${url}key-change`,
      meta: { externalAccountRequired: config.settings.eab_policy !== "not-required" },
      newAccount: `${url}new-account`,
      newNonce: `${url}new-nonce`,
      newOrder: `${url}new-order`,
      revokeCert: `${url}revoke-cert`,
    },
  };
}
