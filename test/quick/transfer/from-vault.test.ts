import { generateKeyPairSync } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";

let from: MemoryServer;
let to: MemoryServer;
const imported = (...flags: string[]) => to.report(["import", ...flags], { other: from });
const printed = (...flags: string[]) => to.run(["import", ...flags], { other: from });

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  from.poseAsVault();
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("an import from Vault", () => {
  it("names the objects that are equal and may grant more here, until the operator accepts them", async () => {
    await from.fill({
      "sys/mounts/plain": { type: "kv" },
      "sys/auth/approle": { type: "approle", config: { max_lease_ttl: "1h" } },
      "sys/auth/cert": { type: "cert" },
      "sys/auth/jwt": { type: "jwt" },
      "auth/approle/role/long": { secret_id_ttl: "2h" },
      "auth/approle/role/short": { secret_id_ttl: "1h" },
      "auth/token/roles/child": {},
      "auth/token/roles/orphan": { orphan: true },
    });
    const [approle, cert] = [await from.accessor("approle"), await from.accessor("cert")];
    const gate = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';
    const filter = 'list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"';
    const listOnly = (condition: string) => rule("plain/*", "list") + rule("plain*", "list", condition);
    const policies = {
      asterisk: rule("secret/data/a", "update", 'allowed_parameters = { "data" = ["*"] }'),
      "denied-in-list": rule("plain/a", "update", 'denied_parameters = { "key" = ["x"] }'),
      "denied-elsewhere": rule("secret/data/a", "update", 'denied_parameters = { "key" = ["x"] }'),
      "alias-metadata": rule(`secret/{{identity.entity.aliases.${approle}.metadata.team}}`, "deny"),
      "role-name": rule(`secret/{{identity.entity.aliases.${approle}.metadata.role_name}}`),
      "unsafe-value": rule("secret/{{identity.entity.metadata.team}}"),
      "further-endpoint": rule("auth/jwt/*", "update") + rule("auth/jwt/role/*", "deny"),
      "list-of-folder": rule("plain/+/*", "list") + rule("plain/+", "read"),
      "only-approved": listOnly(gate),
      "only-filtered": listOnly(filter),
      "only-wrapped": listOnly('max_wrapping_ttl = "20m"'),
      "wrapped-alone": rule("plain*", "list", 'max_wrapping_ttl = "20m"'),
      sudo: rule("auth/token/create/*", "sudo"),
      fence: rule("secret/*", "deny"),
    };
    for (const [name, policy] of Object.entries(policies)) await from.write(`sys/policies/acl/${name}`, { policy });
    const { id } = await from.write("identity/entity", { name: "eve", metadata: { team: "*" }, policies: ["fence"] });
    await from.write("identity/entity-alias", { name: "Eve", canonical_id: id, mount_accessor: cert });
    from.refuse("help auth/jwt", 404);
    const { id: twice } = await from.write("identity/entity", { name: "bob" });
    for (const mount_accessor of [approle, await from.accessor("jwt")])
      await from.write("identity/entity-alias", { name: "bob", canonical_id: twice, mount_accessor });
    const { id: group } = await from.write("identity/group", { name: "barred", type: "external", policies: ["fence"] });
    from.amend(`read identity/group/id/${String(group)}`, (data) => ({ ...data, member_entity_ids: [twice] }));

    const report = await imported();
    const effects = report["other_effects"] as Body[];
    const ofPolicy = (name: string) => [name, `sys/policies/acl/${name}`];
    expect(effects.map(({ effect, path }) => [effect, path])).toEqual([
      ["alias-case", `identity/entity/id/${String(id)}`],
      ...["alias-metadata", "asterisk", "denied-in-list"].map(ofPolicy),
      ["first-login", `identity/entity/id/${String(twice)}`],
      ...["further-endpoint", "list-of-folder"].map(ofPolicy),
      ...["approved", "filtered", "wrapped"].map((name) => ["list-of-folder", `sys/policies/acl/only-${name}`]),
      ["orphan", "auth/token/roles/child"],
      ["secret-id-ttl", "auth/approle/role/long"],
      ofPolicy("unsafe-value"),
    ]);
    expect(report).toMatchObject({ code: 2, access: { verdict: { answer: "unknown" } } });
    expect(await printed(...effects.map(({ path }) => `-accept=${String(path)}`))).toMatchObject({
      code: 0,
      out: has("Accepted, although a client may have more access here"),
    });
  });

  it("names the member of a restricting group until the group's alias has arrived too", async () => {
    const [group, bob] = [await to.read("identity/group/name/barred"), await to.read("identity/entity/name/bob")];
    to.amend(`read identity/group/id/${String(group["id"])}`, (data) => ({ ...data, member_entity_ids: [bob["id"]] }));
    const { id: canonical_id } = await from.read("identity/group/name/barred");
    await from.write("identity/group-alias", {
      name: "barred",
      canonical_id,
      mount_accessor: await from.accessor("jwt"),
    });
    const effects = async () => ((await imported())["other_effects"] as Body[]).map(({ effect }) => effect);
    expect(await effects()).toContain("first-login");
    expect(await effects()).not.toContain("first-login");
  });

  it("gives the copies the behaviour that Vault has without a setting", async () => {
    const key = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ format: "pem", type: "spki" });
    await from.write("auth/jwt/config", { jwt_validation_pubkeys: [key] });
    await imported("-only=auth/jwt/");
    expect(await to.read("auth/jwt/config")).toMatchObject({ aliases_ignore_case: true });

    // Two names that differ only in case make Vault match all names exactly.
    const { id: canonical_id } = await from.read("identity/entity/name/eve");
    const twin = { name: "Bob", canonical_id, mount_accessor: await from.accessor("jwt") };
    await from.write("identity/entity-alias", twin);
    await imported("-replace", "-only=auth/jwt/");
    expect((await to.read("auth/jwt/config"))["aliases_ignore_case"]).toBeFalsy();
  });

  it("lets a token role that only forbids policies give all others, as it does there", async () => {
    const path = "auth/token/roles/nomad";
    await from.write(path, { disallowed_policies: "nomad-server" });
    from.amend(`read ${path}`, ({ default_to_creator_policies: _ours, ...data }) => data);
    await imported("-only=auth/token/");
    expect(await to.read(path)).toMatchObject({ allowed_policies_glob: ["*"], default_to_creator_policies: true });
    expect(await imported("-only=auth/token/")).toMatchObject({ different: [] });
  });

  it("merges the entity of a trial login into the source's", async () => {
    const login = { role_id: "trial" };
    for (const server of [from, to]) {
      await server.write("auth/approle/role/trial", { bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.1/32" });
      await server.write("auth/approle/role/trial/role-id", login);
    }
    const { token } = await to.logIn("auth/approle/login", login);
    const { id } = await from.write("identity/entity", { name: "tried" });
    const mount_accessor = await from.accessor("approle");
    await from.write("identity/entity-alias", { name: "trial", canonical_id: id, mount_accessor });
    expect(await imported("-only=identity/")).toMatchObject({ different: [] });
    const { id: here } = await to.read("identity/entity/name/tried");
    expect(await to.keys("identity/entity/name")).toEqual(["bob", "eve", "tried"]);
    expect(await to.logIn("auth/approle/login", login)).toMatchObject({ entityId: here });
    expect(await to.read("auth/token/lookup-self", { token })).toHaveProperty("accessor");
  });

  it("makes no rule of what follows a bare CR in a comment", async () => {
    const path = "sys/policies/acl/commented";
    const text = (blank: string) => `# old${blank}path "*" { capabilities = ["read"] }\r\n${rule("a")}`;
    await from.write(path, { policy: rule("a") });
    await imported("-only=policies");
    from.amend(`read ${path}`, (data) => ({ ...data, policy: text("\r") }));
    expect(await imported("-replace", "-only=policies")).toMatchObject({ different: [] });
    expect(await to.read(path)).toMatchObject({ policy: text("\t") });
  });

  it("keeps an issuer silent until its revocations have arrived, and takes a lost certificate's from the CRL", async () => {
    await from.fill({
      "sys/mounts/pki": { type: "pki" },
      "pki/root/generate/internal": { common_name: "root", key_type: "ec", ttl: "100h", issuer_name: "root" },
      "pki/roles/web": { allow_any_name: true, key_type: "ec", ttl: "1h" },
    });
    const { serial_number: serial } = await from.write("pki/issue/web", { common_name: "web" });
    await from.write("pki/revoke", { serial_number: serial });
    from.refuse(`read pki/cert/${String(serial)}`);
    const { withheld, gaps } = await imported("-only=pki/");
    expect(Object.values(withheld as Body)).toEqual([has("It signs no CRL and no OCSP response here")]);
    expect(gaps).toMatchObject({ "pki/failed-copies": has(`pki/cert/${String(serial)}`) });
    expect(await to.read("pki/issuer/root")).toMatchObject({ usage: expect.not.stringContaining("-signing") });

    from.refuse(`read pki/cert/${String(serial)}`, 404);
    expect((await imported("-only=pki/"))["withheld"]).toEqual({});
    expect(await to.keys("pki/certs/revoked")).toEqual([serial]);
    expect(await to.read("pki/issuer/root")).toMatchObject({ usage: has("crl-signing") });
  });
});

it("keeps the capitals of an alias, and so the paths that templates make of it", async () => {
  const [old, fresh] = [await MemoryServer.start(), await MemoryServer.start()];
  onTestFinished(() => Promise.all([old.close(), fresh.close()]).then());
  old.poseAsVault();
  await old.write("sys/auth/userpass", { type: "userpass" });
  const mount_accessor = await old.accessor("userpass");
  const policy = rule(`home/{{identity.entity.aliases.${mount_accessor}.name}}/*`);
  await old.write("sys/policies/acl/home", { policy });
  const { id: canonical_id } = await old.write("identity/entity", { name: "ann", policies: ["home"] });
  const { id } = await old.write("identity/entity-alias", { name: "ann", canonical_id, mount_accessor });
  const password = { password: "of this cluster" };
  for (const name of ["Ann", "ANN", "ann"]) {
    old.answers.delete(`read identity/entity-alias/id/${String(id)}`);
    old.amend(`read identity/entity-alias/id/${String(id)}`, (data) => ({ ...data, name }));
    expect(await fresh.report(["import", "-replace"], { other: old })).toMatchObject({
      code: 0,
      access: { gains: [], losses: [] },
    });
    await fresh.write("auth/userpass/users/ann", password);
    const { token } = await fresh.logIn("auth/userpass/login/ann", password);
    const paths = ["home/Ann/a", "home/ANN/a", "home/ann/a"];
    const granted = await fresh.write("sys/capabilities", { token, paths });
    expect(paths.filter((path) => String(granted[path]) === "read")).toEqual([`home/${name}/a`]);
  }
});
