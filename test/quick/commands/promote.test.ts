import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const FOLDERS = "secret/staging/ secret/prod/";

async function open(): Promise<Site> {
  const site = await Site.open();
  await site.put("staging/db", { PASSWORD: "hunter2", POOL: "20", PORT: "5432" });
  await site.put("staging/jobs/mail", { HOST: "smtp" });
  await site.put("prod/db", { PASSWORD: "live", PORT: "5432", OWN: "1" });
  return site;
}

/** Ann edits `secret/`, and Bob approves the changes in `secret/prod/`. */
async function openProtected() {
  const site = await open();
  const [ann, bob] = [await site.person("ann"), await site.person("bob")];
  await site.write("sys/shares/secret/editor:person:ann", {});
  await site.write("sys/shares/secret/prod/approver:person:bob", {});
  return { site, ann: ann.token, bob: bob.token };
}

describe("kv promote", () => {
  it("adds only the missing keys unless told otherwise, and shows no value", async () => {
    const site = await open();
    const shown = await site.session(
      `kv promote -plan ${FOLDERS}`,
      `kv promote ${FOLDERS}`,
      `kv promote -yes ${FOLDERS}`,
      `kv promote -yes ${FOLDERS}`,
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv promote -plan secret/staging/ secret/prod/
      # | Secret | Key | State | Action
      - | ------ | --- | ----- | ------
      1 | secret/prod/db | PASSWORD | differs | skip
      2 | secret/prod/db | POOL | missing | add
      3 | secret/prod/jobs/mail (new) | HOST | missing | add
      $ kv promote secret/staging/ secret/prod/
      ! Nothing was changed. Without a terminal, confirm with -yes.
      # | Secret | Key | State | Action
      - | ------ | --- | ----- | ------
      1 | secret/prod/db | PASSWORD | differs | skip
      2 | secret/prod/db | POOL | missing | add
      3 | secret/prod/jobs/mail (new) | HOST | missing | add
      exit 1
      $ kv promote -yes secret/staging/ secret/prod/
      # | Secret | Key | State | Action
      - | ------ | --- | ----- | ------
      1 | secret/prod/db | PASSWORD | differs | skip
      2 | secret/prod/db | POOL | missing | add
      3 | secret/prod/jobs/mail (new) | HOST | missing | add

      Success! Promoted 2 keys.

      Secret | Version
      secret/prod/db | 2
      secret/prod/jobs/mail | 1
      $ kv promote -yes secret/staging/ secret/prod/
      # | Secret | Key | State | Action
      - | ------ | --- | ----- | ------
      1 | secret/prod/db | PASSWORD | differs | skip

      Nothing was changed."
    `);
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "live", PORT: "5432", OWN: "1", POOL: "20" });
    expect(await site.get("prod/jobs/mail")).toEqual({ HOST: "smtp" });
  });

  it.each([
    ["-key=PASSWORD secret/staging/db secret/prod/db"],
    ["-key=db#PASSWORD -key=PORT -mount=secret staging/ prod/"],
  ])("replaces a value that is named, with %s", async (words) => {
    const site = await open();
    const result = await site.json<{ keys: object[] }>(`kv promote -yes -format=json ${words}`);
    expect(result).toMatchObject({ state: "applied", secrets: [{ name: "secret/prod/db", version: 2 }] });
    expect(result.keys.slice(0, 2)).toEqual([
      { secret: "secret/prod/db", key: "PASSWORD", kind: "changed", chosen: true },
      { secret: "secret/prod/db", key: "POOL", kind: "added", chosen: false },
    ]);
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "hunter2", PORT: "5432", OWN: "1" });
  });

  it.each([
    ["", 0, { POOL: "20" }],
    ["2, 2", 0, { POOL: "20" }],
    ["3", 0, {}],
    ["none", 0, {}],
    ["4", 1, {}],
    // A replacement needs a second answer, which is not "yes" here.
    ["all", 1, {}],
  ])("takes the answer %j at a terminal", async (answer, code, added) => {
    const site = await open();
    expect(await site.run({ line: `kv promote ${FOLDERS}`, answer })).toMatchObject({ code });
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "live", PORT: "5432", OWN: "1", ...added });
  });

  it("keeps the types and numbers of values, from an engine without versions and onto a deleted secret", async () => {
    const site = await open();
    const input = '{"big":12345678901234567890,"none":null,"__proto__":{"a":1.10}}';
    await site.write("sys/mounts/old", { type: "kv" });
    await site.run({ line: "kv put old/app -", input });
    await site.run("kv delete secret/prod/db");
    expect(await site.run("kv promote -yes old/app secret/prod/db")).toMatchObject({ code: 0 });
    const { out } = await site.run("kv get -format=json -field=data secret/prod/db");
    expect(out.replaceAll(/\s/g, "")).toBe('{"__proto__":{"a":1.10},"big":12345678901234567890,"none":null}');
  });

  it("refuses unusable paths and keys", async () => {
    const site = await open();
    await site.write("sys/mounts/old", { type: "kv" });
    const token = await site.token("narrow", { "secret/data/staging/db": "read", "secret/data/prod/db": "update" });
    const shown = await site.session(
      "kv promote secret/staging/ secret/prod",
      "kv promote secret/staging secret/prod",
      "kv promote secret/staging/db secret/prod",
      "kv promote secret/staging/ secret/staging/next/",
      "kv promote secret/stagng/ secret/prod/",
      "kv promote secret/staging/db old/db",
      `kv promote -yes -key=POLL ${FOLDERS}`,
      { line: "kv promote -yes secret/staging/db secret/prod/db", token },
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv promote secret/staging/ secret/prod
      ! Give two secrets, or two folders that both end in "/".
      exit 1
      $ kv promote secret/staging secret/prod
      ! secret/staging is a folder. Name a secret in it, or end both paths with "/".
      exit 1
      $ kv promote secret/staging/db secret/prod
      ! secret/prod is a folder. Name a secret in it, or end both paths with "/".
      exit 1
      $ kv promote secret/staging/ secret/staging/next/
      ! TO is inside the folder FROM.
      exit 1
      $ kv promote secret/stagng/ secret/prod/
      ! No secret found at secret/stagng/
      exit 2
      $ kv promote secret/staging/db old/db
      ! The secrets of old/ are not versioned. Enable versions with: strongroom kv enable-versioning old/
      exit 1
      $ kv promote -yes -key=POLL secret/staging/ secret/prod/
      ! secret/staging/ has no key "POLL". Nothing was changed.
      exit 1
      $ kv promote -yes secret/staging/db secret/prod/db
      ! Your token may not read secret/prod/db, so it cannot be compared.
      exit 2"
    `);
  });

  it.each([["secret/staging/db/ secret/prod/"], ["secret/staging/ secret/prod/db/"]])(
    "refuses the name of a secret as a folder in %s",
    async (paths) => {
      const site = await open();
      expect(await site.run(`kv promote -yes ${paths}`)).toMatchObject({
        code: 1,
        err: expect.stringContaining("/db is a secret. Name its folder"),
      });
    },
  );

  it("warns of a destination without secrets, but not of one with other secrets", async () => {
    const site = await open();
    const warningOf = async (to: string) => (await site.run(`kv promote -plan secret/staging/jobs/ ${to}`)).err;
    expect(await warningOf("secret/prd/")).toContain("The folder secret/prd/ has no secrets yet.");
    expect(await warningOf("secret/prod/")).toBe("");
  });

  it("names the write that a policy refuses", async () => {
    const { site } = await openProtected();
    const line = "kv promote -yes secret/staging/db secret/prod/db";
    const { err } = await site.run({ line, token: await site.token("reader", { "secret/data/*": "read" }) });
    expect(err).toContain("permission denied (write 1: secret/data/prod/db)");
  });

  it("exits with 3 while the change waits, and the last approval applies it", async () => {
    const { site, ann, bob } = await openProtected();
    expect(await site.run({ line: `kv promote -yes ${FOLDERS}`, token: ann })).toMatchObject({
      code: 2,
      err: expect.stringContaining("-approval-reason"),
    });
    const { code, out } = await site.run({
      line: `kv promote -yes -format=json -approval-reason=r ${FOLDERS}`,
      token: ann,
    });
    const held = JSON.parse(out);
    expect([code, held.state]).toEqual([3, "held"]);
    expect(await site.get("prod/db")).not.toHaveProperty("POOL");
    await site.run({ line: `approvals approve ${held.request_id}`, token: bob });
    expect(await site.get("prod/db")).toMatchObject({ PASSWORD: "live", POOL: "20" });
  });

  it("asks for a reason at a terminal", async () => {
    const { site, ann } = await openProtected();
    expect(await site.session({ line: `kv promote ${FOLDERS}`, token: ann, answer: "2" })).toMatchInlineSnapshot(`
      "$ kv promote secret/staging/ secret/prod/
      ! Keys to promote (numbers, "all" or "none") [2 3]: This change needs approval. Reason for the approvers:
      # | Secret | Key | State | Action
      - | ------ | --- | ----- | ------
      1 | secret/prod/db | PASSWORD | differs | skip
      2 | secret/prod/db | POOL | missing | add
      3 | secret/prod/jobs/mail (new) | HOST | missing | add

      The request has not run. It needs 1 approval from "bob". It waits for "bob".
      Approvers use: strongroom approvals approve <accessor>
      The last approval applies it. See the result with: strongroom approvals show <accessor>
      exit 3"
    `);
  });

  it.each([
    ["OTHER", 0, "Success! Promoted 2 keys.", "20"],
    ["POOL", 2, "POOL", "theirs"],
  ])("waits for the result while another client writes %s", async (key, code, text, pool) => {
    const { site, ann, bob } = await openProtected();
    let approval: Promise<unknown> | undefined;
    const onError = (line: string): void => {
      approval ??= site
        .run(`kv patch secret/prod/db ${key}=theirs`)
        .then(() => site.run({ line: `approvals approve ${/approve (\S+)/.exec(line)?.[1]}`, token: bob }));
    };
    const result = await site.run({
      line: `kv promote -yes -approval-reason=r -approval-wait ${FOLDERS}`,
      token: ann,
      onError,
    });
    await approval;
    expect(result).toMatchObject({ code, [code === 0 ? "out" : "err"]: expect.stringContaining(text) });
    expect(await site.get("prod/db")).toMatchObject({ [key]: "theirs", POOL: pool });
  });
});
