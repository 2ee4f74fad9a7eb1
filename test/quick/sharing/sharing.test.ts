/** Shares with people and applications, against a whole core. */
import { CATALOGUE } from "@strongroom/catalogue";
import {
  accessTo,
  markDue,
  readsBy,
  requireApproval,
  share,
  shareWithApplication,
  unshare,
} from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";
import { application, DB, editor, HOUR_MS, PROD, PROD_DB, SHOP, viewer, withAnn } from "./shop.ts";

describe("a share", () => {
  it("shows the later end if two merged people had it", async () => {
    const office = await withAnn();
    const { data } = await office.write("identity/entity", { name: "bob" });
    // Each person has one lasting share, so the order of their IDs does not matter.
    const ends = { "a/viewer:ann": {}, "a/viewer:bob": { ttl: 60 }, "b/viewer:ann": { ttl: 60 }, "b/viewer:bob": {} };
    for (const [path, end] of Object.entries(ends)) await office.write(`sys/shares/secret/team/${path}`, end);
    await office.write("identity/entity/merge", {
      from_entity_ids: [data?.["id"]],
      to_entity_id: office.ids.get("ann"),
    });
    for (const name of ["a", "b"])
      expect(await office.read(`sys/shares/secret/team/${name}/viewer:ann`)).toMatchObject({ expiration: "" });
  });

  it.each([
    ["", "secret/", "secret/data/", "secret/metadata/"],
    ["", "old/", "old/", "old/"],
    ["bank/", "secret/", "secret/data/", "secret/metadata/"],
  ])(
    "lets a viewer find and open the folder, and shows no name beside it (%s%s)",
    async (namespace, mount, values, names) => {
      const office = await withAnn(namespace);
      const { notes } = await share(office.api, viewer("Ann", folder(`${mount}team/a`)));
      expect(notes).toEqual([]);
      expect(await office.names("ann", names)).toEqual(["team/"]);
      expect(await office.names("ann", names, { scan: "true" })).not.toContain("payroll");
      expect(await office.names("ann", `${names}team/`)).toEqual(["a/"]);
      expect(await office.names("ann", `${names}team/a/`)).toEqual(["key"]);
      expect(await office.tries("ann", "read", `${values}team/a/key`)).toBe("allowed");
      expect(await office.tries("ann", "update", `${values}team/a/key`)).toBe("denied");
      expect(await office.tries("ann", "read", `${values}team/b/key`)).toBe("denied");
      expect(await office.tries("ann", "list", `${names}team/b/`)).toBe("denied");
    },
  );

  it("gives an editor each operation of each route of a secret, and a viewer those that read", async () => {
    const office = await withAnn();
    await office.person("bob");
    await share(office.api, editor("ann"));
    await share(office.api, viewer("bob"));
    const routes = CATALOGUE.find(({ type, options }) => type === "kv" && options)?.routes.filter(({ pattern }) =>
      pattern.endsWith("/*path"),
    );
    expect(routes?.length).toBeGreaterThan(10);
    for (const { pattern, operations } of routes ?? []) {
      const of = async (who: string, name: string) => {
        const body = { token: office.tokenOf(who), path: `secret/${pattern.replace("*path", name)}` };
        return (await office.write("sys/capabilities", body)).data?.["capabilities"];
      };
      expect(await of("ann", "shop/x"), pattern).toEqual(expect.arrayContaining([...operations]));
      const reading = operations.filter((each) => each === "read" || each === "list");
      expect(
        [(await of("bob", "shop/x")) ?? ""]
          .flat()
          .filter((each) => each !== "scan" && each !== "deny")
          .sort(),
        pattern,
      ).toEqual(reading.sort());
      expect(await of("ann", "shopping/x"), pattern).toEqual(["deny"]);
    }
    expect(await office.tries("ann", "update", "secret/move/shop/db", { destination: "secret/shop/db2" })).toBe(
      "allowed",
    );
  });

  it("reaches the members of a group, and a user who has never logged in", async () => {
    const office = await withAnn();
    await office.group("support", [], "ann");
    await office.write("auth/userpass/users/carl", { password: "pw" });
    await share(office.api, viewer("support"));
    await share(office.api, viewer("carl"));
    await office.logIn("carl");
    for (const who of ["ann", "carl"]) expect(await office.tries(who, "read", DB)).toBe("allowed");
    await office.group("ann", []);
    await expect(share(office.api, viewer("ann"))).rejects.toThrow("has several meanings");
    await expect(share(office.api, viewer("nobody"))).rejects.toThrow("Invite only a person without a login");
  });

  it.each(["ann", "support"])("with %s ends after its time, and leaves a lasting role", async (name) => {
    const office = await withAnn();
    await office.group("support", [], "ann");
    await share(office.api, viewer(name));
    await share(office.api, { ...editor(name), ttlSeconds: 8 * 3600 });
    await expect(share(office.api, { ...viewer(name), ttlSeconds: 60 })).rejects.toThrow("without an end");
    await share(office.api, viewer("support", PROD));
    office.cluster.time.advance(8 * HOUR_MS - 1000);
    expect(await office.tries("ann", "update", PROD_DB)).toBe("allowed");
    office.cluster.time.advance(2000);
    expect([await office.tries("ann", "update", DB), await office.tries("ann", "read", DB)]).toEqual([
      "denied",
      "allowed",
    ]);
    await share(office.api, editor(name));
    office.cluster.time.advance(9 * HOUR_MS);
    expect(await office.tries("ann", "update", DB)).toBe("allowed");
  });

  it("changes the role, does nothing when it is repeated, and nothing in a plan", async () => {
    const office = await withAnn();
    expect((await share(office.api, { ...editor("ann"), plans: true })).steps).toHaveLength(1);
    expect(await office.objects()).toEqual([]);
    await share(office.api, editor("ann"));
    expect((await share(office.api, editor("ann"))).steps).toEqual([]);
    await share(office.api, viewer("ann"));
    expect([await office.tries("ann", "update", DB), await office.tries("ann", "read", DB)]).toEqual([
      "denied",
      "allowed",
    ]);
  });

  it.each([
    ["a gate", rule("secret/data/*", ["list"], GATE), "gated"],
    ["a wrapping", rule("secret/*", ["list"], 'min_wrapping_ttl = "1m"'), "denied"],
    ["a parameter", rule("secret/data/*", ["list"], 'required_parameters = ["version"]'), "denied"],
    ["a rule without capabilities", rule("secret/data/*", []), "denied"],
    ["no narrower rule that only lacks the capability", rule(DB, ["list"]), "allowed"],
  ])("is held by %s of a later member", async (_, policy, outcome) => {
    const office = await withAnn();
    await office.group("support", [], "ann");
    await share(office.api, editor("support"));
    await office.policy("careful", policy);
    await office.person("bob", "careful");
    await office.group("support", [], "ann", "bob");
    for (const operation of ["read", "update"] as const)
      expect([await office.tries("bob", operation, DB), await office.tries("ann", operation, DB)]).toEqual([
        outcome,
        "allowed",
      ]);
  });

  it.each([
    ["a plain rule", "secret/data/*"],
    ["a rule with +", "secret/data/+/prod/*"],
    ["the same pattern", "secret/data/shop/*"],
    ["a template", "secret/data/{{identity.entity.metadata.closed}}*"],
  ])("gives nothing under the deny of %s, also for a group of the person", async (_, pattern) => {
    const office = await withAnn();
    await office.policy("closed", rule(pattern, ["deny"]));
    await office.person("bob", "closed");
    await office.write(`identity/entity/id/${office.ids.get("bob")}`, { metadata: { closed: "sho" } });
    await office.group("inner", [], "bob");
    await office.write("identity/group/name/outer", { member_group_ids: [office.ids.get("inner")] });
    for (const name of ["bob", "outer"]) await share(office.api, viewer(name));
    expect([
      await office.tries("bob", "read", PROD_DB),
      await office.tries("bob", "list", "secret/metadata/shop/"),
    ]).toEqual(["denied", "allowed"]);
  });

  it("leaves a narrower deny in force, also for a scan", async () => {
    const office = await Office.open();
    await office.policy(
      "closed",
      rule("secret/data/shop/prod/*", ["deny"]),
      rule("secret/metadata/shop/prod/*", ["deny"]),
    );
    await office.person("bob", "closed");
    await share(office.api, editor("bob"));
    expect([await office.tries("bob", "read", DB), await office.tries("bob", "read", PROD_DB)]).toEqual([
      "allowed",
      "denied",
    ]);
    expect(await office.names("bob", "secret/metadata/shop/", { scan: "true" })).toEqual(["db"]);
  });

  it("takes no right from an administrator in the group, and keeps none for a former one", async () => {
    const office = await withAnn();
    await office.policy("admin", rule("*", ALL));
    await office.person("ada");
    await office.group("admins", ["admin"], "ada");
    await office.group("everyone", [], "ada", "ann");
    await share(office.as("ada"), viewer("everyone"));
    expect([await office.tries("ada", "update", DB), await office.tries("ann", "update", DB)]).toEqual([
      "allowed",
      "denied",
    ]);
    expect(await office.names("ada", "secret/metadata/")).toEqual(["payroll", "shop/", "shopping/", "team/"]);
    expect(await office.names("ann", "secret/metadata/")).toEqual(["shop/"]);
    await office.group("admins", ["admin"]);
    expect([await office.tries("ada", "update", DB), await office.tries("ada", "read", DB)]).toEqual([
      "denied",
      "allowed",
    ]);
    await unshare(office.api, viewer("everyone"));
    expect(await office.objects()).toEqual([]);
  });

  it("leaves no right behind when a policy is narrowed, and blocks none that comes later", async () => {
    const office = await withAnn();
    await office.policy("dev", rule("secret/*", ALL));
    await office.person("bob");
    await office.group("dev", ["dev"], "ann", "bob");
    await office.group("support", [], "ann");
    await share(office.api, viewer("support"));
    await office.policy("dev");
    expect([await office.tries("bob", "read", DB), await office.tries("ann", "update", DB)]).toEqual([
      "denied",
      "denied",
    ]);
    await office.policy("all", rule("*", ALL));
    await office.group("on-call", ["all"]);
    await office.write(`identity/membership/${office.ids.get("on-call")}/${office.ids.get("ann")}`, { ttl: 60 });
    expect(await office.tries("ann", "update", DB)).toBe("allowed");
  });

  it("of a subfolder takes nothing from the editor of the folder, in either order", async () => {
    for (const order of [1, -1]) {
      const office = await withAnn();
      await office.group("everyone", [], "ann");
      for (const wish of [editor("ann"), viewer("everyone", PROD)].toSorted(() => order)) await share(office.api, wish);
      expect(await office.tries("ann", "update", PROD_DB)).toBe("allowed");
    }
  });

  it("meets the protections that a policy meets, and lifts no gate of a twin route", async () => {
    const office = await withAnn();
    await office.policy("own", rule("secret/destroy/*", ["update"]));
    await office.person("bob", "own");
    await share(office.api, editor("bob"));
    await requireApproval(office.api, { folder: PROD, approvers: ["ann"] });
    const destroy = (name: string) => office.tries("bob", "update", `secret/destroy/shop/${name}`, { versions: [1] });
    expect([await destroy("prod/db"), await office.tries("bob", "delete", PROD_DB)]).toEqual(["gated", "gated"]);
    await office.policy("own", rule("secret/data/*", ["read"], GATE));
    expect(await destroy("db")).toBe("gated");
  });

  it("is explained, and is among the rules that the console gets", async () => {
    const office = await withAnn();
    await share(office.api, viewer("ann"));
    const { data } = await office.write("sys/policies/explain", {
      token: office.tokenOf("ann"),
      path: DB,
      operation: "read",
    });
    expect(JSON.stringify(data)).toContain("the share of secret/shop/ with userpass-ann grants it");
    expect(await office.as("ann").send({ operation: "read", path: "sys/internal/ui/resultant-acl" })).toMatchObject({
      data: { glob_paths: { "secret/data/shop/": { capabilities: ["read"] } } },
    });
  });

  it("ends with its policy or its mount, and does not come back with another mount at that path", async () => {
    const office = await Office.open();
    await office.policy("own");
    await office.person("bob", "own");
    await share(office.api, viewer("policy:own"));
    expect(await office.tries("bob", "read", DB)).toBe("allowed");
    await office.api.send({ operation: "delete", path: "sys/policies/acl/own" });
    expect(await office.tries("bob", "read", DB)).toBe("denied");
    await share(office.api, viewer("bob"));
    await office.cluster.sweepDuring(office.api.send({ operation: "delete", path: "sys/mounts/secret" }));
    await office.write("sys/mounts/secret", { type: "kv-v2" });
    expect([await office.tries("bob", "read", DB), await office.objects()]).toEqual(["denied", []]);
  });
});

describe("the list of a folder", () => {
  it("has its shares, those around it, and the access of other policies", async () => {
    const office = await withAnn();
    await office.policy("reader", rule("secret/data/*", ["read"]));
    await office.person("bob");
    await office.group("auditors", ["reader"], "bob");
    await share(office.api, { ...editor("ann"), ttlSeconds: 60 });
    await share(office.api, viewer("ann", folder("secret/")));
    await shareWithApplication(office.api, application("web"));
    const { shares, others, notes, verdict } = await accessTo(office.api, SHOP);
    expect(shares.map(({ name, role, folder: at, end }) => [name, role, at, end === "never"])).toEqual([
      ["userpass-ann", "viewer", "secret/", true],
      ["userpass-ann", "editor", "secret/shop/", false],
      ["web", "viewer", "secret/shop/", true],
    ]);
    expect(others.map(({ kind, name, writes }) => [kind, name, writes])).toEqual([
      ["person", "userpass-bob", false],
      ["group", "auditors", false],
      ["token", "root", true],
    ]);
    expect([notes, verdict]).toEqual([[], { answer: "yes" }]);
  });
});

describe("taking a share back", () => {
  it("finds it after a merge", async () => {
    const office = await withAnn();
    await share(office.api, editor("ann"));
    const { data } = await office.write("identity/entity", { name: "ann@company" });
    await office.write("identity/entity/merge", {
      from_entity_ids: [office.ids.get("ann")],
      to_entity_id: data?.["id"],
    });
    expect(await office.tries("ann", "update", DB)).toBe("allowed");
    await share(office.api, viewer("ann"));
    expect([await office.tries("ann", "update", DB), await office.objects()]).toEqual([
      "denied",
      ["secret/shop/viewer:entity:ann@company"],
    ]);
    expect((await unshare(office.api, viewer("ann"))).verdict).toEqual({ answer: "yes" });
    expect(await office.tries("ann", "read", DB)).toBe("denied");
  });

  it("judges the person who has the name now, and lists a role that may admit her", async () => {
    const office = await withAnn();
    await share(office.api, editor("ann"));
    await office.api.send({ operation: "delete", path: `identity/entity/id/${office.ids.get("ann")}` });
    await office.logIn("ann");
    await office.policy("reader", rule("secret/data/*", ["read"]));
    await office.group("readers", ["reader"], "ann");
    const verdict = async () => (await unshare(office.api, viewer("ann"))).verdict;
    expect(await verdict()).toMatchObject({ answer: "no" });
    await office.group("readers", ["reader"]);
    await office.write("sys/auth/jwt", { type: "jwt" });
    await office.write("auth/jwt/role/staff", {
      role_type: "jwt",
      user_claim: "sub",
      bound_audiences: "a",
      token_policies: "reader",
    });
    expect(await verdict()).toEqual({ answer: "yes" });
    const { accessor } = (await office.read("sys/auth/jwt")) ?? {};
    await office.write("identity/entity-alias", {
      name: "a1",
      mount_accessor: accessor,
      canonical_id: office.ids.get("ann"),
    });
    expect(await unshare(office.api, viewer("ann"))).toMatchObject({
      verdict: { answer: "yes" },
      review: [expect.stringContaining("auth/jwt/role/staff can read")],
    });
  });

  it("ends the access, and says whether another way remains", async () => {
    const office = await withAnn();
    await office.group("support", [], "ann");
    for (const name of ["ann", "support"]) await share(office.api, viewer(name));
    expect((await unshare(office.api, viewer("ann"))).verdict).toEqual({
      answer: "no",
      reasons: ["the person userpass-ann can still read through the share of secret/shop/ with the group support"],
    });
    expect((await unshare(office.api, viewer("support"))).verdict).toEqual({ answer: "yes" });
    expect([await office.tries("ann", "read", DB), await office.objects()]).toEqual(["denied", []]);
  });

  it.each([
    ["", "secret/shop", "secret/data/"],
    ["bank/", "old/shop", "old/"],
  ])("marks as due what was read and is still current, and nothing else (%s%s)", async (namespace, path, values) => {
    const office = await withAnn(namespace);
    const at = folder(path);
    await share(office.api, viewer("ann", at));
    await share(office.api, viewer("ann", folder(path.replace("shop", "team"))));
    for (const name of ["shop/db", "team/a/key"]) await office.tries("ann", "read", values + name);
    const { from } = await unshare(office.api, viewer("ann", at));
    const reads = await readsBy(office.api, at, from);
    expect([reads.paths, reads.verdict]).toEqual([[`${values}shop/db`], { answer: "yes" }]);
    expect(await markDue(office.api, reads)).toEqual([`${values}shop/db`]);
    const due = async () => JSON.stringify(await office.read("sys/expiring")).match(/shop\/db|team\/a|mark-due/g) ?? [];
    expect(new Set(await due())).toEqual(new Set(["shop/db"]));
    await office.write(
      `${values}shop/db`,
      at.hasVersions ? { data: { password: "second value" } } : { password: "second value" },
    );
    expect(await due()).toEqual([]);
    expect(await office.tries("ann", "read", `${values}team/a/key`)).toBe("allowed");
  });
});

describe("an application", () => {
  it("gets a token with exactly the folder, which outlives its maker's login and ends with the share", async () => {
    const office = await Office.open();
    await office.policy("admin", rule("*", ALL));
    await office.policy("default", rule("secret/data/payroll", ["read"]), rule("auth/token/lookup-self", ["read"]));
    await office.person("ada");
    await office.group("admins", ["admin"], "ada");
    const { credential, command } = await shareWithApplication(office.as("ada"), application("web"));
    const token = credential.token ?? "";
    expect(command).toBe(`VAULT_ADDR=https://node:8200 VAULT_TOKEN=${token} strongroom run secret/shop/ -- PROGRAM`);
    await office.cluster.sweepDuring(
      office.as("ada").send({ operation: "update", path: "auth/token/revoke-self", body: {} }),
    );
    expect(await office.tries(token, "read", DB)).toBe("allowed");
    expect(await office.tries(token, "update", DB)).toBe("denied");
    expect(await office.tries(token, "read", "secret/data/payroll")).toBe("denied");
    const { from, verdict } = await office.cluster.sweepDuring(unshare(office.api, viewer("web")));
    expect([verdict, (await readsBy(office.api, SHOP, from)).paths]).toEqual([{ answer: "yes" }, [DB]]);
    await shareWithApplication(office.api, application("web"));
    expect(await office.tries(token, "read", "auth/token/lookup-self")).toBe("denied");
  });

  it("gets an AppRole, whose logins end with the share", async () => {
    const office = await Office.open();
    const { credential, command } = await shareWithApplication(office.api, application("web", "approle"));
    expect(command).toContain("-method=approle -login=role_id=");
    const timed = { ...application("web", "approle"), ttlSeconds: 3600 };
    const [further, short] = [
      await shareWithApplication(office.api, application("web", "approle")),
      await shareWithApplication(office.api, timed),
    ];
    expect([further, short].map((each) => each.credential.role_id === credential.role_id)).toEqual([true, false]);
    const logIn = () => office.write("auth/approle/login", credential);
    const token = (await logIn()).auth?.client_token ?? "";
    expect([await office.tries(token, "read", DB), await office.tries(token, "read", "secret/data/payroll")]).toEqual([
      "allowed",
      "denied",
    ]);
    await shareWithApplication(office.api, { ...application("web", "approle"), folder: PROD });
    await office.cluster.sweepDuring(unshare(office.api, viewer("web")));
    expect(await office.tries(token, "read", DB)).toBe("denied");
    await expect(logIn()).rejects.toThrow("invalid");
    expect(await office.names(office.cluster.node.rootToken, "auth/approle/role/")).toEqual(["web.3"]);
  });

  it.each([
    [
      "kubernetes",
      "kubernetes",
      "shop/web",
      { bound_service_account_names: ["web"], bound_service_account_namespaces: ["shop"] },
    ],
    ["github", "jwt", "4711@live", { bound_claims: { repository_id: "4711", ref: "refs/heads/live" } }],
    ["gitlab", "jwt", "4711", { bound_claims: { project_id: "4711", ref_protected: "true" } }],
  ] as const)("gets a role for %s that admits only its subject", async (method, type, subject, settings) => {
    const office = await Office.open();
    const wish = { ...application("web", method), subject };
    await expect(shareWithApplication(office.api, wish)).rejects.toThrow("must set it up");
    await office.write(`sys/auth/${method}`, { type });
    await expect(shareWithApplication(office.api, { ...wish, subject: "*" })).rejects.toThrow("needs a subject");
    expect(await office.objects()).toEqual([]);
    expect((await shareWithApplication(office.api, wish)).command).toContain(`-method=${type}`);
    expect(await office.read(`auth/${method}/role/web`)).toMatchObject({
      ...settings,
      token_policies: (await office.objects()).slice(1),
    });
    await unshare(office.api, viewer("web"));
    expect(await office.read(`auth/${method}/role/web`)).toBeUndefined();
  });
});
