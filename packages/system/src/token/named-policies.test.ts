/** Tests that a token has no more than its request or its role names. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { storedWithout } from "../testing/old-rows.ts";

const ALL = ["mail/smtp", "mail/root", "payroll", "shared/key", "home/ann/key"];

let world: MemoryCluster;
let ann: { readonly id: string; readonly token: string };
beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/secret", { type: "kv", options: { version: "2" } });
  for (const name of ALL) await world.put(name);
  await world.policy("mailer", {
    "secret/data/mail/*": "read",
    "secret/data/home/{{identity.entity.name}}/*": "read",
    "auth/token/create*": "update",
  });
  await world.policy("staff", { "secret/data/payroll": "read", "secret/data/mail/root": "deny" });
  ann = await world.person("ann", ["mailer"]);
  await world.write("identity/group", { name: "staff", policies: "staff", member_entity_ids: ann.id });
  await world.write("sys/shares/secret/shared/viewer:ann");
});
afterEach(() => world.close());

const create = (body: object, token = ann.token, path = "create") => world.logIn(`auth/token/${path}`, body, { token });
const lookup = (token: string) => world.write("auth/token/lookup", { token });
async function readable({ token }: { readonly token: string }): Promise<readonly string[]> {
  const codes = await Promise.all(ALL.map((name) => world.code("read", `secret/data/${name}`, { token })));
  return ALL.filter((_name, i) => codes[i] === "ok");
}

describe("a token that is created without sudo", () => {
  const ROOT_MAIL = "secret/data/mail/root";

  it("meets the denies of its creator's entity, also as an orphan, and so do the tokens that it creates", async () => {
    await world.write("auth/token/roles/apart", { orphan: true });
    const orphan = await create({}, ann.token, "create-orphan");
    const tokens = [
      orphan,
      await create({ type: "batch" }, ann.token, "create-orphan"),
      await create({}, ann.token, "create/apart"),
      await create({}, orphan.token),
      await create({ policies: "mailer" }, orphan.token, "create-orphan"),
    ];
    for (const each of tokens) expect(await readable(each)).toEqual(["mail/smtp"]);
    await world.policy("staff", { "secret/data/mail/*": "deny", [ROOT_MAIL]: "read" });
    expect(await readable(orphan)).toEqual(["mail/root"]);
  });

  it("meets the denies of a policy that it has left out", async () => {
    await world.policy("limit", { [ROOT_MAIL]: "deny" });
    const parent = await world.createToken({ policies: "mailer,limit" });
    const job = await create({ policies: "mailer" }, parent.token);
    expect(await readable(job)).toEqual(["mail/smtp"]);
    expect(await world.write("sys/capabilities-self", { path: ROOT_MAIL }, job)).toMatchObject({
      [ROOT_MAIL]: ["deny"],
    });
    expect(await world.write("sys/policies/explain", { path: ROOT_MAIL }, job)).toMatchObject({
      allowed: false,
    });
  });

  it("does not meet them if a role gives its policies, or if 0.7.0 has made it", async () => {
    await world.write("auth/token/roles/ci", { allowed_policies: "mailer", orphan: true });
    const orphan = await create({}, ann.token, "create-orphan");
    const tokens = [
      await create({}, ann.token, "create/ci"),
      await create({}, orphan.token, "create/ci"),
      await storedWithout(["withDenies"], () => create({}, ann.token, "create-orphan")),
    ];
    for (const each of tokens) expect(await readable(each)).toEqual(["mail/smtp", "mail/root"]);
  });

  it("gets only the default policy for a blank name, as from an unset variable", async () => {
    const job = await create({ policies: [""] });
    expect(job.policies).toEqual(["default"]);
    expect(await readable(job)).toEqual([]);
  });
});

describe("a child with named policies", () => {
  const NAMED = ["mail/smtp", "home/ann/key"];
  const WHOLE = ["mail/smtp", "payroll", "shared/key", "home/ann/key"];

  it("gains no policy and no share from its entity, and keeps its templates and denies", async () => {
    await world.write("auth/token/roles/ci", { allowed_policies: "mailer" });
    const job = await create({ policies: "mailer" });
    const tokens = [
      job,
      await create({ policies: "mailer", type: "batch" }),
      await create({}, job.token),
      await create({ type: "batch" }, job.token),
      await create({}, ann.token, "create/ci"),
    ];
    for (const each of tokens) {
      expect(await readable(each)).toEqual(NAMED);
      expect(each).toMatchObject({ entityId: ann.id, identityPolicies: [], policies: ["default", "mailer"] });
      expect(await lookup(each.token)).toMatchObject({ no_identity_policies: true });
    }
    expect(await lookup(job.token)).not.toHaveProperty("identity_policies");
    expect((await world.logIn("auth/token/renew-self", {}, job)).identityPolicies).toEqual([]);
  });

  it("differs from one that names none, that asks for its entity's, or that 0.7.0 has made", async () => {
    const tokens = [
      await create({ display_name: "terraform", ttl: "20m" }),
      await create({ policies: "mailer", no_identity_policies: false }),
      await storedWithout(["noIdentityPolicies"], () => create({ policies: "mailer" })),
    ];
    for (const each of tokens) {
      expect(await readable(each)).toEqual(WHOLE);
      expect(await lookup(each.token)).toMatchObject({ identity_policies: ["staff"] });
    }
  });

  it("cannot give its own child the policies of the entity", async () => {
    const job = await create({ policies: "mailer" });
    await expect(create({ no_identity_policies: false }, job.token)).rejects.toThrow("no_identity_policies=false too");
  });

  it("has the policies of an entity that its request names, and says so", async () => {
    await world.write("auth/token/roles/ci", { allowed_policies: "mailer", allowed_entity_aliases: "job" });
    const body = { entity_alias: "job" };
    await world.write(`identity/entity/id/${(await create(body, ann.token, "create/ci")).entityId}`, {
      policies: "staff",
    });
    expect(await world.call("update", "auth/token/create/ci", { body, token: ann.token })).toMatchObject({
      warnings: [expect.stringMatching(/also gets "staff" .* no_identity_policies=true/)],
    });
    expect(await readable(await create({ ...body, no_identity_policies: true }, ann.token, "create/ci"))).toEqual([
      "mail/smtp",
    ]);
  });

  it("meets the gates and the rules for parameters that its entity gets later", async () => {
    const job = await create({ policies: "mailer" });
    const gate = 'control_group { factor "f" { identity { group_names = ["staff"] approvals = 1 } } }';
    await world.policy(
      "staff",
      `path "secret/data/mail/smtp" { capabilities = ["read"] ${gate} }
       path "auth/token/create" { capabilities = ["update"] denied_parameters = { "ttl" = [] } }`,
    );
    expect(await world.write("sys/policies/explain", { path: "secret/data/mail/smtp" }, job)).toMatchObject({
      reason: "approval",
    });
    await expect(create({ ttl: 60 }, job.token)).rejects.toThrow("permission denied");
  });

  it("is judged alike by capabilities, explain and the list of holders", async () => {
    const job = await create({ policies: "mailer" });
    for (const name of ALL) {
      const [path, isAllowed] = [`secret/data/${name}`, NAMED.includes(name)];
      expect(await world.write("sys/capabilities-self", { path }, job)).toMatchObject({
        [path]: [isAllowed ? "read" : "deny"],
      });
      const explained = await world.write("sys/policies/explain", { path }, job);
      expect(explained).toMatchObject({ allowed: isAllowed });
      expect(String(explained["hints"]).includes("no_identity_policies=false")).toBe(
        !isAllowed && WHOLE.includes(name),
      );
      expect(JSON.stringify(await world.write("sys/policies/who-can", { path })).includes(job.accessor), name).toBe(
        isAllowed,
      );
    }
    const { holders } = await world.write<{ holders: object[] }>("sys/policies/who-can", { path: "secret/data/*" });
    expect(holders.find((each) => JSON.stringify(each).includes(job.accessor))).toMatchObject({
      reaches: ["secret/data/home/ann/*", "secret/data/mail/*"],
      except: ["secret/data/mail/root"],
    });
  });

  it("shares neither a folder of its entity, nor one in which its entity is denied a secret", async () => {
    await world.person("bob");
    const folder = (name: string) => ({ [`secret/+/${name}/*`]: "read list" });
    await world.policy("mailer", {
      ...folder("mail"),
      ...folder("own"),
      "sys/shares/*": "update",
      "auth/token/create": "update",
    });
    await world.policy("staff", { ...folder("hr"), "secret/data/mail/root": "deny" });
    const job = await create({ policies: "mailer" });
    const share = (name: string, { token } = job) =>
      world.code("update", `sys/shares/secret/${name}/viewer:bob`, { token });
    expect(await share("hr")).toContain("a share gives only");
    expect(await share("mail")).toContain("a share gives only");
    expect(await share("own")).toBe("ok");
  });

  it("does not log its person in to another application", async () => {
    const redirect_uri = "https://wiki.test/callback";
    await world.write("identity/oidc/client/wiki", { redirect_uris: redirect_uri, assignments: "allow_all" });
    const { client_id } = await world.read("identity/oidc/client/wiki");
    const body = { client_id, redirect_uri, scope: "openid", response_type: "code" };
    const authorize = ({ token }: { token: string }) =>
      world.write("identity/oidc/provider/default/authorize", body, { token });
    expect(await authorize(ann)).toHaveProperty("code");
    expect(await authorize(await create({ policies: "mailer" }))).toMatchObject({ error: "access_denied" });
  });
});

describe("a token role", () => {
  const ROLE = "auth/token/roles/jobs";

  it("omits the default policy also without a list of policies, unless 0.7.0 has stored it", async () => {
    const write = () => world.write(ROLE, { token_no_default_policy: true });
    await storedWithout(["allowsOthers"], write);
    await world.write(ROLE, { renewable: true });
    expect(await world.read(ROLE)).toMatchObject({ token_no_default_policy: false });
    expect((await create({}, ann.token, "create/jobs")).tokenPolicies).toEqual(["default", "mailer"]);
    await write();
    expect((await create({}, ann.token, "create/jobs")).tokenPolicies).toEqual(["mailer"]);
  });

  it("with a number of uses gives no batch token, which would have no limit", async () => {
    await world.write(ROLE, { token_num_uses: 1 });
    await expect(create({ type: "batch" }, ann.token, "create/jobs")).rejects.toThrow("token_num_uses=0");
    await expect(world.write(ROLE, { token_type: "default-batch" })).rejects.toThrow("token_num_uses=0");
  });
});

describe("a token role that only forbids policies", () => {
  const ROLE = "auth/token/roles/jobs";
  const policiesOf = async (body: object) => (await create(body, ann.token, "create/jobs")).tokenPolicies;
  const old = () => storedWithout(["allowsOthers"], () => world.write(ROLE, { disallowed_policies: "nomad" }));

  it("gives only policies of the creator, and none that it forbids through the entity", async () => {
    await world.write(ROLE, { disallowed_policies: "staff" });
    await expect(policiesOf({ policies: "admin" })).rejects.toThrow("allowed_policies_glob=*");
    expect(await policiesOf({})).toEqual(["default", "mailer"]);
    expect(await readable(await create({}, ann.token, "create/jobs"))).not.toContain("payroll");
    await world.write(ROLE, { allowed_policies_glob: "*" });
    expect([await policiesOf({ policies: "admin" }), await policiesOf({})]).toEqual([
      ["admin", "default"],
      ["default"],
    ]);
  });

  it("keeps its behaviour if 0.7.0 has stored it, which a read shows and a copy takes along", async () => {
    await old();
    await world.write(ROLE, { token_period: 60 });
    const shown = await world.read(ROLE);
    expect(shown).toMatchObject({ allowed_policies_glob: ["*"], default_to_creator_policies: true });
    for (let copies = 0; copies < 2; copies++) {
      expect([await policiesOf({ policies: "admin" }), await policiesOf({})]).toEqual([
        ["admin", "default"],
        ["default", "mailer"],
      ]);
      await world.call("delete", ROLE);
      await world.write(ROLE, shown);
    }
  });

  it.each([{ allowed_policies_glob: "" }, { allowed_policies: "mailer" }, { disallowed_policies: "" }])(
    "of 0.7.0 is narrowed by %j",
    async (change) => {
      await old();
      await world.write(ROLE, change);
      expect(await world.read(ROLE)).toMatchObject({ allowed_policies_glob: [] });
      await expect(policiesOf({ policies: "admin" })).rejects.toThrow("must be subset");
    },
  );
});
