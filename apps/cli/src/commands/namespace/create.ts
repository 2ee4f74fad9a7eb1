import { LocalError } from "../../errors.ts";
import { refuseUnverified } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { readText } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CUSTOM_METADATA_FLAG, customMetadata } from "../common/custom-metadata.ts";
import { readPgpKeys } from "../common/read-share.ts";
import { CUSTODIAN_FLAGS, SHARE_FLAGS, shareNumbers } from "../common/share-flags.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespaceCreate: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Creates a namespace: a tenant with its own mounts, policies, identities and tokens. Its parent must exist. With -key-shares or -seal it gets a seal of its own: the command prints the key shares, and the namespace stays sealed until they are submitted.

  strongroom namespace create team
  strongroom namespace create -custom-metadata=owner=payments team/app
  strongroom namespace create -key-shares=5 -key-threshold=3 bank`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...CUSTOM_METADATA_FLAG,
    ...SHARE_FLAGS,
    "key-shares": { kind: "integer", help: "Number of key shares of the namespace's own seal." },
    "key-threshold": { kind: "integer", help: "Number of shares that are needed to unseal the namespace." },
    "pgp-keys": CUSTODIAN_FLAGS["pgp-keys"],
    seal: { kind: "string", value: "FILE", help: "A file with a seal stanza, in place of the numbers of shares." },
  },
  printsOnce: true,
  async run(context, { flags, format, positional, readConnection }) {
    const path = namespaceEndpoint(positional[0] ?? "");
    const connection = readConnection();
    const seal = sealStanza(flags);
    const pgpKeys = readPgpKeys(flags["pgp-keys"]);
    if (seal === undefined && pgpKeys !== undefined) throw new LocalError("-pgp-keys needs -key-shares or -seal.");
    if (seal !== undefined) {
      refuseUnverified(connection);
      if ((flags.field ?? "key_shares") !== "key_shares")
        throw new LocalError("This -field would hide the key shares, which are shown only once.");
    }
    const json = await new ServerApi(connection).put(path, { ...customMetadata(flags), seal, pgp_keys: pgpKeys });
    const { key_shares: shares, key_threshold: threshold, ...data } = json.data ?? {};
    if (!Array.isArray(shares) || format !== "table" || flags.field !== undefined)
      return printSecret(context, format, json, flags.field);
    context.terminal.out(
      `${shares.map((share, i) => `Unseal Key ${i + 1}: ${String(share)}\n`).join("")}\n` +
        "Give each share to its custodian: they are not shown again. The namespace is sealed until\n" +
        `${String(threshold)} of them are submitted with "strongroom namespace unseal".\n\n`,
    );
    return printSecret(context, format, { ...json, data }, undefined);
  },
});

/** Undefined for a namespace without a seal. Throws `LocalError`. */
function sealStanza(
  flags: Parameters<typeof shareNumbers>[0] & { readonly seal: string | undefined },
): string | undefined {
  if ((flags["key-shares"] ?? flags.n ?? flags["key-threshold"] ?? flags.t) !== undefined) {
    if (flags.seal !== undefined) throw new LocalError("Give either -seal or the numbers of shares.");
    const { secret_shares: shares, secret_threshold: threshold } = shareNumbers(flags);
    return JSON.stringify({ seal: { shamir: { shares, threshold } } });
  }
  if (flags.seal === undefined) return undefined;
  const stanza = readText(flags.seal, "the seal");
  // The server would create a namespace without a seal.
  if (stanza === "") throw new LocalError(`${flags.seal} is empty.`);
  return stanza;
}
