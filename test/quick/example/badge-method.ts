/** An auth method that exists only in the tests: a holder logs in with a number and a PIN. `CONTRIBUTING.md` teaches with it. */
// A method in `packages/auth` imports these from `../common`.
import {
  changedSettings,
  DEFAULT_TOKEN_SETTINGS,
  givenHash,
  grantOf,
  Lockout,
  lockedNames,
  loginSettings,
  PASSWORD_FIELD,
  passwordOf,
  roleHooks,
  settingsBody,
  TOKEN_FIELDS,
  type TokenSettings,
  unlock,
  withSamePolicies,
} from "@strongroom/auth/testing";
import {
  type BackendFactory,
  defineBackend,
  definePath,
  invalid,
  NamedRows,
  NEEDS_PREPARE,
  refused,
  type TokenGrant,
} from "@strongroom/logical";

interface Badge {
  readonly pinHash: string;
  readonly token: TokenSettings;
}

const BADGES = new NamedRows<Badge>({ version: 1, folder: "badge/", noun: "badge" });
const NUMBER = { type: "string", description: "The number on the badge.", default: "" } as const;
const PIN = { ...PASSWORD_FIELD, description: "The PIN of the badge." } as const;
const numberOf = (fields: { get(name: "number"): string }): string => fields.get("number");

const pathBadge = definePath({
  pattern: "badge/:number",
  object: { noun: "badge", list: "badge", grantsLogins: true },
  fields: { number: NUMBER, pin: PIN, ...TOKEN_FIELDS },
  operations: {
    read: BADGES.readOperation("Read a badge.", numberOf, ({ token }) => settingsBody(token)),
    delete: BADGES.deleteOperation("Delete a badge.", numberOf),
    update: {
      summary: "Create or change a badge.",
      prepare: ({ kdf }, _request, fields) => givenHash(kdf, fields.get("pin"), undefined),
      handler: ({ storage, prepared }, _request, fields) => {
        const before = BADGES.read(storage, numberOf(fields));
        const pinHash = (prepared as string | undefined) ?? before?.pinHash;
        if (pinHash === undefined) throw invalid("a new badge needs a pin");
        const token = changedSettings(before?.token ?? DEFAULT_TOKEN_SETTINGS, fields);
        BADGES.write(storage, numberOf(fields), { pinHash, token });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "A badge, and the policies that it opens.",
  description: "",
});

const pathLogin = definePath({
  pattern: "login",
  access: "login",
  fields: { number: NUMBER, pin: PIN },
  operations: {
    update: {
      summary: "Log in.",
      // The slow hash runs outside of the transaction, and takes as long for an unknown number.
      async prepare({ storage, kdf }, _request, fields) {
        const hash = BADGES.read(storage, numberOf(fields))?.pinHash;
        const pin = passwordOf(fields.get("pin"));
        return { hash, isRight: await kdf.verify(pin, hash ?? "").finally(() => pin.fill(0)) };
      },
      handler(context, { remoteAddress }, fields) {
        const { hash, isRight } = context.prepared as { hash: string | undefined; isRight: boolean };
        const number = numberOf(fields);
        const badge = BADGES.read(context.storage, number);
        if (badge?.pinHash !== hash) return NEEDS_PREPARE;
        const lockout = new Lockout(context, number, badge !== undefined);
        lockout.check();
        if (badge === undefined || !isRight) {
          lockout.failed(context.storage);
          // A thrown error would discard the count.
          return { kind: "refusal", error: invalid("invalid number or pin") };
        }
        lockout.succeeded(context.storage);
        return { kind: "auth", grant: grantFor(number, loginSettings(badge.token, [], remoteAddress)) };
      },
    },
  },
  synopsis: "Log in with a badge.",
  description: "",
});

const backend = defineBackend({
  type: "badge",
  title: "Badges",
  help: "Holders of a badge log in with its number and PIN.",
  paths: [BADGES.listPath("badge"), pathBadge, pathLogin],
  ...roleHooks(
    BADGES,
    BADGES.folder,
    ({ metadata }) => metadata.get("number"),
    (_badge, name) => ({ alias: { name, metadata: new Map() } }),
  ),
  renewLogin({ storage }, login) {
    const number = login.metadata.get("number") ?? "";
    const badge = BADGES.read(storage, number);
    if (badge === undefined) throw refused("the badge is deleted: log in again");
    return withSamePolicies(login, grantFor(number, badge.token));
  },
  importedLogin: (_storage, { metadata }) => ({ rolePath: BADGES.path(metadata.get("number") ?? ""), internal: {} }),
  lockedNames,
  unlock: ({ storage }, number) => unlock(storage, number),
});

export const badgeFactory: BackendFactory = { type: "badge", category: "auth", create: () => backend };

function grantFor(number: string, settings: TokenSettings): TokenGrant {
  const names = { rolePath: BADGES.path(number), displayName: number, aliasName: number };
  return grantOf(settings, { ...names, metadata: new Map([["number", number]]), internal: {} });
}
