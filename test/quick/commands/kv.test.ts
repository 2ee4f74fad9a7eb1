import type { IncomingMessage, ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";
import { serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

describe("kv reference", () => {
  it("makes keys follow other secrets, shows both ends, and leaves the values behind", async () => {
    const site = await Site.open();
    await site.put("db", { password: "a b" });
    const token = await site.token("narrow", { "secret/references/db": "read" });
    const shown = await site.session(
      "kv references secret/db",
      "kv reference set secret/app password=secret/db#password url=db://{{secret/db#password|url}}?a=b",
      "kv references secret/db",
      { line: "kv references secret/db", token },
      "kv reference delete secret/app url",
      "kv references -mount=secret app",
      "kv reference delete secret/app",
      "kv references secret/app",
      "kv reference set secret/app",
      "kv reference set secret/app =secret/db#password",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv references secret/db
      No key follows another secret.

      No secret follows this one.
      $ kv reference set secret/app password=secret/db#password url=db://{{secret/db#password|url}}?a=b
      Key | Follows | State
      password | secret/db#password | current
      url | db://{{secret/db#password|url}}?a=b | current

      The owner is root.

      No secret follows this one.
      $ kv references secret/db
      No key follows another secret.

      Follower | Keys
      secret/app | password, url
      $ kv references secret/db
      No key follows another secret.

      Followers that this token may not see: 1.
      $ kv reference delete secret/app url
      Success! References deleted (if they existed) at: secret/references/app
      $ kv references -mount=secret app
      Key | Follows | State
      password | secret/db#password | current

      The owner is root.

      No secret follows this one.
      $ kv reference delete secret/app
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/references/app -id=<id>
      Success! References deleted (if they existed) at: secret/references/app
      $ kv references secret/app
      No key follows another secret.

      No secret follows this one.
      $ kv reference set secret/app
      ! Give at least one KEY=SOURCE, or -adopt.
      exit 1
      $ kv reference set secret/app =secret/db#password
      ! Each argument after PATH has the form KEY=MOUNT/PATH#KEY.
      exit 1"
    `);
    expect(await site.get("app")).toEqual({ password: "a b", url: "db://a%20b?a=b" });
  });
});

describe("kv rotation", () => {
  it("gives one key a new value, until the rotation is deleted", async () => {
    const site = await Site.open();
    await site.put("db", { user: "app", password: "first" });
    const shown = await site.session(
      "kv rotation get secret/db",
      "kv rotation set -period=720h -key=password -field=key secret/db",
      "kv rotate -field=version secret/db",
      "kv rotation get -field=period secret/db",
      "kv rotation delete secret/db",
      "kv rotate secret/db",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv rotation get secret/db
      ! No value found at secret/rotation/db
      exit 2
      $ kv rotation set -period=720h -key=password -field=key secret/db
      password
      $ kv rotate -field=version secret/db
      2
      $ kv rotation get -field=period secret/db
      720h0m0s
      $ kv rotation delete secret/db
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/rotation/db -id=<id>
      Success! Data deleted (if it existed) at: secret/rotation/db
      $ kv rotate secret/db
      ! PUT secret/rotate/db: 400 * the secret has no rotation: set one with a period and a key
      exit 2"
    `);
    expect(await site.get("db")).toEqual({ user: "app", password: expect.stringMatching(/^[\w-]{20}$/) });
  });
});

describe("kv watch", () => {
  it("prints each change below a path once, with values on request", async () => {
    const site = await Site.open();
    await site.put("app/db", { n: 1 });
    const watch = async (flags: string) => {
      let changed: Promise<unknown> | undefined;
      const onError = () => {
        changed ??= site.put("other", { n: 2 }).then(() => site.put("app/db", { n: 2 }));
      };
      const { code, out } = await site.run({ line: `kv watch -count=1 ${flags}secret/app`, onError });
      await changed;
      return [code, out.replace(/^\S+ {2}/, "")];
    };
    expect([await watch(""), await watch("-values ")]).toMatchInlineSnapshot(`
      [
        [
          0,
          "2030-01-01T00:00:00.000Z  put       secret/app/db  v2
      ",
        ],
        [
          0,
          "2030-01-01T00:00:00.000Z  put       secret/app/db  v3  {"n":2}
      ",
        ],
      ]
    `);
    expect(await site.session("kv watch", "kv watch -count=0 secret/app")).toMatchInlineSnapshot(`
      "$ kv watch
      ! Give the path to watch, such as secret/app.
      exit 1
      $ kv watch -count=0 secret/app
      ! -count must be at least 1.
      exit 1"
    `);
  });
});

describe("a secret whose current version is deleted", () => {
  /** `deleted` and `destroyed` have an old value. `empty` has no value at all. */
  async function open() {
    const site = await Site.open();
    for (const name of ["deleted", "destroyed", "live"]) {
      for (const version of ["first", "second"])
        await site.put(`app/${name}`, { password: `Zq7-${version}-${name}-9xK` });
    }
    await site.data("delete", "secret/data/app/deleted");
    await site.write("secret/destroy/app/destroyed", { versions: [2] });
    await site.write("secret/metadata/app/empty", { max_versions: 3 });
    return site;
  }

  it("has its old values found by leaks scan -match, in a batch and alone", async () => {
    const site = await open();
    const values = ["deleted", "destroyed", "live"].flatMap((name) => [
      `Zq7-first-${name}-9xK`,
      `Zq7-second-${name}-9xK`,
    ]);
    site.file("notes", values.join("\n"));
    expect(
      await site.session("leaks scan -match=secret/app ~/notes", "leaks scan -match=secret/app/deleted ~/notes"),
    ).toMatchInlineSnapshot(`
      "$ leaks scan -match=secret/app ~/notes
      ! Matching 4 values of 3 secrets.
      Place | Secret | Value
      ~/notes:1 | secret/app/deleted, key password | old (version 1)
      ~/notes:3 | secret/app/destroyed, key password | old (version 1)
      ~/notes:5 | secret/app/live, key password | old (version 1)
      ~/notes:6 | secret/app/live, key password | current (version 2)

      4 findings in 1 file (0.0 MiB).
      exit 1
      $ leaks scan -match=secret/app/deleted ~/notes
      ! Matching 1 value of 1 secret.
      Place | Secret | Value
      ~/notes:1 | secret/app/deleted, key password | old (version 1)

      1 finding in 1 file (0.0 MiB).
      exit 1"
    `);
    await site.write("secret/destroy/app/deleted", { versions: [1] });
    expect(
      await site.session("leaks scan -match=secret/app/deleted ~/notes", "leaks scan -match=secret/data/app ~/notes"),
    ).toMatchInlineSnapshot(`
      "$ leaks scan -match=secret/app/deleted ~/notes
      ! There is no value to match at secret/app/deleted: all are deleted, short, common or public.
      exit 2
      $ leaks scan -match=secret/data/app ~/notes
      ! WARNING! Did you mean secret/app? This command takes data/ for a folder. If it is one, write -mount=secret data/app
      ! There is no secret at secret/data/app that this token may list and read. Give the path as for kv get, without data/.
      exit 2"
    `);
  });

  it("is named by leaks scan -match if the token may not read it", async () => {
    const site = await open();
    const token = await site.token("narrow", { "secret/metadata/*": "list", "secret/data/app/destroyed": "read" });
    site.file("notes", "Zq7-first-deleted-9xK");
    expect(await site.session({ line: "leaks scan -match=secret/app ~/notes", token })).toMatchInlineSnapshot(`
      "$ leaks scan -match=secret/app ~/notes
      ! Matching 1 value of 1 secret.
      ! Skipped: -match: the token may not read 3 secrets or folders, such as secret/app/deleted
      0 findings in 1 file (0.0 MiB); 1 skipped: the result covers only the rest."
    `);
  });

  it("gives no value to a program, a template or a comparison", async () => {
    const site = await open();
    site.file("env", "A=strongroom://secret/app/live#password\nB=strongroom://secret/app/deleted#password\n");
    const shown = await site.session(
      "run secret/app/live secret/app/deleted -- true",
      "run -env-file=~/env -- true",
      { line: "render -", input: '{{ with secret "secret/app/deleted" }}{{ .Data.data.password }}{{ end }}' },
      "kv get -format=env secret/app/destroyed",
      "kv diff secret/app/live secret/app/deleted",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ run secret/app/live secret/app/deleted -- true
      ! No data found at secret/app/deleted
      exit 2
      $ run -env-file=~/env -- true
      ! ~/env, line 2: cannot resolve B: No data found at secret/app/deleted
      exit 2
      $ render -
      ! Cannot render: the template, line 1, column 9: secret: no secret exists at secret/app/deleted.
      exit 1
      $ kv get -format=env secret/app/destroyed
      ! No data found at secret/app/destroyed
      exit 2
      $ kv diff secret/app/live secret/app/deleted
      ! No data found at secret/app/deleted
      exit 2"
    `);
  });

  it("is copied in steps with its history, and stays deleted", async () => {
    const site = await open();
    const copy = "kv copy -one-by-one secret/app/ secret/copy/";
    expect(await site.session(copy, copy)).toMatchInlineSnapshot(`
      "$ kv copy -one-by-one secret/app/ secret/copy/
      Success! 4 secrets were copied.
      $ kv copy -one-by-one secret/app/ secret/copy/
      Success! 0 secrets were copied. 4 existed at the destination and were left out."
    `);
    for (const name of ["deleted", "destroyed"])
      expect(await site.read(`secret/data/copy/${name}`)).toMatchObject({ data: null });
    await site.write("secret/undelete/copy/deleted", { versions: [2] });
    expect(await site.get("copy/deleted")).toEqual({ password: "Zq7-second-deleted-9xK" });
  });

  it("is copied by the command at a server that cannot copy, and arrives as destroyed", async () => {
    const site = await open();
    const forward = async (request: IncomingMessage, response: ServerResponse) => {
      const { url: target = "", method = "", headers } = request;
      const body = await buffer(request);
      response.setHeader("Content-Type", "application/json");
      if (/\/copy\/|sys\/batch/.test(target)) return void response.writeHead(404).end('{"errors":[]}');
      const sent = {
        method,
        headers: { "X-Vault-Token": String(headers["x-vault-token"]) },
        ...(body.length > 0 && { body }),
      };
      const reply = await fetch(site.address + target, sent);
      response.writeHead(reply.status).end((await reply.text()).replace("strongroom_version", "other"));
    };
    const { url } = await serve((request, response) => void forward(request, response));
    const copy = (words: string) => ({ line: `kv copy ${words}`, environment: { VAULT_ADDR: url } });
    const shown = await site.session(
      copy("secret/app/live secret/new/"),
      copy("secret/app/ secret/new/"),
      copy("-skip-existing secret/app/ secret/new/"),
      copy("secret/none secret/new/"),
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv copy secret/app/live secret/new/
      ! WARNING! This server cannot copy secrets itself, so each version was read and written. The copies have new times, and deleted versions arrive as destroyed.
      Success! 1 secret was copied.
      $ kv copy secret/app/ secret/new/
      ! secret/new/live exists already. Nothing was copied.
      exit 1
      $ kv copy -skip-existing secret/app/ secret/new/
      ! WARNING! This server cannot copy secrets itself, so each version was read and written. The copies have new times, and deleted versions arrive as destroyed.
      Success! 3 secrets were copied. 1 existed at the destination and was left out.
      $ kv copy secret/none secret/new/
      ! No secret found at secret/none
      exit 2"
    `);
    expect(await site.get("new/live")).toEqual({ password: "Zq7-second-live-9xK" });
    expect(await site.read("secret/metadata/new/deleted")).toMatchObject({
      versions: { 1: { destroyed: false }, 2: { destroyed: true } },
    });
  });
});
