/** The import's decisions about access, on inventories in memory. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type Api, RemoteError } from "@strongroom/client/commands";
import { present } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { PacedApi } from "../paced-api.ts";
import type { OldToken } from "../rows/old-tokens.ts";
import type { RowContext } from "../rows/row-importer.ts";
import { TokenCheck } from "../rows/token-check.ts";
import { AccessCheck } from "./access-check.ts";
import { compareAccess } from "./compare-access.ts";
import type { Copies } from "./copier.ts";
import type { Result } from "./copy-result.ts";
import { Ids } from "./ids.ts";
import type { Inventory } from "./inventory.ts";
import type { Body, Item, Kind } from "./kind.ts";
import { kindsIn } from "./mount-kinds.ts";
import { differences } from "./settings.ts";
import {
  AUTH_MOUNTS,
  ENFORCEMENTS,
  ENTITIES,
  ENTITY_ALIASES,
  GROUPS,
  POLICY,
  SHARES,
  TOKEN_KINDS,
} from "./system-kinds.ts";

const USERS: Kind = { what: "users", path: "users/", stage: "login", policyFields: ["token_policies"] };
const REVOCATIONS: Kind = { what: "revocation lists", path: "crls/", restricts: true };

function item(kind: Kind, mount: string, name: string, body: Body): Item {
  return { kind, namespace: "", mount, name, path: mount + kind.path + name, body, id: `${name}-id`, selected: true };
}
const rule = (path: string, capability: string): string => `path "${path}" { capabilities = ["${capability}"] }`;
const policy = (name: string, text: string): Item => item(POLICY, "sys/", name, { policy: text });
const user = (...policies: string[]): Item => item(USERS, "auth/userpass/", "app", { token_policies: policies });
const entity = (body: Body = {}): Item => item(ENTITIES, "identity/", "app", { name: "app", ...body });

const GATED = `path "a" { capabilities = ["read"]
  control_group { factor "f" { identity { group_names = ["security"], approvals = 1 } } } }`;
const filtered = (folder: string): string =>
  `path "a/*" { capabilities = ["list"], list_scan_response_keys_filter_path = "${folder}/{{ .key }}" }`;
const READ_ALL = policy("wide", rule("secret/*", "read"));
const DENY = policy("deny", rule("secret/pay/*", "deny"));
const MOUNT = item(AUTH_MOUNTS, "sys/", "userpass", { type: "userpass" });
const ALIAS = item(ENTITY_ALIASES, "identity/", "alias", {
  name: "app",
  canonical_id: "app-id",
  mount_accessor: MOUNT.id,
});

/** Both ends have `same`. An object has arrived if the destination has it with the same settings. */
function endsWith(same: readonly Item[], only: { there?: readonly Item[]; here?: readonly Item[]; unread?: string }) {
  const inventory = (items: readonly Item[] = [], unread?: string): Inventory => ({
    items: new Map([...same, ...items].map((one) => [one.path, one])),
    unread: new Map(unread === undefined ? [] : [[unread, "denied"]]),
    unknown: new Map(),
    kvMounts: [],
    covered: new Set(),
    restrictions: new Map([["auth/userpass/config", "auth/userpass/"]]),
  });
  const [from, to] = [inventory(only.there, only.unread), inventory(only.here)];
  const found = ({ path }: Item): Item | undefined => to.items.get(path);
  const results = new Map<string, Result>();
  for (const one of from.items.values()) {
    const copy = found(one);
    results.set(one.path, { state: copy && differences(copy.body, one.body).length === 0 ? "equal" : "different" });
  }
  const copies: Copies = {
    found,
    results,
    ids: new Ids([]),
    lockedEntityOf: () => undefined,
    localGrants: () => new Map(),
  };
  return { run: { from, to }, copies };
}

function checkOf(...args: Parameters<typeof endsWith>): AccessCheck {
  const { run, copies } = endsWith(...args);
  return new AccessCheck(run, copies);
}

describe("AccessCheck", () => {
  it("objects to nothing if both ends are equal", async () => {
    const accessCheck = checkOf([READ_ALL, DENY, MOUNT, ALIAS, entity({ policies: ["deny"] })], {});
    await accessCheck.closeLoopholes();
    expect([
      await accessCheck.objection(user("wide", "deny")),
      await accessCheck.hazardOf(entity({ policies: ["deny"] })),
    ]).toEqual([undefined, undefined]);
  });

  it.each<[string, string, string | undefined]>([
    ["a deny that is missing", rule("secret/pay/*", "deny"), undefined],
    ["a wider rule", rule("other/a", "read"), rule("other/*", "read")],
    ["a missing rule that overrides the wider one of another policy", rule("secret/pay/*", "list"), undefined],
    [
      "a lost limit on parameters",
      'path "a" { capabilities = ["update"], denied_parameters = { x = [] } }',
      rule("a", "update"),
    ],
    ["a lost gate", GATED, rule("a", "read")],
    ["a gate with other approvers", GATED, GATED.replace("security", "anyone")],
    ["a filter of a list that cannot be compared", filtered("a"), filtered("b")],
  ])("withholds a login whose policy would grant more here", async (_, there, here) => {
    const accessCheck = checkOf([READ_ALL], { there: [policy("own", there)], here: here ? [policy("own", here)] : [] });
    expect(await accessCheck.objection(user("own"))).toBe("the policy sys/policies/acl/own is not the same here");
    expect(await accessCheck.objection(user("wide"))).toBeUndefined();
  });

  it("withholds a login whose gate has other approvers here", async () => {
    const approvers = (member: string): Item =>
      item(GROUPS, "identity/", "security", { name: "security", member_entity_ids: [member] });
    const objection = (here: string) =>
      checkOf([policy("own", GATED)], { there: [approvers("ada")], here: [approvers(here)] }).objection(user("own"));
    expect([await objection("ada"), await objection("bo")]).toEqual([undefined, expect.stringContaining("acl/own")]);
  });

  it("admits a login whose policy grants less here", async () => {
    const accessCheck = checkOf([], {
      there: [policy("own", rule("a/*", "read"))],
      here: [policy("own", rule("a/b", "read"))],
    });
    expect(await accessCheck.objection(user("own"))).toBeUndefined();
  });

  it.each([
    ["github", "map/teams/", { value: "own" }],
    ["radius", "config", { unregistered_user_policies: ["own"] }],
    ["jwt", "cel/role/", {}],
  ])("finds the policies of %s's %s by their declaration", async (type, path, body) => {
    const kind = kindsIn(present(backendOf(CATALOGUE, { category: "auth", type }), type)).find(
      (one) => one.path === path,
    );
    const accessCheck = checkOf([], { there: [policy("own", GATED)], here: [policy("own", rule("a", "read"))] });
    expect(await accessCheck.objection(item(present(kind, path), `auth/${type}/`, "dev", body))).toContain("acl/own");
  });

  it("withholds a role that may name any policy", async () => {
    const role = item(present(TOKEN_KINDS[0], "roles"), "auth/token/", "any", { allowed_policies_glob: ["*"] });
    expect(await checkOf([], { there: [DENY] }).objection(role)).toContain("sys/policies/acl/deny");
  });

  it("judges a role with patterns only by the policies that they match", async () => {
    const role = (pattern: string) =>
      item(present(TOKEN_KINDS[0], "roles"), "auth/token/", "jobs", { allowed_policies_glob: [pattern] });
    expect(await checkOf([], { there: [DENY] }).objection(role("nomad-*"))).toBeUndefined();
    expect(await checkOf([], { there: [DENY] }).objection(role("D*y"))).toContain("sys/policies/acl/deny");
  });

  it("judges a role that allows all but some policies by all the others", async () => {
    const role = (name: string) =>
      item(present(TOKEN_KINDS[0], "roles"), "auth/token/", "jobs", {
        allowed_policies_glob: ["*"],
        disallowed_policies: [name],
      });
    expect(await checkOf([], { here: [READ_ALL] }).objection(role("other"))).toContain("sys/policies/acl/wide");
    expect(await checkOf([], { here: [READ_ALL] }).objection(role("wide"))).toBeUndefined();
  });

  it.each(["sys/policies/acl/deny", "identity/group/name/staff", "auth/userpass/config"])(
    "withholds logins if %s could not be read",
    async (unread) => {
      expect(await checkOf([], { unread }).objection(user())).toBe(`${unread} could not be read`);
    },
  );

  it("closes a mount whose second factor or revocation list is missing", async () => {
    const enforcement = item(ENFORCEMENTS, "identity/", "mfa", { auth_method_types: ["userpass"] });
    expect(await checkOf([MOUNT], { there: [enforcement] }).objection(user())).toContain(enforcement.path);
    const accessCheck = checkOf([], {});
    accessCheck.note(item(REVOCATIONS, "auth/userpass/", "old", {}));
    expect(await accessCheck.objection(user())).toContain("crls/old");
  });

  it.each<[string, Item, Parameters<typeof endsWith>[1], string]>([
    [
      "has lost a group with a deny",
      entity(),
      { there: [item(GROUPS, "identity/", "staff", { member_entity_ids: ["app-id"], policies: ["deny"] })] },
      "policy",
    ],
    ["has a further policy here", entity(), { here: [entity({ policies: ["wide"] })] }, "policy"],
    ["is disabled only at the source", entity({ disabled: true }), { here: [entity()] }, "disabled at the source"],
    [
      "has lost its second factor",
      entity(),
      { there: [item(ENFORCEMENTS, "identity/", "mfa", { identity_entity_ids: ["app-id"] })] },
      "would not apply",
    ],
  ])("sees the hazard of an entity that %s", async (_, principal, only, hazard) => {
    expect(await checkOf([READ_ALL, DENY, principal], only).hazardOf(principal)).toContain(hazard);
  });

  it.each<[Body, string | undefined]>([
    [{ max_lease_ttl: 7200 }, "max_lease_ttl"],
    [{ lockout_threshold: 5 }, "lockout_threshold"],
    [{ lockout_duration: 60 }, "lockout_duration"],
    [{ lockout_disable: true }, "lockout_disable"],
    [{ max_lease_ttl: 60, lockout_threshold: 1, lockout_duration: 9000 }, undefined],
  ])("closes a mount that has %j here: %s", async (settings, looser) => {
    const body = { max_lease_ttl: 3600, lockout_threshold: 2, lockout_duration: 900, lockout_disable: false };
    const accessCheck = checkOf([], {
      there: [{ ...MOUNT, body }],
      here: [{ ...MOUNT, body: { ...body, ...settings } }],
    });
    expect(await accessCheck.objection(user())).toBe(looser && `sys/auth/userpass has a looser ${looser} here`);
  });

  it("closes the mount of a restricted entity whose alias is missing", async () => {
    const objection = async (policies: readonly string[]) => {
      const accessCheck = checkOf([READ_ALL, DENY, MOUNT, entity({ policies })], { there: [ALIAS] });
      await accessCheck.closeLoopholes();
      return await accessCheck.objection(user("wide"));
    };
    expect([await objection(["deny"]), await objection([])]).toEqual([
      "the alias of the entity app did not arrive",
      undefined,
    ]);
  });
});

describe("the access check of identities", () => {
  const BY_NAME = policy("own", rule("secret/{{identity.entity.name}}", "deny"));
  const staff = (body: Body = {}) => item(GROUPS, "identity/", "staff", { name: "staff", ...body });
  const member = staff({ member_entity_ids: ["app-id"] });
  const mfa = item(ENFORCEMENTS, "identity/", "mfa", { identity_group_ids: ["staff-id"] });
  const [wider, disabled] = [entity({ policies: ["wide"] }), entity({ disabled: true })];
  type Ends = Parameters<typeof endsWith>;
  const matching = (text: string | undefined) => text && expect.stringContaining(text);

  it.each<[string | undefined, ...Ends]>([
    [undefined, [ALIAS, BY_NAME, member, mfa], {}],
    [undefined, [DENY], { there: [member, ALIAS] }],
    [undefined, [ALIAS], { here: [entity({ disabled: true, policies: ["wide"] })] }],
    [undefined, [ALIAS, disabled], {}],
    ["entity app can log in, and it would gain access through", [ALIAS], { here: [wider] }],
    ["without the policy", [ALIAS, DENY], { there: [entity({ policies: ["deny"] })] }],
    ["denies by template", [ALIAS, BY_NAME], { there: [member] }],
    ["denies by template", [ALIAS, BY_NAME], { here: [entity({ name: "other" })] }],
    ["would not apply", [ALIAS, mfa], { there: [member] }],
    ["did not arrive", [BY_NAME], { there: [ALIAS] }],
    ["did not arrive", [member, mfa], { there: [ALIAS] }],
    ["did not arrive", [], { there: [ALIAS], here: [disabled] }],
    [undefined, [], { there: [item(ENFORCEMENTS, "identity/", "mfa", { auth_method_types: ["ldap"] })] }],
  ])("closes the mount of an alias: %s (%#)", async (reason, same, only) => {
    const accessCheck = checkOf([MOUNT, READ_ALL, entity(), ...same], only);
    await accessCheck.closeLoopholes();
    expect(await accessCheck.objection(user())).toEqual(matching(reason));
  });

  it.each<[boolean, Body, Body]>([
    [true, { policy: "not a policy" }, {}],
    [true, {}, { policy: "not a policy" }],
    [true, { expiration: "2030" }, { expiration: "2031" }],
    [false, { expiration: "2030" }, { expiration: "2030" }],
    [false, { policy: "not a policy" }, { policy: "not a policy" }],
  ])("doubts a policy (%s) with %j there and %j here", async (doubts, there, here) => {
    const own = (body: Body) => [item(POLICY, "sys/", "own", { policy: rule("a", "read"), ...body })];
    const objection = await checkOf([], { there: own(there), here: own(here) }).objection(user("own"));
    expect(objection !== undefined).toBe(doubts);
  });

  it("counts a disabled entity as restricted", async () => {
    expect(await checkOf([], {}).isRestricted(disabled)).toBe(true);
  });

  const share = (role: string, folder: string, kind = "entity", id = "app") =>
    item(SHARES, "sys/", folder + role, { role, folder, holder: { kind, id } });
  const [editor, ofStaff] = [share("editor", "kv/a/"), share("viewer", "kv/", "group", "staff")];

  it.each<[string | undefined, Item, ...Ends]>([
    [undefined, editor, [], { there: [share("approver", "kv/b/"), share("viewer", "kv/a/")] }],
    [undefined, share("viewer", "kv/a/"), [], { there: [share("approver", "kv/")] }],
    ["kv/approver", editor, [], { there: [share("approver", "kv/")] }],
    ["kv/a/b/approver", editor, [], { there: [share("approver", "kv/a/b/")] }],
    ["without the policy", editor, [DENY], { there: [staff({ ...member.body, policies: ["deny"] })] }],
    [undefined, editor, [DENY, disabled], { there: [staff({ ...member.body, policies: ["deny"] })] }],
    ["group/id/inner", ofStaff, [staff({ member_group_ids: ["inner"] })], {}],
    ["through the policy", ofStaff, [staff({ policies: ["deny"] })], { there: [DENY] }],
    ["acl/deny", share("viewer", "kv/", "policy", "deny"), [], { there: [DENY] }],
    ["could not be read", editor, [], { unread: "identity/group" }],
  ])("withholds a share: %s (%#)", async (reason, given, same, only) => {
    expect(await checkOf([entity(), ...same], only).objectionToShare(given)).toEqual(matching(reason));
  });

  const external = (...policies: string[]) => staff({ type: "external", login_members: ["app-id"], policies });

  it("judges a complete move without the members that external groups have here, since it replaces them", async () => {
    const { run, copies } = endsWith([entity()], { here: [external("wide")] });
    expect(await new AccessCheck(run, copies).hazardOf(entity())).toContain("acl/wide");
    expect(
      await new AccessCheck({ ...run, snapshot: {} as RowContext["snapshot"] }, copies).hazardOf(entity()),
    ).toBeUndefined();
  });

  it.each<[string | undefined, Partial<OldToken>, ...Ends]>([
    [undefined, {}, [entity(), user(), external()], {}],
    [undefined, { kind: "wrapping" }, [], { there: [entity()] }],
    [undefined, {}, [entity()], { here: [entity({ disabled: true, policies: ["wide"] })] }],
    ["inline policy", { isSpecial: true }, [entity()], {}],
    ["users/app is not the same", {}, [entity()], { there: [user()] }],
    ["acl/deny", { policies: ["deny"] }, [entity()], { there: [DENY] }],
    ["entity is not here", {}, [], { there: [entity()] }],
    ["enabled here", {}, [entity()], { here: [wider] }],
    ["in the group staff", {}, [entity(), external()], { here: [external("wide")] }],
  ])("leaves a token behind: %s (%#)", async (reason, fields, same, only) => {
    const { run, copies } = endsWith(same, only);
    const tokenCheck = new TokenCheck({
      run,
      copier: copies,
      accessCheck: new AccessCheck(run, copies),
    } as RowContext);
    const mount = { path: "auth/userpass/", namespace: { path: "" } } as OldToken["store"];
    const token = {
      kind: "plain",
      roles: ["app"],
      policies: [],
      entityId: "app-id",
      store: mount,
      ...fields,
    } as OldToken;
    expect(await tokenCheck.objection(token, mount, tokenCheck.entityOf(token))).toEqual(matching(reason));
  });
});

describe("compareAccess", () => {
  /** The source answers no question about tokens, so the evaluator inputs. */
  const refuse: Api["call"] = () => Promise.reject(new RemoteError("denied", 403));
  const source = new PacedApi({ send: refuse, call: refuse }, { address: "", namespace: "", tokenAdvice: "", rate: 0 });
  const compare = (...args: Parameters<typeof endsWith>) => {
    const { run, copies } = endsWith(...args);
    return compareAccess({ ...run, source }, copies);
  };
  const difference = {
    subject: "auth/userpass/users/app",
    path: "secret/pay/*",
    capabilities: ["read"],
    judged_by: "evaluator",
  };

  it("reports what a login gains and loses", async () => {
    const same = [READ_ALL, user("wide", "deny")];
    expect(await compare([...same, DENY], {})).toMatchObject({ gains: [], losses: [], by_evaluator: 0 });
    expect(await compare(same, { there: [DENY] })).toMatchObject({ gains: [difference], losses: [] });
    expect(await compare(same, { here: [DENY] })).toMatchObject({ gains: [], losses: [difference] });
  });

  it("reports a lost gate as a gain, and doubts what it cannot compare", async () => {
    const differing = (there: string, here: string) =>
      compare([user("own")], { there: [policy("own", there)], here: [policy("own", here)] });
    expect(await differing(GATED, rule("a", "read"))).toMatchObject({
      gains: [{ path: "a", without: "control_group" }],
    });
    expect(await differing(filtered("a"), filtered("b"))).toMatchObject({
      gains: [],
      doubts: { [difference.subject]: "Its list_scan_response_keys_filter_path on a/* is different here" },
    });
    expect((await differing("not a policy", "")).doubts).toEqual({
      [difference.subject]: "Strongroom cannot parse its policy sys/policies/acl/own",
    });
  });

  it("inputs the templates of a login that has no entity yet", async () => {
    const own = "secret/{{identity.entity.name}}/*";
    const { gains } = await compare([READ_ALL, user("wide", "own")], { there: [policy("own", rule(own, "deny"))] });
    expect(gains).toMatchObject([{ path: own, capabilities: ["read"] }]);
  });

  it("reports the root policy, which names no path", async () => {
    const { gains } = await compare([], { there: [user()], here: [user("root")] });
    expect(gains).toMatchObject([{ path: "*", capabilities: ["root"] }]);
  });
});

describe("Ids", () => {
  it("translates the groups of a gate", () => {
    const [source, target] = ["0", "1"].map((digit) => `${digit.repeat(8)}-0000-0000-0000-000000000000`) as [
      string,
      string,
    ];
    const ids = new Ids([source]);
    ids.pair({ source, target });
    expect(ids.inPolicy(`path "${source}" { group_ids = ["${source}"] }`)).toBe(
      `path "${source}" { group_ids = ["${target}"] }`,
    );
  });
});
