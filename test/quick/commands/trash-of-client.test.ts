/** One command undoes all deletions of a client. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

/** Lets the leader finish the deletion of namespaces, the innermost first. */
async function sweep(site: Site): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await site.runTasks("lease-tasks", "mount-sweep", "lease-expiry", "token-sweep", "mount-sweep", "namespace-sweep");
    await site.pass(10);
  }
}

describe("trash restore -since -by", () => {
  /** Like Terraform, the role `terraform` works with a child of its token. */
  async function destroying() {
    const site = await Site.open();
    await site.put("db");
    await site.policy("admin", { "*": "create read update delete list sudo" });
    await site.fill({
      "sys/auth/approle": { type: "approle" },
      "auth/approle/role/terraform": { token_policies: "admin" },
    });
    const { role_id } = await site.read("auth/approle/role/terraform/role-id");
    const { secret_id } = await site.write("auth/approle/role/terraform/secret-id");
    const login = await site.logIn("auth/approle/login", { role_id, secret_id });
    const child = await site.run({ line: "token create -display-name=terraform -field=token", token: login.token });
    const destroy = async (...paths: readonly string[]): Promise<void> => {
      for (const path of paths) await site.call("delete", path, { token: child.out });
    };
    return { site, destroy, token: child.out };
  }
  const UNDO = "trash restore -since=10m -by=terraform";

  it("undoes the deletions of one client in all namespaces, each container before its contents", async () => {
    const { site, destroy } = await destroying();
    for (const name of ["kept/", "gone/"]) {
      await site.write(`sys/namespaces/${name.slice(0, -1)}`);
      await site.fill({ [`${name}sys/mounts/kv`]: { type: "kv-v2" }, [`${name}kv/data/a`]: { data: { n: 1 } } });
    }
    for (const name of ["earlier", "others"]) await site.policy(name, { "secret/*": "read" });
    await destroy("sys/policies/acl/earlier");
    await site.pass(660);
    await site.call("delete", "sys/policies/acl/others");
    await destroy(
      "kept/kv/metadata/a",
      "kept/sys/mounts/kv",
      "gone/kv/metadata/a",
      "gone/sys/mounts/kv",
      "sys/namespaces/gone",
    );
    await destroy("secret/data/db", "sys/mounts/secret", "auth/approle/role/terraform");
    await sweep(site);
    expect(await site.session(`${UNDO} -plan`, UNDO, "trash list")).toMatchInlineSnapshot(`
      "$ trash restore -since=10m -by=terraform -plan
      Restore the role auth/approle/role/terraform
        Access for logins of auth/approle/role/terraform: policy admin
        Its tokens do not return: its clients must log in again.
      Restore the secrets engine sys/mounts/secret
      Restore the namespace sys/namespaces/gone
        Its auth methods admit their clients again, with the policies that they had in it.
        Its tokens and leases do not return, and neither do the credentials that went with them, such as database users.
      Restore the secrets engine kept/sys/mounts/kv
      Restore the secret kept/kv/metadata/a
      Undelete the deleted version of secret/db
      Restore gone/sys/mounts/kv, if the trash of its namespace has it
      Restore gone/kv/metadata/a, if the trash of its namespace has it
      This is the plan. Nothing was changed.
      $ trash restore -since=10m -by=terraform
      Restore the role auth/approle/role/terraform
        Access for logins of auth/approle/role/terraform: policy admin
        Its tokens do not return: its clients must log in again.
      Restore the secrets engine sys/mounts/secret
      Restore the namespace sys/namespaces/gone
        Its auth methods admit their clients again, with the policies that they had in it.
        Its tokens and leases do not return, and neither do the credentials that went with them, such as database users.
      Restore the secrets engine kept/sys/mounts/kv
      Restore the secret kept/kv/metadata/a
      Undelete the deleted version of secret/db
      Restore gone/sys/mounts/kv, if the trash of its namespace has it
      Restore gone/kv/metadata/a, if the trash of its namespace has it
      Restored the role auth/approle/role/terraform
      Restored the secrets engine sys/mounts/secret
      Restored the namespace sys/namespaces/gone
      Restored the secrets engine kept/sys/mounts/kv
      Restored the secret kept/kv/metadata/a
      Restored the secrets engine gone/sys/mounts/kv
      Restored the secret gone/kv/metadata/a
      Undeleted version 1 of secret/db
      Success! Undid 8 deletions by terraform.
      $ trash list
      Path | Kind | Deleted by | Deleted | Kept until | ID
      sys/policies/acl/others | policy | root | 2030-01-01 00:11 UTC | 2030-01-08 00:11 UTC | <id>
      sys/policies/acl/earlier | policy | token-terraform | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>"
    `);
    for (const path of ["kept/kv/data/a", "gone/kv/data/a", "secret/data/db"])
      expect(Object.values((await site.read(path))["data"] ?? {})).toEqual([1]);
  });

  it("lists the other writes, and goes on after a failure", async () => {
    const { site, destroy, token } = await destroying();
    for (const name of ["a", "b"]) await site.policy(name, { "secret/*": "read" });
    await site.write("sys/capabilities-self", { paths: ["secret/"] }, { token });
    await site.write("secret/destroy/db", { versions: [1] }, { token });
    await destroy("sys/policies/acl/a", "sys/policies/acl/b");
    await site.policy("b", { "secret/*": "list" });
    expect(await site.session(`${UNDO} -plan`, UNDO, "trash restore -since=10m -by=nobody")).toMatchInlineSnapshot(`
      "$ trash restore -since=10m -by=terraform -plan
      Restore the policy sys/policies/acl/b
        Not possible now: the name is in use again, and a restore never overwrites: delete or rename the new object first
      Restore the policy sys/policies/acl/a
      This command does not undo these other writes of the client:
        2030-01-01T00:00:00Z update secret/destroy/db
      This is the plan. Nothing was changed.
      exit 2
      $ trash restore -since=10m -by=terraform
      ! Not restored: the policy sys/policies/acl/b (ID <id>): the name is in use again, and a restore never overwrites: delete or rename the new object first
      Restore the policy sys/policies/acl/b
        Not possible now: the name is in use again, and a restore never overwrites: delete or rename the new object first
      Restore the policy sys/policies/acl/a
      This command does not undo these other writes of the client:
        2030-01-01T00:00:00Z update secret/destroy/db
      Restored the policy sys/policies/acl/a
      Undid 1 deletion by terraform.
      This command does not undo these other writes of the client:
        2030-01-01T00:00:00Z update secret/destroy/db
      exit 2
      $ trash restore -since=10m -by=nobody
      ! The client "nobody" is unknown. See who has deleted what with: strongroom trash list
      exit 2"
    `);
  });

  it("is not clean for a token that cannot search the audit trail", async () => {
    const { site, destroy } = await destroying();
    await destroy("secret/metadata/db");
    const token = await site.token("editor", { "secret/*": "create" });
    expect(await site.session({ line: UNDO, token })).toMatchInlineSnapshot(`
      "$ trash restore -since=10m -by=terraform
      Restore the secret secret/metadata/db
      Not searched, so the client may have changed more: this token needs read and sudo on sys/audit-tail.
      Restored the secret secret/metadata/db
      Undid 1 deletion by terraform.
      Not searched, so the client may have changed more: this token needs read and sudo on sys/audit-tail.
      exit 3"
    `);
  });

  it("means the same client as the audit search by each of its names", async () => {
    const { site, destroy, token } = await destroying();
    await site.put("other");
    await site.call("delete", "secret/metadata/other");
    await destroy("secret/metadata/db");
    const own = await site.read<{ accessor: string; entity_id: string }>("auth/token/lookup-self", { token });
    type Found = Record<"path" | "token" | "parent" | "request_id", string>;
    const search = async (name: string) =>
      (await site.read<{ requests: Found[] }>(`sys/audit-search?operations=delete&client=${name}`)).requests;
    const [recorded] = await search(own.accessor);
    const names = [
      "terraform",
      "auth/approle/role/terraform",
      "token-terraform",
      "approle",
      own.accessor,
      own.entity_id,
    ];
    for (const name of [...names, recorded?.token ?? "", recorded?.parent ?? "", "root"]) {
      const { entries } = await site.read<{ entries: Found[] }>(`sys/trash?by=${name}`);
      const paths = [entries, await search(name)].map((all) => all.map(({ path }) => path));
      const expected = [`secret/metadata/${name === "root" ? "other" : "db"}`];
      expect(paths, name).toEqual([expected, expected]);
    }
  });

  it("resolves no name above the namespace of the token", async () => {
    const site = await Site.open();
    await site.write("sys/namespaces/team");
    const { out: token } = await site.run("token create -namespace=team -policy=default -field=token");
    expect((await site.run({ line: "read team/sys/trash by=ann by_levels_up=1", token })).err).toContain(
      "must lead to",
    );
  });
});
