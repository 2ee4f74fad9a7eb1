/** The paths that return keys of a service account, which end with their leases. */
import { boundedWork, newMark, whenAccepted } from "@strongroom/cloud/engines";
import { serviceAccountOf } from "@strongroom/cloud/providers";
import {
  definePath,
  type HeldLease,
  type ImportedLeaseHooks,
  invalidField,
  type LeaseGrant,
  type NamedRows,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type RevokeContext,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { requireSettled } from "../common/cloud-objects.ts";
import { nameOf } from "../common/name-field.ts";
import { type AccountRow, existingAccount, NAME_FIELD, ROLESETS, STATIC_ACCOUNTS } from "./account-rows.ts";
import { type Connect, configOf, RETIRED, refuseOwnAccount } from "./config-row.ts";
import { requireSecretType } from "./path-tokens.ts";

const FORMAT = { key_algorithm: "KEY_ALG_RSA_2048", key_type: "TYPE_GOOGLE_CREDENTIALS_FILE" } as const;

const FIELDS = {
  ...NAME_FIELD,
  key_algorithm: { type: "string", description: `The only algorithm is ${FORMAT.key_algorithm}.` },
  key_type: { type: "string", description: `The only type is ${FORMAT.key_type}.` },
  ttl: { type: "duration", description: "The lifetime of the lease (default: ttl of config)." },
} as const;

/** What a lease stores. */
type LeasedKey = {
  readonly name: string;
  readonly isRoleset: boolean;
  readonly email: string;
  readonly project: string;
  readonly mark: string;
  /** Google's ID of the key. It is absent until Google has answered. A stored lease may also lack it. */
  readonly keyId?: string;
  readonly ttl: number;
};

export function keyPaths(connect: Connect): readonly PathDefinition[] {
  return [
    keyPath("roleset/:name/key", ROLESETS, connect, "Get a roleset's key"),
    keyPath("key/:name", ROLESETS, connect),
    keyPath("static-account/:name/key", STATIC_ACCOUNTS, connect, "Get a static account's key"),
  ];
}

export const MOVED_KEYS: ImportedLeaseHooks = {
  add(_context, { data }): LeasedKey {
    const [, project, email, keyId] =
      /^projects\/([^/]+)\/serviceAccounts\/([^/]+)\/keys\/([^/]+)$/.exec(data.required("key_name")) ?? [];
    if (!project || !email || !keyId) throw refused("its key_name names no key of a service account");
    const roleset = data.text("role_set");
    const name = roleset || data.required("static_account");
    return { name, isRoleset: roleset !== "", email, project, mark: "", keyId, ttl: 0 };
  },
};

export function renewKey({ storage }: RequestContext, lease: HeldLease): LeaseGrant {
  const key = lease.internal as LeasedKey;
  if (!isServed(storage, key)) throw refused(`${key.name} was deleted or has another account now: request a new key`);
  return grantFor(storage, key);
}

export async function revokeKey(context: RevokeContext, lease: HeldLease, connect: Connect): Promise<void> {
  const [key, work] = [lease.internal as LeasedKey, boundedWork(context)];
  let isDeleted = false;
  await RETIRED.revoke(context.storage, lease, async (config) => {
    const { accounts } = connect(config, work);
    isDeleted = await accounts.deleteKey(key, key.keyId ?? key.mark).orRepeated();
    return isDeleted;
  });
  // The keys of a roleset's former account are deleted with it.
  const endsWithAccount = key.isRoleset && !isServed(context.storage, key);
  if (isDeleted || endsWithAccount) return;
  requireSettled(context, lease, key.keyId === undefined ? `key ${key.mark} of ${key.email}` : undefined);
}

function keyPath(pattern: string, rows: NamedRows<AccountRow>, connect: Connect, title?: string): PathDefinition {
  const operation: OperationDefinition<typeof FIELDS> = {
    summary: "Create a key of the service account.",
    longestMs: OUTSIDE_LIMIT_MS,
    handler: (context, _request, fields) => {
      const { storage, entropy } = context;
      for (const field of ["key_algorithm", "key_type"] as const) {
        const given = fields.get(field) ?? FORMAT[field];
        if (given !== FORMAT[field] && !given.endsWith("_UNSPECIFIED"))
          throw invalidField(`${field} must be ${FORMAT[field]}`);
      }
      const name = nameOf(fields);
      const [row, config, mark] = [rows.require(storage, name), configOf(storage), newMark(entropy)];
      requireSecretType(row, "service_account_key");
      const { email, project } = row.account;
      refuseOwnAccount(storage, email);
      const key = { name, isRoleset: rows === ROLESETS, email, project, mark, ttl: fields.get("ttl") ?? 0 };
      const leased = { ...key, ...RETIRED.markOf(config) };
      return {
        kind: "effect",
        lease: grantFor(storage, leased),
        run: async (effect) => {
          const { accounts } = connect(config, boundedWork(effect));
          // A key file has the unique ID of its account, which an old server has not stored.
          const account = row.account.uniqueId === "" ? await existingAccount(accounts, email) : row.account;
          const file = await accounts.createKey(account, { mark }).orRevoked();
          effect.amendLease({ ...leased, keyId: serviceAccountOf(file).private_key_id });
          const data = { private_key_data: Buffer.from(file).toString("base64"), ...FORMAT };
          return whenAccepted(effect, data, (work) => connect(config, work).accounts.awaitKey(file));
        },
      };
    },
  };
  return definePath({
    pattern,
    leased: true,
    task: title === undefined ? undefined : { title, names: pattern.slice(0, pattern.indexOf("/")) },
    effect: { class: "credential", ...(pattern === "key/:name" && { sameAs: "roleset/:name/key" }) },
    returnsSecrets: ["private_key_data"],
    fields: FIELDS,
    emptyIsAbsent: true,
    operations: { read: { ...operation, writes: true }, update: operation },
    synopsis: "Creates keys of a service account.",
    description: "The key is deleted when its lease ends. Google allows ten keys for an account.",
  });
}

function isServed(storage: RowReader, { name, isRoleset, email }: LeasedKey): boolean {
  return (isRoleset ? ROLESETS : STATIC_ACCOUNTS).read(storage, name)?.account.email === email;
}

function grantFor(storage: RowReader, key: LeasedKey): LeaseGrant {
  const { ttl, max_ttl } = configOf(storage);
  return { ttlSeconds: key.ttl || ttl, maxTtlSeconds: max_ttl, renewable: true, internal: key };
}
