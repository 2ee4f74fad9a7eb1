import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startHarness } from "@strongroom/cli/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { Site } from "./site.ts";

const PASSWORD = '{{ with secret "secret/db" }}{{ .Data.data.password }}{{ end }}';
const LEASED = '{{ with secret "leased/creds/app" }}{{ len .Data.credential }}{{ end }}';

async function open() {
  const site = await Site.open();
  await site.put("db", { password: "first" });
  await site.write("sys/mounts/leased", { type: "lease-test" });
  await site.write("leased/roles/app", { ttl: "1h" });
  return site;
}

describe("render", () => {
  it.each(["utf8", "utf16le"] as const)("drops the byte-order mark of a template in %s", async (encoding) => {
    const site = await open();
    writeFileSync(join(site.folder, "app.tpl"), Buffer.from(`\ufeffdb=${PASSWORD}`, encoding));
    expect(await site.run({ line: "render ~/app.tpl" })).toEqual({ code: 0, out: "db=first", err: "" });
  });

  it("writes a private file, and keeps the mode of an existing one unless -perms is given", async () => {
    const site = await open();
    const path = join(site.folder, "new/app.env");
    const render = async (flags = "") => {
      expect(await site.run({ line: `render ${flags}-out=${path} -`, input: PASSWORD })).toEqual({
        code: 0,
        out: "",
        err: "",
      });
      return [readFileSync(path, "utf8"), statSync(path).mode & 0o777];
    };
    expect(await render()).toEqual(["first", 0o600]);
    chmodSync(path, 0o644);
    await site.put("db", { password: "second" });
    expect([await render(), await render("-perms=640 ")]).toEqual([
      ["second", 0o644],
      ["second", 0o640],
    ]);
  });

  it("revokes its credentials after a dry run or a failure, and writes nothing then", async () => {
    const site = await open();
    site.file("app.tpl", LEASED);
    const failing = { line: "render -out=~/app.env -", input: `${LEASED}{{ secret "secret/none" }}` };
    expect(await site.session("render -dry-run -out=~/app.env ~/app.tpl", failing)).toMatchInlineSnapshot(`
      "$ render -dry-run -out=~/app.env ~/app.tpl
      ! Would write ~/app.env.
      16
      $ render -out=~/app.env -
      ! Cannot render: the template, line 1, column 75: secret: no secret exists at secret/none.
      exit 1"
    `);
    expect([site.outside.asked.length, site.outside.live.size]).toEqual([2, 0]);
    expect(existsSync(join(site.folder, "app.env"))).toBe(false);
    expect(await site.run("render ~/app.tpl")).toEqual({ code: 0, out: "16", err: "" });
    expect(site.outside.live.size).toBe(1);
  });

  it("revokes secret IDs and certificates after a dry run or a failure, and names what stays", async () => {
    const site = await open();
    await site.write("sys/auth/approle", { type: "approle" });
    await site.write("auth/approle/role/ci", {});
    await site.write("sys/mounts/pki", { type: "pki" });
    await site.write("pki/root/generate/internal", { common_name: "ca", key_type: "ec", ttl: "48h" });
    await site.write("pki/roles/web", { allow_any_name: true, key_type: "ec", no_store: true, ttl: "1h" });
    await site.policy("issuer", 'path "auth/approle/role/ci/secret-id" { capabilities = ["update"] }');
    const { out: token } = await site.run("token create -policy=issuer -field=token");
    const secretId = '{{ $_ := secret "auth/approle/role/ci/secret-id" "metadata={}" }}';
    const both = `${secretId}{{ $_ := pkiCert "pki/issue/web" "common_name=a" "format=pem_bundle" }}`;
    const count = async (path: string) => (await site.json<string[]>(`list -format=json ${path}`)).length ?? 0;
    const left = async () => [await count("auth/approle/role/ci/secret-id"), await count("pki/certs/revoked")];
    expect(await site.run({ line: "render -dry-run -", input: both })).toEqual({ code: 0, out: "", err: "" });
    expect((await site.run({ line: "render -", input: `${both}{{ secret "secret/none" }}` })).code).toBe(1);
    expect(await left()).toEqual([0, 2]);
    expect(
      await site.session(
        { line: "render -", input: both },
        { line: "render -dry-run -", input: secretId, token: token.trim() },
        { line: "render -dry-run -", input: '{{ $_ := secret "auth/token/create" "type=batch" "policies=issuer" }}' },
      ),
    ).toMatchInlineSnapshot(`
      "$ render -
      $ render -dry-run -
      ! WARNING! The secret ID with the accessor <id> from auth/approle/role/ci/secret-id is still valid: its revocation was refused with status 403.
      $ render -dry-run -
      ! WARNING! The write to auth/token/create was real, and nothing takes it back."
    `);
    expect(await left()).toEqual([2, 2]);
  });

  it("fails a dry run whose file could not be written, and creates no folder in one", async () => {
    const site = await open();
    site.file("app.tpl", "text");
    for (const out of ["~/.", "~/app.tpl/in/app.env"]) {
      const run = await site.run(`render -out=${out} ~/app.tpl`);
      expect(run).toMatchObject({ code: 1, err: expect.stringContaining("cannot write") });
      expect(await site.run(`render -dry-run -out=${out} ~/app.tpl`)).toEqual(run);
    }
    expect((await site.run("render -dry-run -out=~/new/in/app.env ~/app.tpl")).code).toBe(0);
    expect(existsSync(join(site.folder, "new"))).toBe(false);
  });

  it("explains bad flags, bad templates and refusals", async () => {
    const site = await open();
    const missingKey = PASSWORD.replace("password", "pin");
    const shown = await site.session(
      "render -out=~/a -perms=999 -",
      "render -perms=0640 -",
      "render ~/missing",
      { line: "render -", input: "{{ end }}" },
      {
        line: "render -left-delimiter=< -right-delimiter=> -",
        input: missingKey.replaceAll("{{", "<").replaceAll("}}", ">"),
      },
      { line: "render -error-on-missing-key -", input: missingKey },
      { line: "render -error-on-missing-key=false -", input: missingKey },
      { line: "render -", input: PASSWORD, token: await site.token("narrow", { "secret/data/other": "read" }) },
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ render -out=~/a -perms=999 -
      ! Invalid -perms "999": give a mode such as 0640.
      exit 1
      $ render -perms=0640 -
      ! -perms needs -out=FILE.
      exit 1
      $ render ~/missing
      ! Cannot read the template: ENOENT: no such file or directory, open '~/missing'.
      exit 1
      $ render -
      ! Cannot render: the template, line 1, column 1: an "end" has no "if", "range" or "with".
      exit 1
      $ render -left-delimiter=< -right-delimiter=> -
      ! Cannot render: the template, line 1, column 30: the map has no key "pin".
      exit 1
      $ render -error-on-missing-key -
      ! Cannot render: the template, line 1, column 33: the map has no key "pin".
      exit 1
      $ render -error-on-missing-key=false -
      <no value>
      $ render -
      ! The request for secret/db failed: read secret/data/db: permission denied
      exit 2"
    `);
  });
});

describe("run", () => {
  it.each([
    [
      "-on-change=SIGKILL",
      'Invalid -on-change "SIGKILL": use one of restart, SIGHUP, SIGUSR1, SIGUSR2, SIGINT, SIGQUIT, SIGTERM.',
    ],
    ["-on-change=HUP -stop-timeout=5s", "-stop-timeout needs -on-change=restart."],
    ["-on-change=restart -stop-timeout=25h", "-stop-timeout can be at most 24h."],
    [
      "-on-change=restart -stop-timeout=0s",
      'Invalid -stop-timeout "0s": give a duration of at least 1s, such as 30s or 24h.',
    ],
    ["-health-command=", "-health-command is empty."],
    ["-splay=1s", "-group and -splay need -on-change."],
    ["-cache-max-age=1h", "-cache-key-file and -cache-max-age need -cache=FILE."],
    ["-cache=cache", "-cache needs a token or -cache-key-file."],
    [
      "-cache=cache -method=approle",
      "-cache with -method needs -cache-key-file, because each login has another token.",
    ],
    ["-cache=cache -cache-key-file=/dev/null", "-cache-key-file must have at least 16 bytes."],
    ["-login=role=web", "-login and -path need -method=TYPE."],
    ["-path=web", "-login and -path need -method=TYPE."],
    ["-method=approle -login=secret_id=", "-method=approle needs -login=secret_id=@FILE."],
    ["-method=userpass -login=hunter2", "Invalid -login: give KEY=VALUE, where KEY is one of username, password."],
  ])("refuses %s before it sends anything", async (flags, message) => {
    const harness = await startHarness();
    onTestFinished(() => harness.close());
    const words = ["run", ...flags.split(" "), "secret/db", "--", "true"];
    expect(await harness.run(words, { environment: { VAULT_TOKEN: "" } })).toEqual({
      code: 1,
      out: "",
      err: `${message}\n`,
    });
    expect(harness.seen).toEqual([]);
  });

  it("starts no program without its secrets, names each line that fails, and revokes what it has got", async () => {
    const site = await open();
    await site.write("sys/mounts/old", { type: "kv" });
    await site.write("old/db", { password: "first" });
    await site.write("sys/auth/approle", { type: "approle" });
    const references = [
      "secret/db#pin",
      "secret/db?version=2#password",
      "old/db?version=1#password",
      "secret/db#password",
    ];
    site.file("env", references.map((reference, n) => `V${n}=strongroom://${reference}\n`).join(""));
    const shown = await site.session(
      "run -env-file=~/env -- true",
      "run -cache=~/cache leased/creds/app -- true",
      "run -method=approle -login=role_id=web -login=secret_id=wrong secret/db -- true",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ run -env-file=~/env -- true
      ! ~/env, line 1: cannot resolve V0: secret/db has no key "pin".
      ! ~/env, line 2: cannot resolve V1: No data found at secret/db in version 2
      ! ~/env, line 3: cannot resolve V2: old/db has no versions. Only KV version 2 keeps them.
      exit 2
      $ run -cache=~/cache leased/creds/app -- true
      ! leased/creds/app has a lease, which ends with the command, so -cache cannot keep it.
      exit 1
      $ run -method=approle -login=role_id=web -login=secret_id=wrong secret/db -- true
      ! Cannot log in: write auth/approle/login: invalid role or secret ID
      exit 2"
    `);
    expect([site.outside.asked.length, site.outside.live.size]).toEqual([1, 0]);
  });
});
