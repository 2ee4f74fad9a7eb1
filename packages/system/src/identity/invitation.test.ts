import { codeOf, fromBase32, periodAt } from "@strongroom/logical";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf, wrapOf } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const PASSWORD = "correct horse";
const UNKNOWN = /this link is used, replaced, withdrawn or incomplete/;
const ENDED = /this invitation has ended/;
const GATE = 'control_group = { factor "f" { identity { group_names = ["Security"] approvals = 1 } } }';
const rule = (path: string, capabilities: string, more = "") =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(" "))} ${more} }\n`;
const INVITING = rule("identity/invitation/*", "read update delete list");
const INVITER = INVITING + rule("auth/userpass/users/*", "create update");

type Link = Record<"entity_id" | "link_path" | "name" | "secret", string>;

let world: MemoryCluster;
beforeEach(async () => {
  world = await approvalScene();
  await world.policy("own", INVITER);
});
afterEach(() => world.close());

async function invite(name = "dan", body = {}, options = {}) {
  const result = await world.callAs("ann", "update", `identity/invitation/${name}`, { body, ...options });
  return bodyOf(result) as Link;
}
const holder = (step: string, link: unknown, body = {}, { node = 1, ...options } = {}) =>
  world.nodeAt(node).call("update", `identity/invitation/${(link as Link).name}/${step}`, {
    token: null,
    body: { secret: (link as Link).secret, ...body },
    ...options,
  });
const accept = (link: unknown, body = {}, options = {}) =>
  wireCode(holder("accept", link, { password: PASSWORD, ...body }, options));
const logIn = (name = "dan", password = PASSWORD, options = {}) =>
  world.node.call("update", `auth/userpass/login/${name}`, { token: null, body: { password }, ...options });
const remove = (path: string) => world.node.call("delete", path);
const accessorOf = async (mount: string) => (await world.read(`sys/auth/${mount}`))["accessor"];
const has = async (path: string) => (await world.node.call("read", path)).kind === "data";

describe("an invitation", () => {
  it("creates a person who can be given access, and who logs in once the link has set a password", async () => {
    const link = await invite();
    expect(link).toMatchObject({ name: "dan", mount: "userpass", invited_by: "ann", state: "open", replaced: false });
    expect(link.link_path).toBe(`/ui/invitation/dan#${link.secret}`);
    await world.write("identity/group/name/shop", { policies: ["shop"], member_entity_ids: [link.entity_id] });
    // Failed logins before the acceptance lock nobody out.
    for (let i = 0; i < 6; i++) expect(await wireCode(logIn())).not.toBe("ok");
    expect(await accept(link)).toBe("ok");
    expect(authOf(await logIn())).toMatchObject({ entityId: link.entity_id, policies: ["default", "shop"] });
    expect(await accept(link, { password: "another password" })).toMatch(UNKNOWN);
    expect(await identityRows(world, "invitation/")).toEqual([]);
  });

  it("is not spent by a lookup, a wrong secret or a short password", async () => {
    const link = await invite();
    expect(bodyOf(await holder("lookup", link))).toMatchObject({ name: "dan", invited_by: "ann", second_factors: [] });
    for (const wrong of [
      { secret: "" },
      { secret: link.secret.slice(1) },
      { name: "nobody" },
      { name: "x".repeat(999) },
    ])
      expect(await accept({ ...link, ...wrong })).toMatch(UNKNOWN);
    expect(await accept(link, { password: "üüüüüüü" })).toMatch(/at least 8 characters/);
    expect(await accept(link, { password: undefined })).toMatch(/missing password/);
    expect(await accept(link)).toBe("ok");
  });

  it("gives its holder nothing but the password", async () => {
    const link = await invite();
    expect(await wireCode(world.node.call("read", "auth/token/lookup-self", { token: link.secret }))).toMatch(/denied/);
    expect(await accept({ ...link, name: "bob" })).toMatch(UNKNOWN);
    const result = await holder("accept", link, { password: PASSWORD, token_policies: "own" });
    expect(result).not.toHaveProperty("auth");
    expect(authOf(await logIn()).policies).toEqual(["default"]);
  });

  it("sets one password if several people race for its link", async () => {
    const link = await invite();
    const passwords = [0, 1, 2, 3].map((i) => `password ${i}`);
    const outcomes = await Promise.all(passwords.map((password, i) => accept(link, { password }, { node: i % 2 })));
    expect(outcomes.filter((each) => each === "ok")).toHaveLength(1);
    for (const [i, password] of passwords.entries())
      expect((await wireCode(logIn("dan", password))) === "ok").toBe(outcomes[i] === "ok");
  });

  it("is made and accepted in one command each, so a crash leaves no half", async () => {
    const { store } = world.node;
    const commit = vi.spyOn(store, "commit");
    const crash = () => commit.mockRejectedValueOnce(new Error("the process died"));
    crash();
    await expect(invite()).rejects.toThrow();
    expect([await has("auth/userpass/users/dan"), await has("identity/entity/name/dan")]).toEqual([false, false]);
    commit.mockClear();
    const link = await invite();
    expect(commit).toHaveBeenCalledOnce();
    crash();
    await expect(holder("accept", link, { password: "the lost one" })).rejects.toThrow();
    commit.mockClear();
    expect(await accept(link)).toBe("ok");
    expect(commit).toHaveBeenCalledOnce();
  });

  it("is for one person in any spelling, and a new link ends the older one", async () => {
    const [first, second] = [await invite("Dan"), await invite("dAN")];
    expect(second).toMatchObject({ name: "dan", entity_id: first.entity_id, replaced: true });
    expect(await accept(first)).toMatch(UNKNOWN);
    expect(await accept({ ...second, name: "DAN" })).toBe("ok");
    expect(await wireCode(invite("DAN"))).toMatch(/auth\/userpass\/users\/dan exists already/);
  });

  it("expires, stays listed, and gets a new link for the same person", async () => {
    const link = await invite("dan", { ttl: "1h" });
    await world.pass(3600);
    expect(await accept(link)).toMatch(/has expired/);
    const listed = bodyOf(await world.callAs("ann", "list", "identity/invitation/"));
    expect(listed).toMatchObject({ keys: ["dan"] });
    expect(JSON.stringify(await world.read("identity/invitation/dan"))).not.toContain(link.secret);
    expect(await world.read("identity/invitation/dan")).toMatchObject({ state: "expired" });
    expect(await accept(await invite())).toBe("ok");
    for (const ttl of [0, "721h"]) expect(await wireCode(invite("fay", { ttl }))).toMatch(/from 1 second to 30 days/);
  });

  it("is withdrawn with its user and its entity, but leaves a person who has accepted", async () => {
    const link = await invite();
    await world.callAs("ann", "delete", "identity/invitation/DAN");
    expect(await accept(link)).toMatch(UNKNOWN);
    expect([await has("auth/userpass/users/dan"), await has("identity/entity/name/dan")]).toEqual([false, false]);
    expect(await accept(await invite())).toBe("ok");
    expect(await remove("identity/invitation/dan")).toMatchObject({ warnings: [expect.stringContaining("offboard")] });
    expect(await wireCode(logIn())).toBe("ok");
  });

  it("leaves its secret and the password out of the audit log, which names the person", async () => {
    const link = await invite();
    await holder("lookup", link);
    await accept(link, { password: "short" });
    await accept(link);
    const written = world.nodes.flatMap((node) => node.auditDisk.lines()).join("\n");
    expect(written).toContain('"identity/invitation/dan/accept"');
    for (const secret of [link.secret, PASSWORD]) expect(written).not.toContain(secret);
  });

  it("belongs to its namespace", async () => {
    await world.write("sys/namespaces/team", {});
    expect(await wireCode(world.write("team/identity/invitation/dan", {}))).toMatch(/no auth method at auth\/userpass/);
    await world.write("team/sys/auth/people", { type: "userpass" });
    await world.policy("own", INVITER.replaceAll('path "', 'path "team/').replace("userpass", "people"));
    const link = await invite("ann", {}, { namespace: "team" });
    expect(link).toMatchObject({ mount: "people", link_path: `/ui/invitation/ann?namespace=team#${link.secret}` });
    expect(await accept(link)).toMatch(UNKNOWN);
    expect(await accept(link, {}, { namespace: "team" })).toBe("ok");
    const other = await invite("dan", {}, { namespace: "team" });
    await world.write("sys/offboard/ann", {});
    expect(await accept(other, {}, { namespace: "team" })).toMatch(ENDED);
  });
});

describe("an invitation takes over nothing", () => {
  const alias = async (mount: string, more = {}) =>
    world.write("identity/entity-alias", { name: "Dan", mount_accessor: await accessorOf(mount), ...more });
  const otherMount = () => world.write("sys/auth/other", { type: "userpass" });

  it.each([
    ["a user", () => world.write("auth/userpass/users/DAN", { password: "pw" })],
    ["an alias", () => alias("userpass")],
    ["an entity", () => world.write("identity/entity/name/DAN", {})],
    ["an alias of another auth method", () => otherMount().then(() => alias("other"))],
    [
      "a user of another auth method",
      () => otherMount().then(() => world.write("auth/other/users/dan", { password: "p" })),
    ],
  ])("and is refused for the name of %s", async (_what, create) => {
    await create();
    expect(await wireCode(invite())).toMatch(/exists already/);
    expect(await identityRows(world, "invitation/")).toEqual([]);
  });

  it.each([
    ["an operator sets a password", () => world.write("auth/userpass/users/dan", { password: "pw" })],
    ["an operator sets only the password", () => world.write("auth/userpass/users/dan/password", { password: "pw" })],
    [
      "the user is created anew",
      () => remove("auth/userpass/users/dan").then(() => world.write("auth/userpass/users/dan", { password: "pw" })),
    ],
    [
      "the alias leads to another entity",
      async () => alias("userpass", { canonical_id: (await world.write("identity/entity", { name: "boss" }))["id"] }),
    ],
    ["the entity gets another login", (id: string) => otherMount().then(() => alias("other", { canonical_id: id }))],
    [
      "another entity is merged into it",
      async (id: string) => {
        const boss = await world.write("identity/entity", { name: "boss" });
        await world.write("identity/entity/merge", { to_entity_id: id, from_entity_ids: [boss["id"]] });
      },
    ],
    ["the entity is deleted", (id: string) => remove(`identity/entity/id/${id}`)],
    ["the entity is disabled", (id: string) => world.write(`identity/entity/id/${id}`, { disabled: true })],
    [
      "the person is offboarded, and enabled again",
      (id: string) =>
        world.write("sys/offboard/dan", {}).then(() => world.write(`identity/entity/id/${id}`, { disabled: false })),
    ],
  ])("and ends if %s", async (_what, change) => {
    const link = await invite();
    await change(link.entity_id);
    expect(await accept(link)).toMatch(/^invalid_request: this (?:link|invitation)/);
    expect(await wireCode(logIn())).not.toBe("ok");
  });

  it("and keeps the settings that an operator gives its user", async () => {
    const link = await invite();
    await world.write("auth/userpass/users/dan", { token_policies: "staff" });
    await accept(link);
    expect(authOf(await logIn()).policies).toEqual(["default", "staff"]);
  });
});

describe("an inviter", () => {
  it("needs the right to create the user, and to change it for a later link", async () => {
    await world.policy("own", INVITING);
    expect(await wireCode(invite())).toMatch(/also needs create on auth\/userpass\/users\/dan/);
    await world.policy("own", INVITER + rule("identity/invitation/Dan", "deny"));
    expect(await wireCode(invite("dAN"))).toMatch(/permission denied/);
    await world.policy("own", INVITER + rule("auth/userpass/users/Dan", "deny"));
    expect(await wireCode(invite())).toMatch(/also needs create/);
    await world.policy(
      "own",
      INVITING + rule("auth/userpass/users/*", "create", 'required_parameters = ["token_ttl"]'),
    );
    expect(await wireCode(invite())).toMatch(/also needs create/);
    await world.policy(
      "own",
      INVITING + rule("auth/userpass/users/*", "create", "allowed_parameters = { password = [] }"),
    );
    const link = await invite();
    expect(await wireCode(invite())).toMatch(/also needs update/);
    expect(await accept(link)).toBe("ok");
  });

  it("may be a root token that is revoked afterwards", async () => {
    const link = await world.write("identity/invitation/dan", {});
    await world.write("auth/token/revoke-self", {});
    await world.pass(60);
    expect(await accept(link)).toBe("ok");
  });

  it.each([
    ["loses the policy", () => world.write("auth/userpass/users/ann", { token_policies: "more" })],
    ["may no longer create users", () => world.policy("own", INVITING)],
    ["may no longer invite", () => world.policy("own", rule("auth/userpass/users/*", "create update"))],
    ["is deleted", () => remove("auth/userpass/users/ann")],
    ["is disabled", () => world.write(`identity/entity/id/${world.id("ann")}`, { disabled: true })],
  ])("who %s ends the link", async (_what, change) => {
    const link = await invite();
    await change();
    expect(await accept(link)).toMatch(ENDED);
    expect(await world.read("identity/invitation/dan")).toMatchObject({ reason: expect.stringContaining("inviter") });
  });

  it("who is offboarded ends it for good, also through an orphan token, and the report lists it", async () => {
    await world.policy("more", rule("auth/token/create-orphan", "update"));
    const { token } = authOf(
      await world.callAs("ann", "update", "auth/token/create-orphan", { body: { policies: ["own"] } }),
    );
    const links = [await invite(), await invite("fay", {}, { token })];
    const grants = (state: string) =>
      ["dan", "fay"].map((name) => ({ kind: "invitation", name: `identity/invitation/${name}`, state, detail: "" }));
    expect(await world.read("sys/offboard/ann")).toMatchObject({ grants: grants("live") });
    expect(await world.write("sys/offboard/ann", {})).toMatchObject({ grants: grants("ended") });
    await world.write(`identity/entity/id/${world.id("ann")}`, { disabled: false });
    for (const link of links) expect(await accept(link)).toMatch(ENDED);
  });

  it("with a timed membership is warned, and a new membership does not revive the link", async () => {
    await world.policy("own", rule("secret/data/db", "read"));
    await world.policy("timed", INVITER);
    const group = await world.write("identity/group/name/on-call", { policies: ["timed"] });
    const join = () => world.write(`identity/membership/${String(group["id"])}/${world.id("ann")}`, { ttl: 60 });
    await join();
    const result = await world.callAs("ann", "update", "identity/invitation/dan");
    expect(result).toMatchObject({ warnings: [expect.stringContaining("with the group membership")] });
    await world.pass(60);
    expect(await accept(bodyOf(result))).toMatch(ENDED);
    await join();
    expect(await accept(bodyOf(result))).toMatch(ENDED);
  });

  it.each(["identity/invitation/*", "auth/userpass/users/*", "identity/entity/*", "identity/entity-alias"])(
    "waits at a gate on %s, and the approved link works",
    async (path) => {
      await world.policy("more", rule(path, "create update", GATE));
      const { accessor } = wrapOf(await world.callAs("ann", "update", "identity/invitation/dan"));
      expect(await has("auth/userpass/users/dan")).toBe(false);
      await sendAccessor(world, "bob", "control-group/authorize", accessor);
      expect(await accept(await sendAccessor(world, "ann", "approvals/run", accessor))).toBe("ok");
    },
  );
});

describe("an enforced second factor", () => {
  const codeFor = (key: string) => {
    const secret = fromBase32(key) ?? new Uint8Array();
    const settings = { secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 } as const;
    return codeOf(settings, periodAt(settings, world.node.store.logTimeMs()));
  };

  it("is enrolled with the password or not at all, and its code also serves the first login", async () => {
    const link = await invite();
    const id = String((await world.write("identity/mfa/method/totp", { issuer: "Shop" }))["method_id"]);
    const group = await world.write("identity/group/name/shop", { member_entity_ids: [link.entity_id] });
    for (const name of ["one", "two"])
      await world.write(`identity/mfa/login-enforcement/${name}`, {
        mfa_method_ids: [id],
        identity_group_ids: [group["id"]],
      });
    const offered = async () => JSON.parse(JSON.stringify(bodyOf(await holder("lookup", link)))).second_factors;
    const [[seen], [factor, ...more]] = [await offered(), await offered()];
    expect(more).toEqual([]);
    expect(factor.url).toContain(`Shop:dan?`);
    expect(seen.key).not.toBe(factor.key);
    const given = (code: string) => ({ totp_keys: { [id]: factor.key }, passcodes: { [id]: code } });
    expect(await accept(link)).toMatch(/needs a second factor/);
    expect(await accept(link, given(codeFor(seen.key)))).toMatch(/the code for Shop is wrong/);
    expect(await identityRows(world, "mfa/secret/")).toEqual([]);
    expect(await accept(link, given(codeFor(factor.key)))).toBe("ok");
    expect(authOf(await logIn()).token).toBe("");
    const headers = { "x-vault-mfa": [`${id}:${codeFor(factor.key)}`] };
    expect(authOf(await logIn("dan", PASSWORD, { headers })).entityId).toBe(link.entity_id);
    expect(world.nodes.flatMap((node) => node.auditDisk.lines()).join()).not.toContain(factor.key);
  });
});
