/** The plans of moves, restores, shares and protections end as their runs do. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list"]';
const GATE = 'control_group = { factor "s" { identity { group_names = ["sec"] approvals = 1 } } }';

/** `prod/` is protected. It and `dev/` each have one secret, and one in the trash. */
async function open(): Promise<Site> {
  const site = await Site.open();
  const bob = await site.person("bob");
  await site.person("ann");
  await site.write("identity/group/name/sec", { member_entity_ids: [bob.id] });
  await site.write("auth/userpass/users/new", { password: "a long enough password" });
  for (const folder of ["dev", "prod"]) {
    for (const name of ["db", "old"]) await site.put(`${folder}/${name}`);
    await site.call("delete", `secret/metadata/${folder}/old`);
  }
  await site.write("sys/protections/secret/prod", { approvers: ["bob"] });
  return site;
}

/** Returns a login that may do all with secrets and shares, but has `limit` on `path`. */
async function lead(site: Site, path = "secret/*", limit = ""): Promise<string> {
  const rules = Object.entries({ "secret/*": "", "sys/shares/*": "", [path]: limit });
  await site.policy("lead", rules.map(([name, more]) => `path "${name}" {\n${ALL}\n${more}\n}\n`).join(""));
  return (await site.person("lead", ["lead"])).token;
}

/** Returns all that the plan has printed, and the exit codes of the plan and of the run after it. */
async function planAndRun(site: Site, line: string, token = site.node.rootToken) {
  const before = await site.node.store.rows();
  const { code, out, err } = await site.run({ line: `${line} -plan`, token });
  expect(await site.node.store.rows()).toEqual(before);
  return { text: out + err, codes: [code, (await site.run({ line, token })).code] };
}

describe("a plan", () => {
  it("is refused by a protection if its token cannot ask for approval, and passes in an emergency", async () => {
    const site = await open();
    for (const line of [
      "kv move secret/dev/ secret/prod/new/",
      "kv move -one-by-one secret/dev/ secret/prod/new/",
      "kv move secret/prod/ secret/free/",
      "kv move secret/prod/db secret/free",
      "trash restore -yes secret/prod/",
      "trash restore secret/prod/old",
      "kv unprotect secret/prod",
    ]) {
      const text = expect.stringContaining("is protected, and only a login can ask");
      expect(await planAndRun(site, line), line).toEqual({ text, codes: [2, 2] });
    }
    expect((await planAndRun(site, "trash restore -emergency=now secret/prod/old")).codes).toEqual([0, 0]);
  });

  it("is refused if it would undelete a version in a protected folder", async () => {
    const site = await open();
    const token = await site.token("job", { "secret/data/dev/*": "delete" });
    await site.call("delete", "secret/data/dev/db", { token });
    await site.write("sys/protections/secret/dev", { approvers: ["bob"] });
    const result = await planAndRun(site, "trash restore -yes -since=10m -by=token-job");
    expect(result).toEqual({
      text: expect.stringContaining("Not possible now: secret/dev/ is protected"),
      codes: [2, 2],
    });
  });

  it("names the approval that a login must ask for", async () => {
    const site = await open();
    for (const [line, gated] of [
      ["trash restore -yes secret/dev/", "secret/data/dev/old"],
      ["trash restore secret/prod/old", undefined],
      ["kv move secret/dev/ secret/test/", "secret/move/dev*"],
      ["kv protect secret/prod bob ann", undefined],
      ["kv unprotect secret/prod", undefined],
    ] as const) {
      const token = await lead(site, gated, gated && GATE);
      const text = expect.stringContaining("needs approval. Give its reason with -approval-reason");
      expect(await planAndRun(site, line, token), line).toEqual({ text, codes: [0, 2] });
    }
  });

  it("judges gates and limits on parameters as its run does", async () => {
    const site = await open();
    const [move, allowed] = ["secret/move/*", 'allowed_parameters = { destination = ["secret/ok"], "*" = [] }'];
    for (const [line, path, limit, code, reason] of [
      ["kv share secret/dev ann viewer", "sys/shares/secret/dev/*", GATE, 2, "cannot wait"],
      ["kv move secret/dev/db secret/no", move, allowed, 2, "restrict the parameter destination"],
      ["kv move secret/dev/db secret/ok", "secret/data/ok", 'required_parameters = ["data"]', 2, "a limit on its"],
      ["kv move secret/dev/db secret/ok", move, allowed, 0, "1 secret with 1 version would move"],
    ] as const) {
      const result = await planAndRun(site, line, await lead(site, path, limit));
      expect(result, line).toEqual({ text: expect.stringContaining(reason), codes: [code, code] });
    }
  });

  it.each(["kv share secret/dev new viewer", "kv protect secret/dev new"])(
    "finds a user who has never logged in: %s",
    async (line) => {
      expect(await planAndRun(await open(), line)).toEqual({
        text: expect.stringContaining("Add new as"),
        codes: [0, 0],
      });
    },
  );

  it("names the access that remains without a share, also if the share hides it now", async () => {
    const site = await open();
    await site.policy("reader", { "secret/data/dev/*": "read" });
    await site.person("eve", ["reader"]);
    for (const share of ["dev eve", "dev/sub ann", "dev ann"]) await site.run(`kv share secret/${share} editor`);
    for (const [share, code, reason] of [
      ["dev eve", 3, "can still read through the policy reader"],
      ["dev/sub ann", 3, "through the share of secret/dev/ with"],
      ["dev ann", 0, "Ended: "],
    ] as const) {
      const result = await planAndRun(site, `kv unshare secret/${share}`);
      expect(result, share).toEqual({ text: expect.stringContaining(reason), codes: [code, code] });
    }
  });
});

describe("a move of a large folder", () => {
  const value = "x".repeat(900_000);

  it("takes its trash along in as many requests as that needs", async () => {
    const site = await Site.open();
    for (let count = 0; count < 12; count++) {
      await site.put(`fat/${count}`, { value });
      await site.call("delete", `secret/metadata/fat/${count}`);
    }
    for (const name of ["0", "1"]) await site.put(`fat/${name}`);
    expect((await planAndRun(site, "kv move secret/fat/ secret/new/")).codes).toEqual([2, 2]);
    expect((await planAndRun(site, "kv move -one-by-one secret/fat/ secret/new/")).codes).toEqual([0, 0]);
    const { out } = await site.run("trash list");
    expect([out.match(/secret\/metadata\/new\//g)?.length, out.includes("/fat/")]).toEqual([12, false]);
    await site.run("trash restore secret/new/11");
    expect((await site.read("secret/data/new/11"))["data"]).toEqual({ value });
  });

  it("does not begin if one secret exceeds a request, in the trash or outside it", async () => {
    const site = await Site.open();
    for (const name of ["a", "b"]) await site.put(`fat/${name}`);
    for (let count = 0; count < 10; count++) await site.put("fat/c", { value });
    for (const reason of ["fat/c is too large", "fat/c in the trash is too large"]) {
      const result = await planAndRun(site, "kv move -one-by-one secret/fat/ secret/new/");
      expect(result).toEqual({ text: expect.stringContaining(reason), codes: [2, 2] });
      expect((await site.run("kv get secret/fat/a")).code).toBe(0);
      await site.call("delete", "secret/metadata/fat/c");
    }
  });
});
