/** A client knows each value that it has read or written, in every kept version and wherever a promotion has put it. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

interface Report {
  readonly secrets: readonly { readonly name: string; readonly keys: readonly string[]; readonly certain: boolean }[];
}

const PROMOTE = "kv promote -yes -key=env#API secret/shop/staging/ secret/shop/prod/";
const PROD = "secret/data/shop/prod/env";
const STAGING = "secret/data/shop/staging/env";

async function open() {
  const site = await Site.open();
  await site.write("sys/mounts/old", { type: "kv" });
  for (const name of ["lea", "ed", "boss"]) await site.person(name);
  for (const folder of ["secret/shop", "old/shop"])
    for (const name of ["lea", "ed"]) await site.write(`sys/shares/${folder}/editor:person:${name}`);
  await site.put("shop/staging/env", { API: "shared", DB: "test" });
  await site.put("shop/prod/env", { DB: "live" });
  /** A line that begins with a name and a colon is that person's. The others are an administrator's. */
  const run = async (...lines: readonly string[]): Promise<string> => {
    let out = "";
    for (const text of lines) {
      const [, who, line = text] = /^(\w+): (.*)/.exec(text) ?? [];
      const result = await site.run({ line, ...(who && { token: site.tokenOf(who) }) });
      expect(result.code === 0 || line.includes("-approval-reason"), result.err + result.out).toBe(true);
      out = result.out;
      await site.pass(5);
    }
    return out;
  };
  const offboard = async (options = {}): Promise<readonly string[]> => {
    const { secrets } = await site.write<Report>("sys/offboard/lea", {}, options);
    return secrets.map(({ name, keys, certain }) => `${name} ${certain ? "knows" : "may know"} ${keys.join()}`);
  };
  const due = async (): Promise<readonly string[]> =>
    (await site.read<{ items: { name: string; detail?: string }[] }>("sys/expiring")).items
      .flatMap(({ name, detail }) => (detail?.includes("knows its value") ? name : []))
      .toSorted();
  const approve = async () => {
    const token = site.tokenOf("boss");
    const { requests } = await site.read<{ requests: { id: string }[] }>("sys/approvals?all=true", { token });
    return await site.write<{ state: string; id: string }>(
      "sys/control-group/authorize",
      { accessor: requests[0]?.id },
      { token },
    );
  };
  return { site, run, offboard, due, approve };
}

describe("a leaver who has written", () => {
  it.each([
    [["lea: kv put secret/shop/key a=1 b=2"], ["secret/shop/key knows a,b"]],
    [["lea: kv put old/shop/key a=1"], ["old/shop/key knows a"]],
    [["lea: kv patch secret/shop/prod/env KEY=1"], ["secret/shop/prod/env knows KEY"]],
    [["lea: kv put secret/shop/key a=1", "ed: kv patch secret/shop/key b=2"], ["secret/shop/key knows a"]],
    [["lea: kv put secret/shop/key a=1", "ed: kv put secret/shop/key a=2"], []],
    [["lea: kv put secret/shop/key a=1", "kv move secret/shop/key secret/key"], ["secret/key knows a"]],
    [["lea: kv rotation set -period=720h -key=DB secret/shop/prod/env", "lea: kv rotate secret/shop/prod/env"], []],
    [["lea: kv delete secret/shop/prod/env", "lea: kv undelete -versions=1 secret/shop/prod/env"], []],
    [
      ["lea: kv put secret/shop/key a=1", "kv reference set secret/app url=x{{secret/shop/key#a}}"],
      ["secret/shop/key knows a"],
    ],
    [
      [
        "kv reference set secret/shop/prod/env API=secret/shop/staging/env#API",
        "lea: kv patch secret/shop/prod/env DB=1",
      ],
      ["secret/shop/prod/env knows DB"],
    ],
  ])("knows what she has sent, and no more, after %j", async (lines, known) => {
    const { run, offboard } = await open();
    await run(...lines);
    expect(await offboard()).toEqual(known);
  });

  it("knows the values of a batch, and those that a token of hers has written", async () => {
    const { site, offboard } = await open();
    await site.policy("all", { "*": "create update" });
    await site.write("auth/userpass/users/lea", { token_policies: ["all"] });
    const { token } = await site.logInAs("lea");
    const child = await site.createToken({}, { token });
    await site.write(
      "sys/batch-write",
      { writes: { "old/a": { a: "1" }, "secret/data/b": { data: { b: "2" } } } },
      { token },
    );
    await site.write("old/c", { c: "3" }, { token: child.token });
    expect(await offboard()).toEqual(["old/a knows a", "old/c knows c", "secret/b knows b"]);
  });

  it("knows a held write once it has run, and its approver does not", async () => {
    const { site, run, approve } = await open();
    const planned = async (name: string) => (await site.read<Report>(`sys/offboard/${name}`)).secrets.length;
    await run("kv protect secret/shop/prod boss", "lea: kv put -approval-reason=new secret/shop/prod/env DB=next");
    expect(await planned("lea")).toBe(0);
    await run(`lea: approvals run ${(await approve()).id}`);
    expect([await planned("lea"), await planned("boss")]).toEqual([1, 0]);
  });

  it("is found as the author of a version without the audit trail, also after a move and in the trash", async () => {
    const { site, run, offboard, due } = await open();
    await run(
      "lea: kv put secret/shop/key a=1",
      "kv copy secret/shop/key secret/copy",
      "kv move secret/shop/key secret/key",
    );
    await run("lea: kv put secret/shop/gone b=2", "kv metadata delete secret/shop/gone");
    const token = await site.token("hr", { "sys/offboard/*": "read update sudo" });
    expect(await offboard({ token })).toEqual(["secret/copy knows a", "secret/key knows a"]);
    await run("trash restore secret/shop/gone");
    expect(await due()).toEqual(["secret/data/copy", "secret/data/key", "secret/data/shop/gone"]);
  });

  it("is named by the search for those who know a secret, and not among its readers", async () => {
    const { run } = await open();
    await run("lea: kv patch secret/shop/prod/env KEY=1");
    expect(await run("audit search -path=secret/shop/prod/env -who-knows")).toMatch(/userpass-lea.* patch .*version 2/);
    expect(await run("audit search -path=secret/shop/prod/env -operation=read")).not.toContain("lea");
  });
});

describe.each(["offboard -yes lea", "kv unshare -mark-due secret/shop lea"])("after %s", (ending) => {
  const READ = "lea: kv get secret/shop/prod/env";
  const REPLACE = "kv put secret/shop/prod/env DB=next";
  it.each([
    [[READ, REPLACE], ["kv rollback -version=1 secret/shop/prod/env"]],
    [["lea: kv put secret/shop/prod/env DB=hers", REPLACE], ["kv rollback -version=2 secret/shop/prod/env"]],
    [[READ, "kv delete secret/shop/prod/env"], ["kv undelete -versions=1 secret/shop/prod/env"]],
    [
      [READ, REPLACE, "kv metadata delete secret/shop/prod/env"],
      ["trash restore secret/shop/prod/env", "kv rollback -version=1 secret/shop/prod/env"],
    ],
    [
      [
        "lea: kv put secret/shop/key a=hers",
        "kv reference set secret/shop/prod/env DB=x{{secret/shop/key#a}}",
        "kv put secret/shop/key a=next",
      ],
      ["kv reference delete secret/shop/prod/env DB", "kv rollback -version=2 secret/shop/prod/env"],
    ],
  ])("a known value of %j is due when it returns", async (before, after) => {
    const { site, run, due } = await open();
    await run(...before, ending);
    await site.pass(2 * 86_400);
    expect(await due()).toEqual([]);
    await run(...after);
    expect(await due()).toEqual([PROD]);
  });
});

describe("a secret that was read, and returns from the trash,", () => {
  const DELETE = "kv metadata delete secret/a/x";
  it.each([
    [[DELETE, "kv move secret/a/ secret/b/"], "b/x"],
    [[DELETE, "kv put secret/a/x v=2", "kv move secret/a/x secret/c"], "a/x"],
    [[DELETE, "kv put secret/c v=2", "kv move secret/c secret/a/x", "kv move secret/a/x secret/d"], "a/x"],
    [[DELETE, "kv put secret/a/x v=2", "kv move secret/a/x secret/c", "kv move secret/a/ secret/b/"], "b/x"],
  ])("is due and has its reader after %j", async (lines, name) => {
    for (const last of [
      ["offboard -yes lea", `trash restore secret/${name}`],
      [`trash restore secret/${name}`, "offboard -yes lea"],
    ]) {
      const { run, due } = await open();
      await run("lea: kv get secret/shop/prod/env", "kv move secret/shop/prod/env secret/a/x", "kv put secret/a/y v=1");
      await run(...lines, ...last);
      expect(await due()).toContain(`secret/data/${name}`);
      expect(await run(`audit search -path=secret/${name} -operation=read`)).toContain("userpass-lea");
    }
  });
});

describe("a promotion", () => {
  const READ = "lea: kv get secret/shop/staging/env";

  it.each([
    [
      [READ, PROMOTE, "offboard -yes lea"],
      [PROD, STAGING],
    ],
    [
      [READ, "offboard -yes lea", PROMOTE],
      [PROD, STAGING],
    ],
    [
      [PROMOTE, READ, "offboard -yes lea"],
      [PROD, STAGING],
    ],
    [
      [PROMOTE, "lea: kv get secret/shop/prod/env", "offboard -yes lea"],
      [PROD, STAGING],
    ],
    [[READ, PROMOTE, "kv patch secret/shop/prod/env API=own", "offboard -yes lea"], [STAGING]],
    [[READ, "kv patch secret/shop/staging/env API=next", PROMOTE, "offboard -yes lea"], [STAGING]],
    [
      [
        "lea: kv put old/shop/env API=hers",
        "kv promote -yes -key=API old/shop/env secret/shop/prod/env",
        "offboard -yes lea",
      ],
      ["old/shop/env", PROD],
    ],
  ])("makes a known value due at both ends, in %j", async (lines, expected) => {
    const { run, due } = await open();
    await run(...lines);
    expect(await due()).toEqual(expected);
  });

  it("leaves only its keys in doubt once the version that was read is gone", async () => {
    const { run, offboard } = await open();
    await run(READ, PROMOTE, "kv destroy -versions=1 secret/shop/staging/env");
    expect(await offboard()).toEqual(["secret/shop/prod/env may know API"]);
  });

  it("takes the marks that its source gets while it waits, and ends if that version is destroyed", async () => {
    const { run, due, approve } = await open();
    const ask = `ed: ${PROMOTE.replace("-yes", "-yes -approval-reason=release")}`;
    await run("kv protect secret/shop/prod boss", READ, ask, "offboard -yes lea");
    expect((await approve()).state).toBe("done");
    expect(await due()).toEqual([PROD, STAGING]);
    await run("kv patch secret/shop/staging/env API=next", ask, "kv destroy -versions=2 secret/shop/staging/env");
    expect(await approve()).toMatchObject({ ended: { reason: expect.stringContaining("no longer keeps the values") } });
  });

  it("is refused for a source that its author cannot read, or that has other values", async () => {
    const { site } = await open();
    await site.put("payroll", { API: "hidden" });
    const secrets = [{ path: "secret/data/shop/new", version: 0, set: { API: "hidden" } }];
    const send = (sources: unknown) => site.write("sys/change", { secrets, sources }, { token: site.tokenOf("lea") });
    const from = (path: string) => send({ "secret/data/shop/new": { path, version: 1 } });
    await expect(from("secret/data/payroll")).rejects.toThrow("read the source");
    await expect(from(STAGING)).rejects.toThrow("no longer keeps the values");
    await expect(send({ [PROD]: { path: STAGING, version: 1 } })).rejects.toThrow("not among the secrets");
    await expect(send([STAGING])).rejects.toThrow("sources must map");
  });

  it("adds the readers of its source to those who know the destination", async () => {
    const { site, run } = await open();
    await run(READ, PROMOTE);
    const { out, err } = await site.run("audit search -path=secret/shop/prod/env -who-knows");
    expect([out.includes("userpass-lea"), err]).toEqual([true, expect.stringContaining("and secret/shop/staging/env")]);
    expect(await run("audit search -path=secret/shop/prod/env -operation=read")).not.toContain("lea");
  });
});

it("kv unshare lists the secrets that it counts, and marks no value of another folder", async () => {
  const { site, run, due } = await open();
  await site.write("sys/shares/secret/team/editor:person:lea");
  await run(
    "lea: kv put secret/team/own a=1",
    "lea: kv get secret/shop/prod/env",
    "kv copy secret/shop/prod/env secret/copy",
  );
  await run("lea: kv get secret/shop/staging/env", "kv put secret/shop/staging/env API=next");
  expect((await run("kv unshare -mark-due secret/shop lea")).split("\n").slice(-5, -1)).toEqual([
    "Replace, because lea has read or written these:",
    "  secret/copy",
    "  secret/shop/prod/env",
    "2 secrets need new values: see `strongroom expiring`.",
  ]);
  expect(await due()).toEqual(["secret/data/copy", PROD]);
});
