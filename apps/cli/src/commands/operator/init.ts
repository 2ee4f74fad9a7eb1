import { refuseUnverified } from "../../http/connection.ts";
import { failingLocally, ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { waitFor } from "../../wait.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readPgpKey, readPgpKeys } from "../common/read-share.ts";
import {
  CUSTODIAN_FLAGS,
  custodianFields,
  DEFAULT_SHARES,
  DEFAULT_THRESHOLD,
  SHARE_FLAGS,
  shareNumbers,
} from "../common/share-flags.ts";

const START_TIMEOUT_MS = 120_000;

export const operatorInit: Command = defineApiCommand({
  description: `Initializes a new cluster on the node at -address: creates its keys, splits the unseal key into shares, and prints the shares and the initial root token. They are shown once and stored nowhere. A cluster that unseals itself gets recovery keys instead. Other nodes join with a token from \`operator raft join-token\`.

  strongroom operator init
  strongroom operator init -key-shares=3 -key-threshold=2 -format=json
  strongroom operator init -n 2 -t 2 -pgp-keys=ana.asc,bo.asc -custodians=Ana,Bo
  strongroom operator init -status`,
  flags: {
    ...FORMAT_FLAG,
    ...SHARE_FLAGS,
    ...CUSTODIAN_FLAGS,
    "recovery-pgp-keys": {
      kind: "string",
      value: "FILE,FILE…",
      help: "With auto-unseal: PGP keys to encrypt the recovery keys to, given as for -pgp-keys.",
    },
    "root-token-pgp-key": { kind: "string", value: "FILE", help: "A file with a public PGP key for the root token." },
    "recovery-shares": {
      kind: "integer",
      help: `With auto-unseal: number of recovery keys (default ${DEFAULT_SHARES}).`,
    },
    "recovery-threshold": {
      kind: "integer",
      help: `With auto-unseal: number of recovery keys that authorize an operation (default ${DEFAULT_THRESHOLD}).`,
    },
    force: {
      kind: "switch",
      help: "Create a separate cluster although a node of this node's retry_join says that it is initialized.",
    },
    status: {
      kind: "switch",
      help: "Only show whether the cluster is initialized. Exit codes: 0 if it is, 2 if it is not, 1 for an error.",
    },
  },
  printsOnce: true,
  async run(context, { flags, format, readConnection }) {
    const connection = readConnection();
    refuseUnverified(connection);
    const api = new ServerApi(connection);
    if (flags.status) {
      const initialized = (await failingLocally(api.get("sys/init")))["initialized"] === true;
      context.terminal.out(`The cluster is ${initialized ? "" : "not "}initialized.\n`);
      return initialized ? 0 : 2;
    }
    if (flags.force) await endWaitForCluster(api);
    const seal = await failingLocally(api.get("sys/seal-status"));
    const isAuto = seal["recovery_seal"] === true;
    const { request, shares, threshold } = isAuto ? recoveryNumbers(flags) : unsealNumbers(flags);
    const recoveryKeys = readPgpKeys(flags["recovery-pgp-keys"]);
    const tokenKey = flags["root-token-pgp-key"];
    const fields = custodianFields(flags);
    const { custodians } = fields;
    const answer = await api.put("sys/init", {
      ...request,
      ...fields,
      ...(flags.force && { force: true }),
      recovery_pgp_keys: recoveryKeys,
      ...(tokenKey === undefined ? {} : { root_token_pgp_key: readPgpKey(tokenKey) }),
    });
    const keys = (answer[isAuto ? "recovery_keys_base64" : "keys_base64"] ?? []) as readonly string[];
    const unseal = {
      unseal_keys_b64: (answer["keys_base64"] ?? []) as readonly string[],
      unseal_keys_hex: answer["keys"],
      unseal_shares: isAuto ? 1 : shares,
      unseal_threshold: isAuto ? 1 : threshold,
    };
    const recovery = {
      recovery_keys_b64: keys,
      recovery_keys_hex: answer["recovery_keys"],
      recovery_keys_shares: shares,
      recovery_keys_threshold: threshold,
    };
    const lines = keys.map((key, index) => {
      const custodian = custodians?.[index] ? ` (${custodians[index]})` : "";
      return `${isAuto ? "Recovery" : "Unseal"} Key ${index + 1}${custodian}: ${key}`;
    });
    const body = {
      ...unseal,
      ...(isAuto ? recovery : {}),
      ...(custodians && { custodians }),
      root_token: answer["root_token"],
    };
    const rootToken = String(answer["root_token"]);
    return print(context, format, {
      body,
      table: () => (isAuto ? recoveryText : unsealText)(lines, rootToken, threshold),
    });
  },
});

/** The first node of `retry_join` waits without workers while a peer is initialized. A forced request makes it start them. */
async function endWaitForCluster(api: ServerApi): Promise<void> {
  const sealStatus = () => api.send({ method: "GET", path: "sys/seal-status" });
  if ((await failingLocally(sealStatus())).status !== 503) return;
  // The shares are invalid, so a node that has started its workers meanwhile creates no keys that this command would discard.
  const body = JSON.stringify({ force: true, secret_shares: -1 });
  if ((await api.send({ method: "PUT", path: "sys/init", body })).status !== 202) return;
  await waitFor("the node to start", START_TIMEOUT_MS, async () =>
    (await sealStatus().catch(() => undefined))?.status === 200 ? true : undefined,
  );
}

interface ShareNumbers {
  /** The server rejects numbers for another kind of seal. */
  readonly request: Readonly<Record<string, number | undefined>>;
  readonly shares: number;
  readonly threshold: number;
}

type NumberFlags = Readonly<
  Record<"key-shares" | "n" | "key-threshold" | "t" | "recovery-shares" | "recovery-threshold", number | undefined>
>;

function unsealNumbers(flags: NumberFlags): ShareNumbers {
  const numbers = shareNumbers(flags);
  const others = { recovery_shares: flags["recovery-shares"], recovery_threshold: flags["recovery-threshold"] };
  return { request: { ...numbers, ...others }, shares: numbers.secret_shares, threshold: numbers.secret_threshold };
}

function recoveryNumbers(flags: NumberFlags): ShareNumbers {
  const shares = flags["recovery-shares"] ?? DEFAULT_SHARES;
  const threshold = flags["recovery-threshold"] ?? DEFAULT_THRESHOLD;
  const others = { secret_shares: flags["key-shares"] ?? flags.n, secret_threshold: flags["key-threshold"] ?? flags.t };
  return { request: { recovery_shares: shares, recovery_threshold: threshold, ...others }, shares, threshold };
}

function recoveryText(lines: readonly string[], rootToken: string, threshold: number): string {
  return `${lines.join("\n")}

Initial Root Token: ${rootToken}

The cluster is initialized and unseals itself. Any ${threshold} of its ${lines.length} recovery keys authorize operations such as a new root token or
another seal. Give each key to a different person over a private channel, and do not store keys together.

Next: strongroom login
`;
}

function unsealText(lines: readonly string[], rootToken: string, threshold: number): string {
  return `${lines.join("\n")}

Initial Root Token: ${rootToken}

The cluster is initialized with ${lines.length} key shares; any ${threshold} of them unseal it. Give each share to a different person over a private
channel, and do not store shares together. Without ${threshold} shares the data in the cluster can never be read again.

Next: strongroom operator unseal
`;
}
