/** Shares with people and applications, against a whole core. */
import { CATALOGUE } from "@strongroom/catalogue";
import {
  type Api,
  accessTo,
  markDue,
  readsBy,
  requireApproval,
  share,
  shareWithApplication,
  unshare,
} from "@strongroom/sharing";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";
import { application, DB, editor, HOUR_MS, PROD, PROD_DB, SHOP, viewer, withAnn } from "./shop.ts";

describe("a share", () => {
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
    await expect(share(office.api, viewer("ann"))).rejects.toThrow("person:ann, group:ann");
    await expect(share(office.api, viewer("nobody"))).rejects.toThrow("Invite the person first");
  });

  it.each(["ann", "support"])("with %s ends after its time, and leaves a lasting role", async (name) => {
    const office = await withAnn();
    await office.group("support", [], "ann");
    await share(office.api, viewer(name));
    await share(office.api, { ...editor(name), ttlSeconds: 8 * 3600 });
    await expect(share(office.api, { ...viewer(name), ttlSeconds: 60 })).rejects.toThrow("without an end");
    // Another share makes its policy be written again.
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
    expect((await share(office.api, { ...editor("ann"), plans: true })).steps).toHaveLength(2);
    expect(await office.objects()).toEqual([]);
    await share(office.api, editor("ann"));
    expect((await share(office.api, editor("ann"))).steps).toEqual([]);
    await share(office.api, viewer("ann"));
    expect([await office.tries("ann", "update", DB), await office.tries("ann", "read", DB)]).toEqual([
      "denied",
      "allowed",
    ]);
  });

  it("keeps an enclosing gate, and names one that the recipient does not have", async () => {
    const office = await withAnn();
    await office.policy("careful", rule("secret/data/*", ["read"], GATE));
    await office.person("bob", "careful");
    expect((await share(office.api, editor("bob"))).notes).toEqual(["The share keeps the gate of the policy careful."]);
    expect(await office.tries("bob", "read", DB)).toBe("gated");
    expect((await share(office.api, viewer("ann"))).notes).toEqual([
      expect.stringContaining("careful has a gate here"),
    ]);
  });

  it("is refused if the gate that it keeps would hold what an enclosing share allows", async () => {
    const office = await withAnn();
    await office.policy("careful", rule("secret/data/*", ["read"], GATE));
    await office.person("bob");
    await office.group("support", [], "bob");
    await share(office.api, viewer("support"));
    await office.group("watched", ["careful"], "bob");
    await expect(share(office.api, editor("bob", PROD))).rejects.toThrow("would then also hold what the share of");
    expect(await office.tries("bob", "read", PROD_DB)).toBe("allowed");
  });

  it.each([
    ["a plain rule", "secret/data/*"],
    ["a rule with +", "secret/data/+/prod/*"],
    ["the same pattern", "secret/data/shop/*"],
    ["a template", "secret/data/{{identity.entity.metadata.closed}}*"],
  ])("is refused under the deny of %s, also for a group of the person", async (_, pattern) => {
    const office = await withAnn();
    await office.policy("closed", rule(pattern, ["deny"]));
    await office.person("bob", "closed");
    await office.write(`identity/entity/id/${office.ids.get("bob")}`, { metadata: { closed: "sho" } });
    await office.group("inner", [], "bob");
    await office.write("identity/group/name/outer", { member_group_ids: [office.ids.get("inner")] });
    for (const name of ["bob", "outer"])
      await expect(share(office.api, viewer(name))).rejects.toThrow(/policy closed denies that to userpass-bob/);
    expect(await office.objects()).toEqual([]);
    await share(office.api, viewer("ann"));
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

  it("copies the rights of a person's own policy only if it is told to", async () => {
    const office = await withAnn();
    await office.policy("writer", rule("secret/data/*", ["read", "update"]));
    await office.person("bob", "writer");
    await office.group("everyone", [], "ann", "bob");
    expect((await share(office.api, viewer("bob"))).notes).toEqual([
      expect.stringContaining("through the policy writer"),
    ]);
    await expect(share(office.api, viewer("everyone"))).rejects.toThrow("userpass-bob would lose rights");
    await share(office.api, { ...viewer("everyone"), copiesRights: true });
    expect([await office.tries("bob", "update", DB), await office.tries("ann", "update", DB)]).toEqual([
      "allowed",
      "denied",
    ]);
    await office.policy("writer");
    expect((await accessTo(office.api, SHOP)).notes).toEqual([
      expect.stringContaining("out of date"),
      expect.stringContaining("out of date"),
    ]);
    await share(office.api, viewer("everyone"));
    expect(await office.tries("bob", "update", DB)).toBe("denied");
  });

  it("of a subfolder takes nothing from the editor of the folder, in either order", async () => {
    for (const order of [1, -1]) {
      const office = await withAnn();
      await office.group("everyone", [], "ann");
      for (const wish of [editor("ann"), viewer("everyone", PROD)].toSorted(() => order)) await share(office.api, wish);
      expect(await office.tries("ann", "update", PROD_DB)).toBe("allowed");
    }
  });

  it("reports a later deny that it overrides", async () => {
    const office = await withAnn();
    await share(office.api, viewer("ann"));
    await office.policy("closed", rule("secret/data/*", ["deny"]));
    await office.group("contractors", ["closed"], "ann");
    expect((await accessTo(office.api, SHOP)).notes).toEqual([expect.stringContaining("would be refused today")]);
  });

  it.each([
    ["a line was added", (text: string) => text + rule("secret/data/payroll", ["read"])],
    ["the text was replaced", () => rule("secret/data/shop/*", ["read", "update"])],
  ])("never overwrites or deletes its policy after %s", async (_, edit) => {
    const office = await withAnn();
    await share(office.api, editor("ann"));
    const [name = ""] = await office.objects();
    const text = async () => (await office.read(`sys/policies/acl/${name}`))?.["policy"] ?? "";
    const edited = edit(await text());
    await office.policy(name, edited);
    await expect(share(office.api, editor("ann"))).rejects.toThrow("edited by hand");
    await office.person("bob");
    expect((await requireApproval(office.api, { folder: SHOP, approvers: ["bob"] })).notes).toEqual([
      expect.stringContaining("edited by hand"),
    ]);
    const access = await accessTo(office.api, SHOP);
    expect(access.notes).toEqual([expect.stringContaining("edited by hand")]);
    expect(access.ungated?.map((each) => each.name)).toContain("userpass-ann");
    expect((await unshare(office.api, editor("ann"))).verdict).toEqual({ answer: "yes" });
    expect([await text(), await office.tries("ann", "read", DB)]).toEqual([edited, "denied"]);
  });

  it("is completed by a second run, wherever the first was interrupted", async () => {
    for (let writes = 0, isDone = false; !isDone; writes++) {
      const office = await withAnn();
      await office.policy("admin", rule("*", ALL));
      await office.group("admins", ["admin"], "ann");
      await office.group("everyone", [], "ann");
      let left = writes;
      const failing: Api = {
        ...office.api,
        send: (call) =>
          call.operation === "update" && call.path !== "sys/policies/diff" && left-- === 0
            ? Promise.reject(new Error("cut"))
            : office.api.send(call),
      };
      isDone = await share(failing, viewer("everyone")).then(
        () => true,
        () => false,
      );
      expect(await office.tries("ann", "update", DB)).toBe("allowed");
      await share(office.api, viewer("everyone"));
      expect(await office.objects()).toHaveLength(4);
    }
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
      ["web", "viewer", "secret/shop/", false],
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
    expect([[...reads.versions.keys()], reads.verdict]).toEqual([[`${values}shop/db`], { answer: "yes" }]);
    expect(await markDue(office.api, at, reads)).toEqual([`${values}shop/db`]);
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
    expect(command).toBe(`VAULT_ADDR=https://node:8200 VAULT_TOKEN=${token} strongroom run secret/shop/db -- PROGRAM`);
    await office.cluster.sweepDuring(
      office.as("ada").send({ operation: "update", path: "auth/token/revoke-self", body: {} }),
    );
    expect(await office.tries(token, "read", DB)).toBe("allowed");
    expect(await office.tries(token, "update", DB)).toBe("denied");
    expect(await office.tries(token, "read", "secret/data/payroll")).toBe("denied");
    const { from, verdict } = await office.cluster.sweepDuring(unshare(office.api, viewer("web")));
    expect([verdict, [...(await readsBy(office.api, SHOP, from)).versions.keys()]]).toEqual([{ answer: "yes" }, [DB]]);
    await shareWithApplication(office.api, application("web"));
    expect(await office.tries(token, "read", "auth/token/lookup-self")).toBe("denied");
  });

  it("gets an AppRole, whose logins end with the share", async () => {
    const office = await Office.open();
    const { credential, command } = await shareWithApplication(office.api, application("web", "approle"));
    expect(command).toContain("-method=approle -login=role_id=");
    const timed = { ...application("web", "approle"), ttlSeconds: 3600 };
    await expect(shareWithApplication(office.api, timed)).rejects.toThrow("earlier credentials");
    const logIn = () => office.write("auth/approle/login", credential);
    const token = (await logIn()).auth?.client_token ?? "";
    expect([await office.tries(token, "read", DB), await office.tries(token, "read", "secret/data/payroll")]).toEqual([
      "allowed",
      "denied",
    ]);
    await expect(shareWithApplication(office.api, { ...application("web", "approle"), folder: PROD })).rejects.toThrow(
      "gives other access",
    );
    await office.cluster.sweepDuring(unshare(office.api, viewer("web")));
    expect(await office.tries(token, "read", DB)).toBe("denied");
    await expect(logIn()).rejects.toThrow("invalid");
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
    await expect(shareWithApplication(office.api, wish)).rejects.toThrow("Set up the login");
    await office.write(`sys/auth/${method}`, { type });
    await expect(shareWithApplication(office.api, { ...wish, subject: "*" })).rejects.toThrow("needs a subject");
    expect(await office.objects()).toEqual([]);
    expect((await shareWithApplication(office.api, wish)).command).toContain(`-method=${type}`);
    expect(await office.read(`auth/${method}/role/web`)).toMatchObject({
      ...settings,
      token_policies: await office.objects(),
    });
    await unshare(office.api, viewer("web"));
    expect(await office.read(`auth/${method}/role/web`)).toBeUndefined();
  });
});
