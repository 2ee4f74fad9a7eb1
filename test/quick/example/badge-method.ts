/** An auth method that exists only in the tests: a holder logs in with a number and a PIN. `CONTRIBUTING.md` teaches with it. */
import { timingSafeEqual } from "node:crypto";
import {
  type BackendFactory,
  defineBackend,
  definePath,
  invalid,
  type LoginRole,
  NamedRows,
  type TokenGrant,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

interface Badge {
  readonly pin: string;
  readonly opens: readonly string[];
}

const BADGES = new NamedRows<Badge>({ version: 1, folder: "badge/", noun: "badge" });
const NUMBER = { type: "string", description: "The number on the badge.", default: "" } as const;
const PIN = { type: "string", secret: true, description: "The PIN of the badge." } as const;
const numberOf = (fields: { get(name: "number"): string }): string => fields.get("number");

const pathBadge = definePath({
  pattern: "badge/:number",
  object: { noun: "badge", list: "badge", grantsLogins: true },
  fields: {
    number: NUMBER,
    pin: PIN,
    opens: { type: "comma-string-slice", namesPolicies: true, description: "Policies of the tokens." },
  },
  operations: {
    read: BADGES.readOperation("Read a badge.", numberOf, ({ opens }) => ({ opens })),
    delete: BADGES.deleteOperation("Delete a badge.", numberOf),
    update: {
      summary: "Create or change a badge.",
      handler: ({ storage }, _request, fields) => {
        const before = BADGES.read(storage, numberOf(fields));
        const pin = fields.get("pin") ?? before?.pin;
        if (pin === undefined) throw invalid("a new badge needs a pin");
        BADGES.write(storage, numberOf(fields), { pin, opens: fields.get("opens") ?? before?.opens ?? [] });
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
      handler: ({ storage }, _request, fields) => {
        const badge = BADGES.read(storage, numberOf(fields));
        const [given, stored] = [utf8(fields.get("pin") ?? ""), utf8(badge?.pin ?? "")];
        const isRight = given.length === stored.length && timingSafeEqual(given, stored);
        if (badge === undefined || !isRight) throw invalid("invalid number or pin");
        return { kind: "auth", grant: grantOf(numberOf(fields), badge) };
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
  loginRoles: async (storage) => (await BADGES.all(storage)).map(([number, badge]) => roleOf(number, badge)),
  loginRole(storage, path) {
    const number = path.slice(BADGES.folder.length);
    const badge = BADGES.read(storage, number);
    return badge && roleOf(number, badge);
  },
  rolesOfLogin: async (_storage, { metadata }) => [BADGES.path(metadata.get("number") ?? "")],
});

export const badgeFactory: BackendFactory = { type: "badge", category: "auth", create: () => backend };

function roleOf(number: string, { opens }: Badge): LoginRole {
  const alias = { name: number, metadata: new Map() };
  return { path: BADGES.path(number), policies: opens, noDefaultPolicy: false, alias };
}

function grantOf(number: string, { opens }: Badge): TokenGrant {
  return {
    rolePath: BADGES.path(number),
    displayName: number,
    aliasName: number,
    policies: opens,
    metadata: new Map([["number", number]]),
    ttlSeconds: 0,
    maxTtlSeconds: 0,
    explicitMaxTtlSeconds: 0,
    periodSeconds: 0,
    numUses: 0,
    boundCidrs: [],
    tokenType: "default",
    noDefaultPolicy: false,
    renewable: true,
    internal: {},
  };
}
