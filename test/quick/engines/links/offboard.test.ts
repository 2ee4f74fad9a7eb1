/** Offboarding, from the client's side: nothing that it holds works afterwards. */
import { type CallOptions, storedWithout, wireCode } from "@strongroom/system/testing";
import { describe, expect, it, vi } from "vitest";
import { clientWith, currentVersion, rule, runLink, storeLinkInFormat1, writeLink } from "./link-scene.ts";
import {
  column,
  due,
  type List,
  later,
  login,
  offboard,
  offboardScene,
  plan,
  read,
  start,
  tokenFrom,
  vault,
  webhook_url,
  works,
  world,
} from "./offboard-scene.ts";

offboardScene();

/** Gives a client a child, an orphan, an orphan of that, and a batch orphan. */
async function family(client: CallOptions) {
  const orphan = await tokenFrom("auth/token/create-orphan", {}, client);
  return [
    await tokenFrom("auth/token/create", {}, client),
    orphan,
    await tokenFrom("auth/token/create-orphan", {}, orphan),
    await tokenFrom("auth/token/create-orphan", { type: "batch" }, client),
  ];
}

/** Stores the tokens that `make` creates, and the audit records so far, in the formats without a lineage and a batch record. */
async function withoutLineage<T>(make: () => Promise<T>): Promise<T> {
  const record = vi.spyOn(world.node.services.tokens.batchLogins, "record").mockImplementation((_tx, token) => token);
  const made = await storedWithout(["lineage"], make);
  record.mockRestore();
  // Renaming the member keeps the length of each file, to which the node still appends.
  for (const file of world.node.auditDisk.files.values())
    file.write(file.toString("latin1").replaceAll('"lineage":', '"ignored":'), "latin1");
  return made;
}

/** Puts a release into the cluster's history that kept no records of batch tokens. */
const haveRunUnrecording = () => world.node.openCore({ version: "0.3.0" }).background.run("version-history");

describe("offboarding a person", () => {
  it("plans without a change, and then ends her logins, tokens, links and webhooks, and nobody else's", async () => {
    await start();
    const [mia, bob] = [await login("mia"), await login("bob")];
    const [hers, his] = [
      [mia, ...(await family(mia))],
      [bob, ...(await family(bob))],
    ];
    await world.put("app/a", { key: "pushed" });
    await world.write("secret/rotation/db", { period: "720h", key: "password", webhook_url }, hers[3]);
    await writeLink(world, { ...vault.fields(), direction: "push" }, mia);
    const before = await world.node.store.rows();
    const planned = await plan("userpass-mia");
    expect(await world.node.store.rows()).toEqual(before);
    const tokens = ["batch orphan", "service child", "service login", "service orphan", "service orphan"];
    expect(column(planned.tokens, "type", "origin")).toEqual(tokens);
    expect(column(planned.standing, "kind", "state")).toEqual(["link running", "webhook running"]);
    expect(column(planned.secrets, "path")).toEqual(["secret/data/app/a"]);

    const report = await offboard("userpass-mia");
    expect(report).toMatchObject({
      clean: true,
      problems: [],
      verdict: { answer: "yes" },
      logins: [{ kind: "entity", state: "disabled" }],
    });
    expect(column(report.tokens, "type", "origin")).toEqual(tokens);
    expect(column(report.standing, "state")).toEqual(["stopped", "stopped"]);
    await expect(login("mia")).rejects.toThrow("permission denied");
    await world.write(`identity/entity/id/${mia.entityId}`, { disabled: false });
    expect(await Promise.all([...hers, ...his].map(works))).toEqual([...hers.map(() => false), ...his.map(() => true)]);
    await world.put("app/a", { key: "new" });
    await runLink(world);
    expect(vault.value("a")).not.toContain("new");
    later();
    expect(await works(await tokenFrom("auth/token/create", {}, await login("mia")))).toBe(true);
  });

  it("counts a value that her link has sent, although the push then failed", async () => {
    await start();
    await world.put("app/a", { key: "pushed" });
    vault.fault = ({ url }) => (url.pathname.endsWith(":addVersion") ? { status: 400, json: {} } : undefined);
    await writeLink(world, { ...vault.fields(), direction: "push" }, await login("mia"));
    await login("bob");
    expect(vault.value("a")).toBeUndefined();
    expect((await plan("bob")).secrets).toEqual([]);
    await offboard("mia");
    expect(await due()).toEqual(["secret/data/app/a"]);
  });

  it("follows the tokens and the link of hers that were stored without an origin", async () => {
    await start();
    await haveRunUnrecording();
    const mia = await withoutLineage(() => login("mia"));
    const [child, orphan, second] = await withoutLineage(() => family(mia));
    await world.put("app/a", { key: "pushed" });
    await writeLink(world, { ...vault.fields(), direction: "push" }, mia);
    await read(second ?? {}, "secret/data/db");
    await storeLinkInFormat1(world);
    const report = await offboard("mia");
    expect(await Promise.all([child, orphan, second].map((each) => works(each ?? {})))).toEqual([false, false, false]);
    expect(await due()).toEqual(["secret/data/app/a", "secret/data/db"]);
    expect(column(report.review, "kind")).toContain("batch tokens");
  });

  it("knows what her link of format 1 has sent, also after it is deleted", async () => {
    await start();
    await world.put("app/a", { key: "pushed" });
    await writeLink(world, { ...vault.fields(), direction: "push" }, await login("mia"));
    await login("bob");
    await storeLinkInFormat1(world);
    await world.data("delete", "secret/links/cloud");
    expect((await plan("bob")).secrets).toEqual([]);
    expect(await offboard("mia")).toMatchObject({ standing: [] });
    expect(await due()).toEqual(["secret/data/app/a"]);
  });

  it("is warned of unrecorded batch tokens only in the namespaces from before the upgrade", async () => {
    await start();
    await haveRunUnrecording();
    await storedWithout(["createdBefore9"], () => world.write("sys/namespaces/old"));
    await world.write("sys/namespaces/new");
    const warningsIn = async (namespace: string): Promise<string> =>
      JSON.stringify(await world.node.call("update", "sys/policies/who-can", { namespace, body: { path: "a/b" } }));
    expect(await warningsIn("old")).toContain("batch tokens from before the upgrade");
    expect(await warningsIn("new")).not.toContain("batch tokens from before the upgrade");
  });

  it("lets none of her orphans create a token while it runs", async () => {
    await start();
    const orphan = await tokenFrom("auth/token/create-orphan", {}, await login("mia"));
    later();
    const { store } = world.node;
    const commit = store.commit.bind(store);
    let outcome = "";
    store.commit = async (draft, options) => {
      store.commit = commit;
      const verdict = await commit(draft, options);
      outcome = `${await works(orphan)} ${await wireCode(world.node.call("update", "auth/token/create-orphan", orphan))}`;
      return verdict;
    };
    expect((await offboard("mia")).clean).toBe(true);
    expect(outcome).toBe("true permission_denied: permission denied");
  });

  it("ends the access while a member's audit records cannot be searched, and names that gap", async () => {
    await start();
    const mia = await login("mia");
    const { dependencies } = world.node;
    const members = await dependencies.auditMembers();
    const gaps = [{ node: "node-2", kind: "unreachable", message: "it does not answer" }] as const;
    const page = { requests: [], more: false, gaps, namesTokens: true } as const;
    const away = members.map((member) => ({ ...member, search: async () => page }));
    const core = world.node.openCore({ auditMembers: async () => [...members, ...away] });
    expect(await offboard("mia", {}, { core })).toMatchObject({
      clean: false,
      problems: [],
      verdict: { answer: "unknown" },
      not_searched: ["node-2: it does not answer"],
    });
    expect(await works(mia)).toBe(false);
  });

  it("refuses the caller's own token unless that is confirmed", async () => {
    await start();
    await world.policy("link", rule("sys/*", "read", "update", "sudo"));
    const orphan = await tokenFrom("auth/token/create-orphan", {}, await login("mia"));
    await expect(offboard("mia", {}, orphan)).rejects.toThrow("has the token of this request");
    expect(await works(orphan)).toBe(true);
    expect((await offboard("mia", { self: true }, orphan)).clean).toBe(true);
    expect(await works(orphan)).toBe(false);
  });
});

describe("a client that is partly deleted", () => {
  async function peopleWhoRead(client: string): Promise<string[]> {
    const query = new Map(Object.entries({ client: [client], operations: ["read"] }));
    const { requests } = (await world.read("sys/audit-search", { query })) as { requests: List };
    return column(requests, "person");
  }

  it("has not ended while its user can log in with a new entity", async () => {
    await start();
    const mia = await login("mia");
    await read(mia, "secret/data/db");
    await world.data("delete", `identity/entity/id/${mia.entityId}`);
    await world.write(`sys/trash/purge/identity/entity/id/${mia.entityId}`);
    for (const name of ["mia", "userpass-mia", "bob", "userpass-bob"])
      await expect(offboard(name)).rejects.toThrow(`by its path: auth/userpass/users/${name.slice(-3)}`);
    expect((await offboard(mia.entityId)).problems).toEqual([expect.stringContaining("the entity is deleted")]);
    for (const name of ["auth/userpass/users/mia", "userpass-mia"]) {
      const report = await offboard(name);
      expect([report.clean, column(report.secrets, "path")]).toEqual([true, ["secret/data/db"]]);
    }
    await expect(login("mia")).rejects.toThrow("invalid username or password");
  });

  it("is found by the path of its user in records without a lineage", async () => {
    await start();
    const mia = await withoutLineage(() => login("mia"));
    await read(mia, "secret/data/db");
    for (const path of [`identity/entity/id/${mia.entityId}`, "auth/userpass/users/mia"])
      await world.data("delete", path);
    expect(await peopleWhoRead("auth/userpass/users/mia")).toEqual(["userpass-mia"]);
  });

  it("keeps the namespace in its name", async () => {
    const team = { namespace: "team" };
    await start(team);
    const mia = await login("mia", team);
    await read(mia, "secret/data/db");
    await world.data("delete", `identity/entity/id/${mia.entityId}`, team);
    expect(await peopleWhoRead("team/userpass-mia")).toEqual(["team/userpass-mia"]);
  });
});

describe("the owner of a tenant's link", () => {
  it.each([1, 2])("has a name in who-can that offboard takes, in a row of format %i", async (format) => {
    const team = { namespace: "team" };
    await start(team);
    const settings = { ...vault.fields(), direction: "push", folder: "app", policies: "staff" };
    await world.write("secret/links/cloud", settings, await login("mia", team));
    if (format === 1) await storeLinkInFormat1(world, "team/secret/");
    const asked = { operation: "read", path: "team/secret/data/" };
    const { holders } = (await world.write("sys/policies/who-can", asked)) as { holders: List };
    expect(holders.filter(({ kind }) => kind === "link")).toMatchObject([{ owner: { name: "team/userpass-mia" } }]);
    expect(column((await plan("team/userpass-mia")).standing, "kind")).toEqual(["link"]);
  });
});

describe("offboarding a role or a token", () => {
  it("deletes a role, and ends the batch tokens of that role alone", async () => {
    await start();
    await world.write("sys/auth/approle", { type: "approle" });
    const loginTo = async (role: string) => {
      const settings = { token_type: "batch", bind_secret_id: false, token_bound_cidrs: "127.0.0.1/32", role_id: role };
      await world.write(`auth/approle/role/${role}`, settings);
      return tokenFrom("auth/approle/login", { role_id: role }, { token: null });
    };
    const tokens = await withoutLineage(async () => [await loginTo("ci"), await loginTo("web")]);
    tokens.push(await loginTo("ci"), await loginTo("web"));
    await expect(offboard("approle")).rejects.toThrow("no entity, login, role");
    const { logins, tokens: listed } = await offboard("auth/approle/role/ci");
    expect(column(listed, "type", "state")).toEqual(["batch revoked"]);
    expect(logins).toEqual([{ kind: "role", name: "auth/approle/role/ci", state: "deleted" }]);
    expect(await Promise.all(tokens.map(works))).toEqual([false, true, false, true]);
    expect(await world.read("auth/approle/role/ci")).toBeUndefined();
    expect((await offboard("auth/approle/role/ci")).clean).toBe(true);
  });

  it("finds the orphans, the webhook and the reads of a token that is already gone", async () => {
    await start();
    const [token, other] = [await login("mia"), await login("mia")];
    const orphan = await tokenFrom("auth/token/create-orphan", {}, token);
    await world.write("secret/rotation/db", { period: "720h", key: "password", webhook_url }, token);
    await world.write("secret/rotate/db");
    await world.write("auth/token/revoke-accessor", { accessor: token.accessor });
    await world.node.core.background.run("token-sweep");
    await world.data("delete", "secret/rotation/db");
    expect((await offboard(token.accessor)).clean).toBe(true);
    expect([await works(orphan), await works(other)]).toEqual([false, true]);
    expect(await due()).toEqual(["secret/data/db"]);
  });

  it("is shown by its login if OpenBao has generated the name of its entity", async () => {
    await start();
    await world.write(`identity/entity/id/${(await login("mia")).entityId}`, { name: "entity_367c013b.0Tk4Zr" });
    expect(column((await plan("userpass-mia")).logins, "name")).toEqual(["userpass-mia"]);
  });

  it("refuses a name that many tokens share, a typo, and a single batch token", async () => {
    await start();
    const [first, batch] = [
      await clientWith(world, ["staff"]),
      await tokenFrom("auth/token/create", { type: "batch", policies: "staff" }),
    ];
    await read(batch, "secret/data/db");
    for (const name of ["token", "root", "userpass-mai", "auth/userpass/users/mai"]) {
      await expect(offboard(name)).rejects.toThrow("no entity, login, role or live token");
    }
    const query = new Map([
      ["operations", ["read"]],
      ["path", ["secret/data/db"]],
    ]);
    const { requests } = (await world.read("sys/audit-search", { query })) as { requests: List };
    await expect(offboard(String(requests[0]?.["token"]))).rejects.toThrow("cannot be ended alone");
    expect(await works(first)).toBe(true);
  });

  it("ends the access when it is repeated after a failure of any commit", async () => {
    for (let failing = 1, isDone = false; !isDone; failing++) {
      await start();
      await world.write("secret/rotation/db", { period: "720h", key: "password" });
      const mia = await login("mia");
      const tokens = [mia, ...(await family(mia))];
      await world.put("api", { key: "k" });
      await read(tokens[3] ?? {}, "secret/data/db", "secret/data/api");
      const { store } = world.node;
      const commit = store.commit.bind(store);
      let commits = 0;
      store.commit = (draft, options) =>
        !draft.guards.some(({ kind }) => kind === "raft-term") && ++commits >= failing
          ? Promise.reject(new Error("the node has died"))
          : commit(draft, options);
      isDone = await offboard(mia.accessor, { rotate: true }).then(
        ({ clean, secrets }) => clean === true && secrets.some(({ state }) => state === "rotated"),
        () => false,
      );
      store.commit = commit;
      later();
      expect(await offboard(mia.accessor, { rotate: true })).toMatchObject({ clean: true });
      expect(await Promise.all(tokens.map(works))).not.toContain(true);
      expect([await currentVersion(world, "db"), await due()]).toEqual([2, ["secret/data/api"]]);
      if (!isDone) await world.node.core.close();
    }
  });
});

describe("offboarding in a namespace", () => {
  const team = { namespace: "team" };

  it("needs sudo, and names the rights that a tenant's administrator lacks", async () => {
    await start(team);
    await world.write("secret/rotation/db", { period: "720h", key: "password" }, team);
    const mia = await login("mia", team);
    await read(mia, "secret/data/db");
    const admin = await clientWith(world, ["admin"], team);
    let policy = "";
    const grant = async (path: string, ...capabilities: string[]) => {
      policy += rule(path, ...capabilities);
      await world.policy("admin", policy, team);
    };
    await grant("sys/offboard/*", "update");
    await expect(offboard("mia", {}, admin)).rejects.toThrow("permission denied");
    await grant("sys/offboard/*", "sudo");
    expect((await offboard("mia", {}, admin)).not_searched).toEqual([expect.stringContaining("sys/audit-tail")]);
    expect(await works(mia)).toBe(false);
    await grant("sys/audit-tail", "read", "sudo");
    expect(column((await offboard("mia", { rotate: true }, admin)).secrets, "detail")).toEqual([
      expect.stringMatching(/^not rotated: permission denied/),
    ]);
    expect(await due()).toEqual(["team/secret/data/db"]);
    await grant("secret/*", "update");
    expect((await offboard("mia", { rotate: true }, admin)).clean).toBe(true);
    expect(await due()).toEqual([]);
  });

  it("cannot end a token of the namespace above, and says so", async () => {
    await start(team);
    await world.policy("above", rule("team/*", "read"));
    const above = await tokenFrom("auth/token/create", { policies: "above" });
    await read({ ...above, ...team }, "secret/data/db");
    expect((await offboard(above.accessor, {}, team)).problems).toEqual([expect.stringContaining("above this one")]);
    expect(await works(above)).toBe(true);
  });

  it("has not ended while a namespace below is sealed", async () => {
    await start();
    await login("mia");
    await world.write("sys/namespaces/team", { seal: 'seal "shamir" { shares = 1\n threshold = 1 }' });
    expect((await offboard("mia")).problems).toEqual([expect.stringContaining("team/ is sealed")]);
    await expect(offboard("team/userpass-mia")).rejects.toThrow("sealed");
  });

  it("ends the access in a locked namespace, whose secrets it cannot search", async () => {
    await start(team);
    const mia = await login("mia", team);
    const locked = await world.write("sys/namespaces/api-lock/lock/team");
    expect((await offboard("team/userpass-mia")).not_searched).toEqual([expect.stringContaining("team/ is locked")]);
    await world.write("sys/namespaces/api-lock/unlock/team", { unlock_key: locked?.["unlock_key"] });
    expect(await works(mia)).toBe(false);
  });
});

describe("the name of a link in the audit trail", () => {
  it("offboards that link, and leaves its owner alone", async () => {
    await start();
    const mia = await login("mia");
    await writeLink(world, { ...vault.fields(), direction: "push", adopt: true }, mia);
    await runLink(world, 5);
    expect((await offboard("link-cloud")).problems).toEqual([]);
    expect(await world.read("sys/standing")).toMatchObject({ items: [{ state: "stopped" }] });
    expect(await works(mia)).toBe(true);
  });
});

describe("a revocation by path", () => {
  it("stops the earlier links of that login, also after its own row is deleted", async () => {
    await start();
    const push = async (client: CallOptions) =>
      writeLink(world, { ...vault.fields(), direction: "push", adopt: true }, client);
    await push(await tokenFrom("auth/token/create", {}, await login("mia")));
    const listed = async () => ((await world.read("sys/standing")) as { items: List }).items;
    const state = async () => (await listed())[0]?.["state"];
    await world.write("sys/leases/revoke-prefix/auth/userpass/login/bob", { sync: false });
    expect(await state()).toBe("running");
    await world.write("sys/leases/revoke-prefix/auth/userpass/login/mia", { sync: false });
    expect(await state()).toBe("stopped");
    await push(await login("mia"));
    expect(await state()).toBe("running");
    await world.write("sys/leases/revoke-prefix/auth/userpass/login/mia", { sync: false });
    world.time.jumpWall(33 * 86_400_000);
    await runLink(world, 1);
    expect(column(await listed(), "state", "reason")).toEqual(["stopped the tokens of its owner were revoked"]);
  });
});
