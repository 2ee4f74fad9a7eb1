/** The lists of access name those who reach a folder in a less usual way. */
import { accessTo, requireApproval, share, sourceText, unshare } from "@strongroom/workflows/shares";
import { expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";
import { DB, editor, SHOP, viewer, withAnn } from "./shop.ts";

async function protectedOffice(at = SHOP): Promise<Office> {
  const office = await withAnn();
  await requireApproval(office.api, { folder: at, approvers: ["ann"] });
  return office;
}

async function ungatedPolicies(office: Office, at = SHOP): Promise<readonly string[] | undefined> {
  return (await accessTo(office.api, at)).ungated?.flatMap(({ policies }) => policies);
}

it.each([
  ["secret", "secret/metadata/shop/*", "create"],
  ["secret", "secret/metadata/shop/*", "update"],
  ["secret", "secret/metadata/shop/*", "patch"],
  ["secret", "secret/data/shop/*", "recover"],
  ["old", "old/shop/*", "recover"],
])("in %s, a direct policy with %s and only %s is listed, unless it has a gate", async (mount, path, right) => {
  const at = folder(`${mount}/shop`);
  const office = await protectedOffice(at);
  await office.policy("narrow", rule(path, [right]));
  await office.person("tom", "narrow");
  expect(await ungatedPolicies(office, at)).not.toContain("narrow");
  await requireApproval(office.api, { folder: at, approvers: [], direct: ["policy:narrow"] });
  expect(await ungatedPolicies(office, at)).toContain("narrow");
  await office.policy("narrow", rule(path, [right], GATE));
  expect(await ungatedPolicies(office, at)).not.toContain("narrow");
});

it.each([
  ["update", "rotation/shop/db", { period: "1h", key: "password" }],
  ["delete", "rotation/shop/db", undefined],
  ["update", "rotate/shop/db", {}],
  ["update", "references/shop/db", { keys: { other: "secret/payroll#password" } }],
  ["update", "move/shop/db", { destination: "secret/shop/new" }],
  ["update", "copy/payroll", { destination: "secret/shop/new" }],
] as const)("a client that may only %s %s need not be listed, because it is refused", async (operation, path, body) => {
  const office = await Office.open();
  await office.write("secret/rotation/shop/db", { period: "1h", key: "password" });
  await office.policy("narrow", rule(`secret/${path}`, [operation, "sudo"]));
  await office.person("tom", "narrow");
  expect(await office.tries("tom", operation, `secret/${path}`, body)).toBe("denied");
});

it("the access list names each reader of a shared follower once", async () => {
  const office = await withAnn();
  await office.person("sam");
  await office.write("secret/references/ops/db", { keys: { password: "secret/shop/db#password" } });
  await share(office.api, viewer("sam", folder("secret/ops")));
  await share(office.api, viewer("sam", folder("secret/shop/prod")));
  await share(office.api, viewer("ann", folder("secret")));
  const people = (await accessTo(office.api, SHOP)).others.filter(({ kind }) => kind === "person");
  expect(people).toMatchObject([{ name: "userpass-sam", reads: true, writes: false }]);
  expect(people.map(sourceText)).toEqual([expect.stringMatching(/^share of secret\/ops\/ with \S+$/)]);
});

it.each(["ann", "bob"])("the end of Ann's share names an orphan only if it is hers: %s has made it", async (maker) => {
  const office = await Office.open();
  await office.policy("own", rule(DB, ["read"]), rule("auth/token/create-orphan", ["update"]));
  for (const name of ["ann", "bob"]) await office.person(name, "own");
  await office.as(maker).send({ operation: "update", path: "auth/token/create-orphan", body: { policies: ["own"] } });
  await office.write("auth/userpass/users/ann", { token_policies: [] });
  await office.write("auth/token/revoke", { token: office.tokenOf("ann") });
  await share(office.api, editor("ann"));
  const way = { answer: "no", reasons: ["the token token can still read through the policy own"] };
  expect((await unshare(office.api, editor("ann"))).verdict).toMatchObject(maker === "ann" ? way : { answer: "yes" });
});

it.each(["ann", "bob"])("the end of Ann's share names a reference only if it is hers: %s owns it", async (owner) => {
  const office = await Office.open();
  await office.policy("own", rule("secret/*", ALL));
  for (const name of ["ann", "bob"]) await office.person(name, "own");
  const body = { keys: { password: "secret/shop/db#password" } };
  await office.as(owner).send({ operation: "update", path: "secret/references/ops/db", body });
  await share(office.api, editor("ann"));
  const { verdict } = await unshare(office.api, editor("ann"));
  expect(JSON.stringify(verdict).includes("the reference ")).toBe(owner === "ann");
});

it.each([
  ["ann", "secret ID"],
  ["ann", "login"],
  ["bob", "secret ID"],
])("the end of Ann's share names an AppRole only if it is her way: %s has a %s", async (maker, kept) => {
  const office = await Office.open();
  await office.write("sys/auth/approle", { type: "approle" });
  await office.policy("app", rule(DB, ["read"]));
  await office.policy("own", rule("auth/approle/*", ["update"]));
  for (const name of ["ann", "bob"]) await office.person(name, "own");
  for (const name of ["first", "web"])
    await office.write(`auth/approle/role/${name}`, { role_id: name, token_policies: ["app"], secret_id_num_uses: 1 });
  const made = await office.as(maker).send({ operation: "update", path: "auth/approle/role/web/secret-id", body: {} });
  const { secret_id } = (made?.data ?? {}) as { secret_id?: string };
  if (kept === "login") await office.write("auth/approle/login", { role_id: "web", secret_id });
  await share(office.api, editor("ann"));
  const holder = kept === "login" ? "token approle" : "role auth/approle/role/web";
  const reason = `the ${holder}, with a secret ID of userpass-ann, can still read through the policy app`;
  const way = { answer: "no", reasons: [reason] };
  expect((await unshare(office.api, editor("ann"))).verdict).toMatchObject(maker === "ann" ? way : { answer: "yes" });
});

it.each(["orphan", "secret ID"])(
  "the end of Ann's share finds her %s after a rename, and not for her namesake",
  async (kind) => {
    const office = await Office.open();
    await office.write("sys/auth/approle", { type: "approle" });
    await office.policy("own", rule(DB, ["read"]), rule("auth/*", ["update"]));
    await office.write("auth/approle/role/web", { token_policies: ["own"] });
    await office.person("ann", "own");
    const path = kind === "orphan" ? "auth/token/create-orphan" : "auth/approle/role/web/secret-id";
    await office.as("ann").send({ operation: "update", path, body: {} });
    await office.cluster.sweepDuring(office.write("auth/token/revoke", { token: office.tokenOf("ann") }));
    const id = office.ids.get("ann") ?? "";
    const { aliases = [] } = (await office.read<{ aliases: { id: string }[] }>(`identity/entity/id/${id}`)) ?? {};
    await office.write(`identity/entity-alias/id/${aliases[0]?.id}`, { name: "anna" });
    await office.write("auth/userpass/users/ann", { token_policies: [] });
    await office.person("ann");
    expect((await unshare(office.api, editor("userpass-anna"))).verdict).toMatchObject({ answer: "no" });
    expect((await unshare(office.api, editor("userpass-ann"))).verdict).toEqual({ answer: "yes" });
  },
);

it("the end of a disabled person's share names the share of her group", async () => {
  const office = await withAnn();
  await office.group("support", [], "ann");
  for (const name of ["ann", "support"]) await share(office.api, viewer(name));
  await office.write(`identity/entity/id/${office.ids.get("ann")}`, { disabled: true });
  expect((await unshare(office.api, viewer("ann"))).verdict).toEqual({
    answer: "no",
    reasons: [
      expect.stringMatching(/^the person userpass-ann can still read through the share of secret\/shop\/ with /),
    ],
  });
});

it("the end of Ann's share lists the roles and external groups of her auth methods, without a verdict", async () => {
  const office = await withAnn();
  await office.policy("reader", rule(DB, ["read"]));
  for (const name of ["sso", "other"]) {
    await office.write(`sys/auth/${name}`, { type: "jwt" });
    const role = { role_type: "jwt", user_claim: "sub", bound_audiences: "a", token_policies: "reader" };
    await office.write(`auth/${name}/role/staff`, role);
    const mount_accessor = await office.cluster.accessor(name);
    const { id } = await office.cluster.write("identity/group", { name: `support-${name}`, type: "external" });
    await office.write("identity/group-alias", { name: "support", mount_accessor, canonical_id: id });
    await share(office.api, viewer(`support-${name}`));
    if (name === "sso")
      await office.write("identity/entity-alias", { name: "ann", mount_accessor, canonical_id: office.ids.get("ann") });
  }
  expect(await unshare(office.api, viewer("ann"))).toMatchObject({
    verdict: { answer: "yes" },
    review: [
      expect.stringMatching(/^the group support-sso can read through the share of secret\/shop\//),
      "the role auth/sso/role/staff can read through the policy reader",
    ],
  });
});
