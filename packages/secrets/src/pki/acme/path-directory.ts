/** `directory` and `new-nonce`: the two endpoints that need no signature. */
import { byAccount } from "./authentication.ts";
import type { AcmeCall, AcmeReply, Endpoint } from "./endpoint.ts";

export const directoryEndpoints: readonly Endpoint[] = [
  { pattern: "directory", summary: "Show the URLs of the directory.", get: show, post: byAccount(show) },
  { pattern: "new-nonce", summary: "Get a nonce.", get: () => ({ status: 204 }), post: byAccount(() => ({})) },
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
