/** `sys/init`: reports whether the cluster is initialised, and initialises it. */

import { base64Json, textJson } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { createMountTable } from "@strongroom/core/mounts";
import type { InitializeOptions } from "@strongroom/core/node";
import { recordVersion, type SealStatus } from "@strongroom/core/node";
import { AlreadyInitializedError } from "@strongroom/core/request";
import { createRootToken } from "@strongroom/core/token";
import { invalid, invalidField, type JsonObject, type JsonValue, type LogicalRequest } from "@strongroom/logical";
import { present, type SecretBytes } from "@strongroom/runtime";
import {
  checkLabels,
  encodeCustodians,
  encryptToPgpKey,
  type PgpKey,
  parsePgpKey,
  type SealConfig,
  unproven,
} from "@strongroom/seal";
import { CUSTODIANS_KEY } from "@strongroom/storage";
import { deliverShares, keyMembers, PGP_KEYS_FIELD, pgpKeysOf } from "./pgp-keys.ts";

const MAX_SHARES = 255;
const DEFAULT_SHARES = 5;
const DEFAULT_THRESHOLD = 3;
/** Of the seal that init creates. */
const FIRST_GENERATION = 1;

/** `onCreate` adds rows to the first command. */
export function initPath(
  { dependencies }: Pick<CoreServices, "dependencies">,
  onCreate: InitializeOptions["prepare"],
): SystemPath {
  const { seal, store, entropy, logger, clock } = dependencies;
  return defineSystemPath({
    pattern: "init",
    effect: "key",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {
      secret_shares: {
        type: "json",
        description: "Shares to split the unseal key into, 1 to 255. Rejected with auto-unseal, like secret_threshold.",
      },
      secret_threshold: { type: "json", description: "Shares needed to unseal; at least 2 if there are several." },
      recovery_shares: { type: "json", description: "With auto-unseal: number of recovery keys, 1 to 255." },
      recovery_threshold: {
        type: "json",
        description:
          "With auto-unseal: recovery keys needed to authorise an operation; at least 2 if there are several.",
      },
      stored_shares: {
        type: "json",
        lacking: "no-effect",
        description: "A key service wraps the key itself, not shares.",
      },
      pgp_keys: PGP_KEYS_FIELD,
      recovery_pgp_keys: {
        type: "json",
        size: "large",
        description: "With auto-unseal: a public PGP key for each recovery key, given as for pgp_keys.",
      },
      root_token_pgp_key: {
        type: "string",
        size: "large",
        description: "A public PGP key in base64 for the root token.",
      },
      custodians: { type: "string-slice", description: "A label for the custodian of each share, such as a name." },
      force: {
        type: "bool",
        default: false,
        description: "Create a separate cluster although a node of retry_join says that it is initialised.",
      },
    },
    operations: {
      read: {
        summary: "Show whether the cluster is initialised.",
        handler: async () => ({ kind: "data", data: { initialized: (await seal.status()).initialized } }),
      },
      update: {
        summary: "Initialise the cluster: create its keys, the unseal key shares and the root token.",
        handler: async (context, fields, request) => {
          const status = await seal.status();
          const options = readOptions(request, status);
          if (status.initialized) throw new AlreadyInitializedError();
          // Whatever could fail about the keys fails before the shares exist.
          const custodianKeys = request.body?.get(status.recoverySeal ? "recovery_pgp_keys" : "pgp_keys");
          const pgpKeys = await pgpKeysOf(custodianKeys, options.shares);
          const rootTokenKey = fields.get("root_token_pgp_key") ?? "";
          const rootTokenPgpKey = rootTokenKey === "" ? undefined : await parsePgpKey(rootTokenKey);
          const labels = fields.get("custodians") ?? [];
          checkLabels(labels, options.shares);
          let rootToken: SecretBytes | undefined;
          const { keys } = await seal.initialize({
            ...options,
            force: fields.get("force"),
            deadlineMs: context.request.deadlineMs,
            prepare: (tx, barrier) => {
              // An empty log has no time yet.
              const nowMs = Math.max(store.logTimeMs(), clock.wallMs());
              createMountTable(tx, barrier);
              onCreate(tx, barrier);
              if (labels.length > 0) tx.put(CUSTODIANS_KEY, 0, encodeCustodians(FIRST_GENERATION, unproven(labels)));
              recordVersion(tx, barrier, dependencies, nowMs);
              rootToken = createRootToken(tx, barrier, { entropy, nowMs, given: dependencies.firstRootToken });
            },
          });
          logger.info("the cluster is initialised", { shares: options.shares, threshold: options.threshold });
          const token = present(rootToken, "init prepared its rows");
          const shares = await deliverShares(keys, pgpKeys, keyMembers);
          const members = status.recoverySeal
            ? { keys: [], keys_base64: [], recovery_keys: shares.keys, recovery_keys_base64: shares.keys_base64 }
            : shares;
          return { kind: "data", data: { ...members, root_token: await deliverToken(token, rootTokenPgpKey) } };
        },
      },
    },
    synopsis: "Initialise the cluster.",
    description:
      "Possible only once. Of several concurrent requests one succeeds; the others get status 400. A node refuses it while a node of its retry_join is initialised.",
  });
}

/** Writes the token into JSON as bytes, then wipes it. */
async function deliverToken(token: SecretBytes, pgpKey: PgpKey | undefined): Promise<JsonValue> {
  const bytes = token.expose();
  const json = pgpKey === undefined ? textJson(bytes) : base64Json(await encryptToPgpKey(pgpKey.bytes, bytes));
  token.wipe();
  return json;
}

/** The shares of the unseal key or, with auto-unseal, the recovery keys. */
function readOptions({ body }: LogicalRequest, { type, recoverySeal }: SealStatus): SealConfig {
  const [own, other] = recoverySeal ? (["recovery", "secret"] as const) : (["secret", "recovery"] as const);
  const otherKeys = recoverySeal ? "pgp_keys" : "recovery_pgp_keys";
  const wrong = [`${other}_shares`, `${other}_threshold`, otherKeys].filter((name) => has(body, name));
  if (wrong.length > 0) {
    const flags = recoverySeal ? "-recovery-shares and -recovery-threshold" : "-key-shares and -key-threshold";
    const text = `parameters ${wrong.join(",")} not applicable to seal type ${type}; use ${own}_shares and ${own}_threshold, on the command line ${flags}`;
    throw invalid(text);
  }
  const names = { shares: `${own}_shares`, threshold: `${own}_threshold` };
  const given = body?.get(names.shares) !== undefined || body?.get(names.threshold) !== undefined;
  const shares = given ? integer(body, names.shares) : DEFAULT_SHARES;
  const threshold = given ? integer(body, names.threshold) : DEFAULT_THRESHOLD;
  checkSplit(shares, threshold);
  return { shares, threshold };
}

/** Vault's limits and messages. */
function checkSplit(shares: number, threshold: number): void {
  const wrong = (reason: string): Error => invalid(`invalid seal configuration: ${reason}`);
  if (shares < 1) throw wrong("shares must be at least one");
  if (threshold < 1) throw wrong("threshold must be at least one");
  if (shares > 1 && threshold === 1) throw wrong("threshold must be greater than one for multiple shares");
  if (shares > MAX_SHARES) throw wrong(`shares must be less than ${MAX_SHARES + 1}`);
  if (threshold > MAX_SHARES) throw wrong(`threshold must be less than ${MAX_SHARES + 1}`);
  if (threshold > shares) throw wrong("threshold cannot be larger than shares");
}

/** True if a parameter has a value: Vault's client sends every field, empty ones as 0, null, "" or []. */
function has(body: JsonObject | undefined, name: string): boolean {
  const node = body?.get(name);
  if (node === undefined || node.isNull()) return false;
  if (node.kind === "array") return node.elements().length > 0;
  return node.asString() !== "" && node.asInteger() !== 0;
}

/** Accepts only a JSON number. A missing one counts as 0, as in Vault. */
function integer(body: JsonObject | undefined, name: string): number {
  const node = body?.get(name);
  if (node === undefined || node.isNull()) return 0;
  const value = node.asInteger();
  if (value === undefined) throw invalidField(`${name} must be a whole number`);
  return value;
}
