import { bodyOf } from "@strongroom/system/testing";
import type { LoggedChange } from "@strongroom/workflows/change-log";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const DAY_MS = 86_400_000;

/** Ann edits `shop/`, and pia proposes there. Bob approves `shop/prod/`. */
async function open() {
  const site = await Site.open();
  for (const name of ["ann", "bob", "pia"]) await site.person(name);
  for (const name of ["prod/db", "prod/web", "dev/db"])
    await site.put(`shop/${name}`, { URL: "old", PASSWORD: "hunter2" });
  for (const share of ["editor:ann", "proposer:pia", "prod/viewer:bob"])
    await site.write(`sys/shares/secret/shop/${share}`);
  await site.write("sys/protections/secret/shop/prod", { approvers: ["bob"], direct: ["policy:root"] });
  const run = (line: string, person?: string) => {
    site.time.advance(1000);
    return site.run({ line, ...(person && { token: site.tokenOf(person) }) });
  };
  const log = async (words: string, person?: string): Promise<readonly LoggedChange[]> => {
    const { out, err } = await run(`kv log -format=json ${words}`, person);
    expect(out + err).not.toContain("hunter2");
    return (JSON.parse(out || JSON.stringify(err)) as { data: { changes: LoggedChange[] } }).data.changes;
  };
  const lines = async (words: string, person?: string): Promise<string[]> =>
    (await log(words, person)).map(({ secrets }) =>
      secrets
        .map(({ name, operation, keys }) => `${operation} ${name.slice("secret/".length)} ${keys?.join() ?? "null"}`)
        .join(" + "),
    );
  const lastId = async (path: string): Promise<string> => (await log(`-limit=1 secret/${path}`))[0]?.id ?? "";
  const approve = async () => {
    const [request] = (bodyOf(await site.callAs("bob", "read", "sys/approvals")) as { requests: { id: string }[] })
      .requests;
    const shown = await run(`approvals show ${request?.id}`, "bob");
    await run(`approvals approve -format=json ${request?.id}`, "bob");
    return shown.out;
  };
  const writeBoth = (data: object) => {
    site.time.advance(1000);
    return site.write("sys/batch-write", {
      writes: { "secret/data/shop/dev/db": { data }, "secret/data/shop/dev/new": { data } },
    });
  };
  return { site, run, log, lines, lastId, approve, writeBoth };
}

describe("kv log", () => {
  it("has the author, the keys, the approvers and the reason, as the audit trail has", async () => {
    const { site, run, approve } = await open();
    await run("kv patch -approval-reason=OPS-7 secret/shop/prod/db URL=new", "ann");
    await approve();
    expect(await site.session("kv log secret/shop/prod/db", "audit search -operation=patch")).toMatchInlineSnapshot(`
      "$ kv log secret/shop/prod/db
      Change | Time | Author | Secret | Operation | Keys | Approved by | Reason
      <id> | 2030-01-01T00:00:03Z | userpass-ann | secret/shop/prod/db | patch | URL | bob | OPS-7
      secret/shop/prod/db@1 | 2030-01-01T00:00:00Z | root | secret/shop/prod/db | create | URL, PASSWORD | - | -
      $ audit search -operation=patch
      Time | Client | Token | Parent | Role | Person | Address | Operation | Path | Result
      2030-01-01T00:00:01.000Z | userpass-ann | <id> | - | auth/userpass/users/ann | ann | 127.0.0.1 | patch | secret/shop/prod/db | wrapped, reason "OPS-7"
      2030-01-01T00:00:03.000Z | userpass-ann | <id> | - | auth/userpass/users/ann | ann | 127.0.0.1 | patch | secret/shop/prod/db | ok, via sys/control-group/authorize, approved by bob, reason "OPS-7""
    `);
  });

  it("shows a proposer and an auditor the keys that were sent, and never those that differed", async () => {
    const { site, run, lines, approve } = await open();
    await run("kv put -approval-reason=guess secret/shop/prod/db URL=new PASSWORD=hunter2", "pia");
    await approve();
    await run("kv put secret/shop/dev/db URL=new PASSWORD=hunter2");
    await site.policy("auditor", { "secret/metadata/*": "read list", "secret/subkeys/*": "read" });
    await site.policy("names", { "secret/metadata/shop/prod/*": "read list" });
    await site.person("aud", ["auditor"]);
    await site.person("nat", ["names"]);
    const both = (keys: string) => [`update shop/dev/db ${keys}`, `update shop/prod/db ${keys}`];
    expect(await lines("-limit=2 secret/shop/", "ann")).toEqual(both("URL"));
    for (const person of ["pia", "aud"])
      expect(await lines("-limit=2 secret/shop", person)).toEqual(both("URL,PASSWORD"));
    expect(await lines("-limit=1 secret/shop/prod/", "nat")).toEqual(["update shop/prod/db null"]);
    expect((await lines("secret/", "bob")).join()).not.toContain("dev/");
    expect(await run("kv log secret/shop/dev/", "nat")).toMatchObject({ code: 2, out: "" });
  });

  it("follows secrets that have moved one by one, within a folder and from outside of it", async () => {
    const { site, run, lines } = await open();
    await site.write("sys/batch-write", {
      writes: { "secret/data/far/a": { data: { A: 1 } }, "secret/data/far/b": { data: { B: 1 } } },
    });
    for (const line of ["far/ secret/near/x/", "near/x/ secret/near/y/"])
      await run(`kv move -one-by-one secret/${line}`);
    for (const folder of ["secret/", "secret/near/", "secret/near/y/"])
      expect(await lines(folder)).toContain("create near/y/a A + create near/y/b B");
  });

  it("keeps each change of a protected folder for 400 days, also after a move, and elsewhere the kept versions", async () => {
    const { site, run, lines } = await open();
    await site.write("sys/mounts/other", { type: "kv-v2" });
    await site.write("secret/config", { max_versions: 1 });
    for (const folder of ["prod", "dev"])
      for (const url of ["a", "b"]) await run(`kv patch secret/shop/${folder}/db URL=${url}`);
    await run("kv delete secret/shop/prod/web");
    await run("kv metadata delete secret/shop/prod/web");
    expect(await lines("secret/shop/dev/")).toEqual(["patch shop/dev/db null"]);
    const changes = (at: string) => [
      `metadata-delete ${at}web null`,
      `delete ${at}web null`,
      `patch ${at}db URL`,
      `patch ${at}db URL`,
    ];
    expect(await lines("secret/shop/prod/")).toEqual(changes("shop/prod/"));
    expect(await run("kv move -emergency=rename secret/shop/prod/ secret/shop/live/")).toMatchObject({ code: 0 });
    await site.call("update", "sys/remount", {
      body: { from: "secret", to: "stored" },
      headers: { "strongroom-emergency": ["rename"] },
    });
    expect(await lines("stored/shop/live/")).toEqual(["move-in shop/live/db null", ...changes("shop/live/")]);
    expect(await lines("stored/shop/prod/")).toEqual(["move-out shop/prod/db null"]);
    const pass = async (days: number) => {
      site.time.jumpWall(days * DAY_MS);
      await site.runTasks("scheduler");
    };
    await pass(399);
    expect(await lines("stored/shop/live/")).toHaveLength(5);
    await pass(2);
    expect(await lines("stored/shop/live/")).toEqual(["patch shop/live/db null"]);
  });

  it("has a copy as one change at its own time, without the versions of its source", async () => {
    const { run, log, lines, approve } = await open();
    await run("kv patch secret/shop/dev/db URL=new");
    await run("kv copy secret/shop/dev/db secret/shop/test/db", "ann");
    await run("kv copy -approval-reason=launch secret/shop/dev/db secret/shop/prod/copy", "ann");
    await approve();
    expect(await log("secret/shop/prod/copy")).toMatchObject([{ approved_by: [{ entity_name: "bob" }] }]);
    expect(await log("secret/shop/test/")).toMatchObject([{ time: expect.stringContaining("00:00:02") }]);
    await run("kv patch secret/shop/test/db URL=own", "ann");
    expect(await lines("secret/shop/test/")).toEqual(["patch shop/test/db URL", "copy shop/test/db null"]);
  });

  it("names the role of a pipeline", async () => {
    const { site, run } = await open();
    await site.write("sys/auth/approle", { type: "approle" });
    const { data } = await site.json<{ data: Record<string, string> }>(
      "kv share -format=json -app=approle secret/shop/dev ci editor",
    );
    const login = `write -field=token auth/approle/login role_id=${data["role_id"]} secret_id=${data["secret_id"]}`;
    await site.run({ line: "kv patch secret/shop/dev/db URL=new", token: (await run(login)).out.trim() });
    expect((await run("kv log secret/shop/dev/", "ann")).out).toContain("approle (auth/approle/role/ci)");
  });

  it("marks an emergency, also in an engine without versions", async () => {
    const { site, run, log } = await open();
    await site.write("sys/mounts/plain", { type: "kv" });
    await site.write("sys/protections/plain/prod", { approvers: ["bob"] });
    await run("kv put -emergency=INC-1 plain/prod/db PASSWORD=hunter2");
    expect(await log("plain/prod/")).toMatchObject([
      { emergency: true, reason: "INC-1", approved_by: [], revertible: false, secrets: [{ keys: ["PASSWORD"] }] },
    ]);
  });

  it("has the versions that were written beside the previous release, and reverts one", async () => {
    const { site, run, lines, lastId, writeBoth } = await open();
    await site.lowerVersion();
    await writeBoth({ URL: "bad" });
    expect(await lines("-limit=2 secret/shop/")).toEqual([
      "update shop/dev/db URL,PASSWORD",
      "create shop/dev/new URL",
    ]);
    await run(`kv revert ${await lastId("shop/dev/db")}`, "ann");
    expect(await site.get("shop/dev/db")).toMatchObject({ URL: "old" });
  });

  it("serves a namespace, and lists a period", async () => {
    const { site, run, log } = await open();
    await site.write("sys/namespaces/team", {});
    await site.write("team/sys/mounts/kv", { type: "kv-v2" });
    await run("kv put team/kv/db A=1");
    await site.pass(60);
    await site.write("team/sys/batch-write", {
      writes: { "kv/data/db": { data: { A: "2" } }, "kv/data/b": { data: {} } },
    });
    const changes = await log("-since=2030-01-01T00:00:30Z team/kv/");
    expect(changes).toMatchObject([{ secrets: [{ name: "kv/db" }, { name: "kv/b" }] }]);
    expect(await run(`kv revert -namespace=team ${changes[0]?.id}`)).toMatchObject({ code: 0 });
    expect((await run("kv get -field=A team/kv/db")).out).toBe("1");
  });

  it("lists each change once, whatever the size of its pages", async () => {
    const { site, run, log, writeBoth } = await open();
    for (let round = 0; round < 4; round++) {
      await writeBoth({ round });
      for (const folder of ["prod", "dev"]) await run(`kv patch secret/shop/${folder}/db URL=${round}`);
    }
    const ids: string[] = [];
    let after = "";
    do {
      const query = new Map(Object.entries({ path: ["secret/shop/"], limit: ["2"], after: [after] }));
      const page = bodyOf(await site.call("read", "sys/changes", { query })) as {
        changes: LoggedChange[];
        next: string;
      };
      ids.push(...page.changes.map(({ id }) => id));
      after = page.next;
    } while (after !== "");
    expect(ids).toEqual((await log("secret/shop/")).map(({ id }) => id));
    expect(new Set(ids).size).toBe(15);
  });
});

describe("a plan", () => {
  it.each([
    "kv promote -yes -key=URL secret/shop/dev/db secret/shop/prod/web",
    "kv delete -recursive secret/shop/dev/",
    "kv share secret/shop/dev/ bob viewer",
    "kv unshare secret/shop/ pia",
    "kv protect secret/shop/dev/ bob",
    "kv unprotect -emergency=why secret/shop/prod/",
  ])("fails if its token may not run %s", async (line) => {
    const { site, run } = await open();
    await run("kv patch secret/shop/dev/db URL=new");
    await site.policy("looks", { "*": "read list" });
    await site.person("lou", ["looks"]);
    const refused = await run(`${line} -plan`, "lou");
    expect(refused.err).toMatch(/would be refused|Would not be deleted/);
    expect([refused.code, (await run(line, "lou")).code]).not.toContain(0);
    expect((await run(`${line} -plan`)).code).toBe(0);
  });
});

describe("kv revert", () => {
  it("undoes a change in all of its secrets as one change, which can be reverted too", async () => {
    const { site, run, lines, lastId, writeBoth } = await open();
    await writeBoth({ URL: "bad" });
    const { out } = await run(`kv revert ${await lastId("shop/dev/db")}`, "ann");
    expect(out).toMatch(/dev\/db +3\n.*dev\/new +1, deleted/);
    expect([await site.get("shop/dev/db"), await site.get("shop/dev/new")]).toEqual([
      { URL: "old", PASSWORD: "hunter2" },
      undefined,
    ]);
    expect(await lines("-limit=1 secret/shop/")).toEqual([
      "revert shop/dev/db URL,PASSWORD + revert shop/dev/new null",
    ]);
    await run(`kv revert ${await lastId("shop/")}`, "ann");
    expect([await site.get("shop/dev/db"), await site.get("shop/dev/new")]).toEqual([{ URL: "bad" }, { URL: "bad" }]);
  });

  it.each([
    ["kv patch secret/shop/dev/new OTHER=1", "dev/new: it has the later version 2"],
    ["kv delete secret/shop/dev/new", "dev/new: it was deleted"],
    ["kv destroy -versions=1 secret/shop/dev/db", "dev/db: version 1 is deleted or no longer kept"],
    ["kv delete -versions=1 secret/shop/dev/db", "dev/db: version 1 is deleted or no longer kept"],
  ])("writes nothing after %s", async (later, reason) => {
    const { site, run, lastId, writeBoth } = await open();
    await writeBoth({ URL: "bad" });
    const id = await lastId("shop/");
    await run(later);
    for (const line of [`kv revert -plan ${id}`, `kv revert ${id}`, `write sys/revert change=${id}`])
      expect(await run(line)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
    expect(await run(`kv revert ${id}`, "ann")).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
    expect(await site.get("shop/dev/db")).toEqual({ URL: "bad" });
  });

  it("makes the checks of its run in its plan, and writes nothing", async () => {
    const { site, run, lastId, writeBoth } = await open();
    await writeBoth({ URL: "bad" });
    await site.policy("auditor", { "secret/metadata/*": "read list", "secret/data/*": "read" });
    await site.person("aud", ["auditor"]);
    const id = await lastId("shop/");
    for (const line of [`kv revert -plan ${id}`, `kv revert ${id}`])
      expect(await run(line, "aud")).toMatchObject({ code: 2, err: expect.stringContaining("permission denied") });
    expect(await run(`kv revert -plan ${id}`, "ann")).toMatchObject({ code: 0, err: "" });
    expect([await lastId("shop/"), await site.get("shop/dev/db")]).toEqual([id, { URL: "bad" }]);
    await run("kv patch secret/shop/prod/db URL=new");
    const err = expect.stringContaining("needs approval");
    expect(await run("kv revert -plan secret/shop/prod/db@2", "ann")).toMatchObject({ code: 0, err });
    expect(bodyOf(await site.callAs("bob", "read", "sys/approvals"))).toMatchObject({ requests: [] });
  });

  it("takes a version for its whole change, and never for a part of one", async () => {
    const { site, run, lastId, approve, writeBoth } = await open();
    await writeBoth({ URL: "bad" });
    const err = expect.stringContaining(`only a part of the change ${await lastId("shop/")}`);
    expect(await run("kv revert secret/shop/dev/db@2", "ann")).toMatchObject({ code: 2, err });
    expect(await site.get("shop/dev/db")).toEqual({ URL: "bad" });
    await run("kv patch -approval-reason=OPS-7 secret/shop/prod/db URL=new", "ann");
    await approve();
    expect((await run("kv revert -plan secret/shop/prod/db@2", "ann")).out).toMatch(/bob +OPS-7/);
    expect(await run("kv revert secret/shop/prod/db@2")).toMatchObject({ code: 0 });
    expect(await site.get("shop/prod/db")).toMatchObject({ URL: "old" });
  });

  it.each(["patch secret/shop/prod/db PASSWORD=bad", "delete secret/shop/prod/db"])(
    "is a request without values for a proposer, after kv %s",
    async (change) => {
      const { site, run, log, lastId, approve } = await open();
      await run(`kv ${change}`);
      const held = await run(`kv revert -approval-reason=undo ${await lastId("shop/prod/")}`, "pia");
      expect(held.code).toBe(3);
      expect((await run("approvals list -mine -format=json", "pia")).out).not.toContain("hunter2");
      expect(await site.get("shop/prod/db")).not.toMatchObject({ PASSWORD: "hunter2" });
      expect(await approve()).toContain("PASSWORD");
      expect(await site.get("shop/prod/db")).toEqual({ URL: "old", PASSWORD: "hunter2" });
      expect((await log("secret/shop/prod/", "pia"))[0]).toMatchObject({
        entity_id: site.id("pia"),
        approved_by: [{ entity_name: "bob" }],
        reason: "undo",
        secrets: [{ operation: "revert", keys: ["URL", "PASSWORD"] }],
      });
    },
  );

  it("leaves a proposer knowing no value, and a promotion only those that it has set", async () => {
    const { site, run, lastId, approve } = await open();
    await site.put("staging/web", { URL: "new" });
    await site.write("sys/shares/secret/staging/viewer:pia");
    await run("kv patch secret/shop/prod/db URL=bad");
    await run(`kv revert -approval-reason=undo ${await lastId("shop/prod/")}`, "pia");
    await approve();
    await run("kv promote -yes -key=URL -approval-reason=go secret/staging/web secret/shop/prod/web", "pia");
    await approve();
    expect(await site.get("shop/prod/db")).toMatchObject({ URL: "old" });
    const { out } = await run("offboard -plan pia");
    expect(out).toMatch(/shop\/prod\/web +current +knows URL/);
    expect(out).not.toMatch(/PASSWORD|prod\/db/);
  });

  it("ends at a write that comes while it waits", async () => {
    const { site, run, lastId, approve } = await open();
    await run("kv patch secret/shop/prod/db URL=bad");
    await run(`kv revert -approval-reason=undo ${await lastId("shop/prod/")}`, "ann");
    await run("kv patch secret/shop/prod/db PASSWORD=fresh");
    await approve();
    expect(await site.get("shop/prod/db")).toEqual({ URL: "bad", PASSWORD: "fresh" });
  });

  it("refuses what it cannot undo, and a client that may not", async () => {
    const { site, run, lastId } = await open();
    await run("kv metadata delete secret/shop/prod/web");
    await run("kv patch secret/shop/dev/db URL=new");
    await site.policy("writer", { "secret/metadata/*": "read", "secret/data/*": "update" });
    await site.person("wes", ["writer"]);
    const errorOf = async (id: string, person?: string) => (await run(`kv revert ${id}`, person)).err;
    expect(await errorOf(await lastId("shop/prod/"))).toContain("trash restore");
    for (const id of ["0123456789abcdef", "secret/shop/dev/db@9", "nonsense"])
      expect(await errorOf(id)).toContain("no such change");
    expect(await errorOf("secret/shop/dev/db@2", "bob")).toContain("no such change");
    for (const person of ["pia", "wes"])
      expect(await errorOf("secret/shop/dev/db@2", person)).toContain("permission denied");
    expect(
      await site.code("update", "sys/revert", {
        body: { change: "secret/shop/dev/db@2", time: "2001-01-01T00:00:00Z" },
      }),
    ).toContain("another change");
    expect(await site.get("shop/dev/db")).toMatchObject({ URL: "new" });
  });
});
