import { describe, expect, it } from "vitest";
import { Site, typing } from "./site.ts";

const FOLDERS = "secret/staging/ secret/prod/";

async function open(): Promise<Site> {
  const site = await Site.open();
  await site.put("staging/db", { PASSWORD: "hunter2", POOL: "20", PORT: "5432" });
  await site.put("staging/jobs/mail", { HOST: "smtp" });
  await site.put("prod/db", { PASSWORD: "live", PORT: "5432", OWN: "1" });
  return site;
}

/** Ann edits `secret/`, and Bob approves the changes in `secret/prod/`, which root writes directly. */
async function openProtected() {
  const site = await open();
  const [ann, bob] = [await site.person("ann"), await site.person("bob")];
  await site.write("sys/shares/secret/editor:person:ann", {});
  await site.write("sys/protections/secret/prod", { approvers: ["bob"], direct: ["policy:root"] });
  return { site, ann: ann.token, bob: bob.token };
}

describe("kv promote", () => {
  it("refuses in a plan what the run would refuse", async () => {
    const site = await open();
    const writes = Array.from({ length: 500 }, (_, i) => [
      `secret/data/staging/many/${i}`,
      { data: { [`K${i}`]: "v" } },
    ]);
    await site.write("sys/batch-write", { writes: Object.fromEntries(writes) });
    const refusals = [
      [`-missing ${FOLDERS}`, /at most 500 secrets.*\nexit 1$/],
      ["-missing secret/staging/db secret/prod/typo", /add -create.*\nexit 1$/s],
    ] as const;
    for (const [rest, refusal] of refusals)
      for (const flag of ["-plan", "-yes"]) expect(await site.session(`kv promote ${flag} ${rest}`)).toMatch(refusal);
    expect(await site.session(`kv promote -plan ${FOLDERS}`)).toContain(
      "Not all of these keys can be promoted at once.",
    );
  });

  it("chooses no key itself, and shows no value", async () => {
    const site = await open();
    const shown = await site.session(
      `kv promote -plan ${FOLDERS}`,
      `kv promote -yes -format=json ${FOLDERS}`,
      `kv promote -missing -format=json ${FOLDERS}`,
      "kv promote -yes -missing secret/staging secret/prod",
      `kv promote -yes -missing ${FOLDERS}`,
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv promote -plan secret/staging/ secret/prod/
      Secret | Key | State
      secret/prod/db | PASSWORD | differs
      secret/prod/db | POOL | missing
      secret/prod/jobs/mail (new) | HOST | missing
      $ kv promote -yes -format=json secret/staging/ secret/prod/
      ! Nothing was changed. Name each key with -key, or give -missing for all missing ones.
      exit 1
      $ kv promote -missing -format=json secret/staging/ secret/prod/
      ! Nothing was changed. Without a terminal, confirm with -yes.
      exit 1
      $ kv promote -yes -missing secret/staging secret/prod
      Secret | Key | State | Action
      secret/prod/db | PASSWORD | differs | skip
      secret/prod/db | POOL | missing | add
      secret/prod/jobs/mail (new) | HOST | missing | add

      Success! Promoted 2 keys.

      Secret | Version
      secret/prod/db | 2
      secret/prod/jobs/mail | 1
      $ kv promote -yes -missing secret/staging/ secret/prod/
      Secret | Key | State | Action
      secret/prod/db | PASSWORD | differs | skip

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
      { secret: "secret/prod/db", key: "PASSWORD", kind: "changed", state: "differs", chosen: true },
      { secret: "secret/prod/db", key: "POOL", kind: "added", state: "missing", chosen: false },
    ]);
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "hunter2", PORT: "5432", OWN: "1" });
  });

  it.each([
    [["", "", ""], {}],
    [["n", "y", "no"], { POOL: "20" }],
    [["yes", "", ""], { PASSWORD: "hunter2" }],
  ])("asks for each key at a terminal, and takes the answers %j", async (answers, changed) => {
    const site = await open();
    const { code, err } = await site.run({ line: `kv promote ${FOLDERS}`, answer: typing(...answers) });
    expect([code, err.split(" [y/N]: ")]).toEqual([
      0,
      [
        'Replace "PASSWORD" in secret/prod/db?',
        'Add "POOL" in secret/prod/db?',
        'Add "HOST" in secret/prod/jobs/mail?',
        "",
      ],
    ]);
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "live", PORT: "5432", OWN: "1", ...changed });
  });

  it("stops if a chosen value changes at the source while it asks", async () => {
    const site = await open();
    const answer = async (): Promise<string> => {
      await site.put("staging/db", { PASSWORD: "corrected", POOL: "20" });
      return "y";
    };
    expect(await site.run({ line: `kv promote ${FOLDERS}`, answer })).toMatchObject({
      code: 2,
      err: expect.stringContaining('"PASSWORD" has changed in secret/staging/db'),
    });
    expect(await site.get("prod/db")).not.toHaveProperty("POOL");
  });

  it("does not call a variable missing that the destination sets with another key", async () => {
    const { site, ann: token } = await openProtected();
    await site.put("staging/env", { SMTP_PASSWORD: "test", "api-key": "test", TOKEN: "test", HOST: "h" });
    await site.put("qa/mail", { SMTP_PASSWORD: "live" });
    await site.put("qa/env", { api_key: "live" });
    await site.put("qa/TOKEN", { value: "live" });
    await site.put("qa/jobs/mail", { HOST: "smtp" });
    const shown = await site.session(
      { line: "kv promote -yes -missing secret/staging/env secret/qa/env", token },
      { line: "kv promote -yes -key=SMTP_PASSWORD secret/staging/ secret/qa/", token },
      { line: "kv promote -yes -missing -format=json secret/staging/ secret/qa/", token },
      "kv get -format=env secret/qa/",
    );
    expect(shown.replace(/^\{[^$]*/m, "")).toMatchInlineSnapshot(`
      "$ kv promote -yes -missing secret/staging/env secret/qa/env
      Secret | Key | State | Action | Note
      secret/qa/env | HOST | missing | add
      secret/qa/env | SMTP_PASSWORD | elsewhere | skip | mail#SMTP_PASSWORD sets SMTP_PASSWORD
      secret/qa/env | TOKEN | elsewhere | skip | TOKEN#value sets TOKEN
      secret/qa/env | api-key | elsewhere | skip | env#api_key sets api_key

      Success! Promoted 1 key.

      Secret | Version
      secret/qa/env | 2
      $ kv promote -yes -key=SMTP_PASSWORD secret/staging/ secret/qa/
      ! Nothing was changed. Beside secret/qa/env, mail#SMTP_PASSWORD sets SMTP_PASSWORD already, and run refuses a folder that sets a variable twice. Change that key, or add -force.
      exit 1
      $ kv promote -yes -missing -format=json secret/staging/ secret/qa/
      $ kv get -format=env secret/qa/
      TOKEN=live
      PASSWORD=hunter2
      POOL=20
      PORT=5432
      api_key=live
      HOST=h
      SMTP_PASSWORD=live"
    `);
    await site.run("kv promote -yes -force -key=SMTP_PASSWORD secret/staging/ secret/qa/");
    expect(await site.get("qa/env")).toHaveProperty("SMTP_PASSWORD", "test");
  });

  it.each(["kv delete", "kv destroy -versions=1", "kv metadata delete"])(
    "does not fill a secret again after %s",
    async (deletion) => {
      const { site, ann: token } = await openProtected();
      await site.run(`${deletion} secret/prod/db`);
      const run = (words: string) => site.run({ line: `kv promote -yes -approval-reason=r ${words}`, token });
      const { keys } = JSON.parse((await run(`-plan -missing -format=json ${FOLDERS}`)).out);
      expect(keys.filter(({ state }: { state: string }) => state === "deleted")).toHaveLength(3);
      expect(keys.filter(({ chosen }: { chosen: boolean }) => chosen)).toMatchObject([{ key: "HOST" }]);
      expect(await run("-missing secret/staging/db secret/prod/db")).toMatchObject({
        code: 0,
        out: expect.stringContaining("Nothing was changed."),
      });
      expect(await run(`-key=POOL ${FOLDERS}`)).toMatchObject({ code: 1, err: expect.stringContaining("is deleted") });
    },
  );

  it("refuses -missing if the token cannot see all of the destination's folder", async () => {
    const site = await open();
    await site.put("prod/hidden", { POOL: "5" });
    const token = await site.token("narrow", {
      "secret/metadata/*": "list",
      "secret/data/staging/*": "read",
      "secret/data/prod/db": "read update",
      "secret/data/prod/jobs/*": "read create",
    });
    expect(await site.run({ line: `kv promote -yes -missing ${FOLDERS}`, token })).toMatchObject({
      code: 1,
      err: expect.stringContaining("cannot see the keys of secret/prod/hidden"),
    });
  });

  it("says which keys follow a reference", async () => {
    const { site, ann: token } = await openProtected();
    await site.put("shared", { password: "live", pool: "20" });
    await site.run("kv reference set secret/prod/db PASSWORD=secret/shared#password");
    await site.run("kv reference set secret/staging/db POOL=secret/shared#pool");
    expect(await site.session({ line: `kv promote -plan ${FOLDERS}`, token })).toMatchInlineSnapshot(`
      "$ kv promote -plan secret/staging/ secret/prod/
      Secret | Key | State | Note
      secret/prod/db | PASSWORD | differs | follows secret/shared#password, which will replace the promoted value
      secret/prod/db | POOL | missing | the source follows secret/shared#pool; only its value is promoted
      secret/prod/jobs/mail (new) | HOST | missing"
    `);
  });

  it("keeps the types and numbers of values, from an engine without versions and by force onto a deleted secret", async () => {
    const site = await open();
    const input = '{"big":12345678901234567890,"none":null,"__proto__":{"a":1.10}}';
    await site.write("sys/mounts/old", { type: "kv" });
    await site.run({ line: "kv put old/app -", input });
    await site.run("kv delete secret/prod/db");
    expect(
      await site.run("kv promote -yes -force -key=big -key=none -key=__proto__ old/app secret/prod/db"),
    ).toMatchObject({ code: 0 });
    const { out } = await site.run("kv get -format=json -field=data secret/prod/db");
    expect(out.replaceAll(/\s/g, "")).toBe('{"__proto__":{"a":1.10},"big":12345678901234567890,"none":null}');
  });

  it("refuses unusable paths and keys", async () => {
    const site = await open();
    await site.write("sys/mounts/old", { type: "kv" });
    const token = await site.token("narrow", { "secret/data/staging/db": "read", "secret/data/prod/db": "update" });
    const shown = await site.session(
      "kv promote secret/+/db secret/prod/db",
      "kv promote secret/staging/db secret/prod",
      "kv promote secret/staging/ secret/staging/next/",
      "kv promote secret/stagng/ secret/prod/",
      "kv promote secret/staging/db old/db",
      `kv promote -yes -key=POLL ${FOLDERS}`,
      { line: "kv promote -yes secret/staging/db secret/prod/db", token },
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv promote secret/+/db secret/prod/db
      ! This command takes one secret or folder, and "secret/+/db" is a pattern. For a name with * or +, write \\* or \\+.
      exit 1
      $ kv promote secret/staging/db secret/prod
      ! secret/staging/db is a secret, and secret/prod a folder. Give two secrets, or two folders.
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

  it.each([
    ["secret/staging/jobs/ secret/prdo/", "prdo/mail"],
    ["secret/staging/jobs/mail secret/prod/mial", "prod/mial"],
  ])("creates the destination of %s only if it is asked to", async (paths, created) => {
    const site = await open();
    expect(await site.run(`kv promote -yes -missing ${paths}`)).toMatchObject({
      code: 1,
      err: expect.stringContaining("does not exist. If the name is right, add -create."),
    });
    expect(await site.run({ line: `kv promote ${paths}`, answer: typing("", "y") })).toMatchObject({ code: 1 });
    expect(await site.run(`kv get secret/${created}`)).toMatchObject({ code: 2 });
    await site.run(`kv promote -yes -missing -create ${paths}`);
    expect(await site.get(created)).toEqual({ HOST: "smtp" });
  });

  it("takes a folder with other secrets as one that exists", async () => {
    const site = await open();
    expect(await site.run("kv promote -yes -missing secret/staging/jobs secret/prod")).toMatchObject({
      code: 0,
      err: "",
    });
  });

  it("names the write that a policy refuses", async () => {
    const { site } = await openProtected();
    const line = "kv promote -yes -missing secret/staging/db secret/prod/db";
    const { err } = await site.run({ line, token: await site.token("reader", { "secret/data/*": "read" }) });
    expect(err).toContain("permission denied (write 1: secret/data/prod/db)");
    expect(err).toMatch(/policy explain .?secret\/data\/prod\/db.? update/);
  });

  it("exits with 3 while the change waits, and the last approval applies it", async () => {
    const { site, ann, bob } = await openProtected();
    expect(await site.run({ line: `kv promote -yes -missing ${FOLDERS}`, token: ann })).toMatchObject({
      code: 2,
      err: expect.stringContaining("-approval-reason"),
    });
    const { code, out } = await site.run({
      line: `kv promote -yes -missing -format=json -approval-reason=r ${FOLDERS}`,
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
    expect(
      await site.session({ line: `kv promote ${FOLDERS}`, token: ann, answer: typing("n", "y", "n", "Release") }),
    ).toMatchInlineSnapshot(`
      "$ kv promote secret/staging/ secret/prod/
      ! Replace "PASSWORD" in secret/prod/db? [y/N]: Add "POOL" in secret/prod/db? [y/N]: Add "HOST" in secret/prod/jobs/mail? [y/N]: This change needs approval. Reason for the approvers:
      Secret | Key | State
      secret/prod/db | PASSWORD | differs
      secret/prod/db | POOL | missing
      secret/prod/jobs/mail (new) | HOST | missing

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
      line: `kv promote -yes -missing -approval-reason=r -approval-wait ${FOLDERS}`,
      token: ann,
      onError,
    });
    await approval;
    expect(result).toMatchObject({ code, [code === 0 ? "out" : "err"]: expect.stringContaining(text) });
    expect(await site.get("prod/db")).toMatchObject({ [key]: "theirs", POOL: pool });
  });
});

describe("kv diff", () => {
  it("compares two folders, and shows values only if it is asked to", async () => {
    const site = await open();
    const shown = await site.session(
      "kv diff secret/staging secret/prod",
      `kv diff -show-values ${FOLDERS}`,
      "kv diff secret/staging/ secret/prdo/",
      "kv diff secret/staging",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv diff secret/staging secret/prod
      Secret | Key | Change | secret/staging/ | secret/prod/
      db | OWN | added | ********
      db | PASSWORD | changed | ******** | ********
      db | POOL | removed | ********
      jobs/mail | HOST | removed | ********
      $ kv diff -show-values secret/staging/ secret/prod/
      Secret | Key | Change | secret/staging/ | secret/prod/
      db | OWN | added | 1
      db | PASSWORD | changed | hunter2 | live
      db | POOL | removed | 20
      jobs/mail | HOST | removed | smtp
      $ kv diff secret/staging/ secret/prdo/
      ! No secret found at secret/prdo/
      exit 2
      $ kv diff secret/staging
      ! No data found at secret/staging. It is a folder.
      exit 2"
    `);
    expect(await site.json(`kv diff -format=json ${FOLDERS}`)).toEqual({
      added: ["db#OWN"],
      changed: ["db#PASSWORD"],
      removed: ["db#POOL", "jobs/mail#HOST"],
    });
  });
});

describe("a proposer", () => {
  it("sees keys, and asks for each change without a comparison", async () => {
    const site = await open();
    const [{ token }, bob] = [await site.person("pia"), await site.person("bob")];
    const asPia = (line: string) => ({ line, token });
    const before = await site.session(
      "kv share secret/staging pia viewer",
      "kv share secret/prod pia proposer",
      asPia("kv patch -approval-reason=why secret/prod/db POOL=5"),
    );
    await site.write("sys/shares/secret/prod/approver:person:bob", {});
    const shown = await site.session(
      asPia("kv get -keys secret/prod/db"),
      asPia("kv search -keys own"),
      asPia(`kv promote -plan ${FOLDERS}`),
      asPia("kv promote -plan secret/prod/ secret/staging/"),
    );
    expect(`${before}\n${shown}`).toMatchInlineSnapshot(`
      "$ kv share secret/staging pia viewer
      Add pia as viewer of secret/staging/
      Success! Shared secret/staging/ with pia as viewer.
      $ kv share secret/prod pia proposer
      ! WARNING! A proposer needs an approver, and so can change nothing in secret/prod/ yet. Name one with: strongroom kv protect secret/prod/ NAME
      Add pia as proposer of secret/prod/
      Success! Shared secret/prod/ with pia as proposer.
      $ kv patch -approval-reason=why secret/prod/db POOL=5
      ! PATCH secret/data/prod/db: 403 * permission denied: a proposer changes secrets only with an approval, and this folder has no approver: ask its owner to name one with kv protect
      exit 2
      $ kv get -keys secret/prod/db
      Keys
      OWN
      PASSWORD
      PORT
      $ kv search -keys own
      Secret | Keys
      secret/prod/db | OWN
      $ kv promote -plan secret/staging/ secret/prod/
      Secret | Key | State | Note
      secret/prod/db | PASSWORD | hidden | it has a value there that you cannot compare
      secret/prod/db | POOL | missing
      secret/prod/db | PORT | hidden | it has a value there that you cannot compare
      secret/prod/jobs/mail (new) | HOST | missing
      $ kv promote -plan secret/prod/ secret/staging/
      ! Your token may not read secret/prod/db, so it cannot be compared.
      exit 2"
    `);
    expect((await site.run("kv share secret/prod")).out).toMatch(/pia +person +proposer +share of/);
    const line = `kv promote -yes -format=json -approval-reason=why -key=PASSWORD -missing ${FOLDERS}`;
    const { request_id: id } = await site.json<{ request_id: string }>(asPia(line));
    await site.write("sys/control-group/authorize", { accessor: id }, { token: bob.token });
    expect(await site.get("prod/db")).toEqual({ PASSWORD: "hunter2", PORT: "5432", OWN: "1", POOL: "20" });
    expect(await site.get("prod/jobs/mail")).toEqual({ HOST: "smtp" });
  });
});
