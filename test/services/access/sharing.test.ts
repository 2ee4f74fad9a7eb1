/** The commands that share folders, against a development server. `test/quick/sharing` has the rules behind them. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunOptions, run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";
import { blocksOf, runScript } from "../docs/guide.ts";
import { stepsIn } from "../docs/shell-session.ts";
import { openTofu } from "../open-tofu.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-sharing-"));
let server: DevServer;
let ann = "";

const as = (token: string, line: string, options: RunOptions = {}) =>
  run(line.split(" "), { ...options, environment: { VAULT_ADDR: server.address, VAULT_TOKEN: token } });
const root = (line: string, options?: RunOptions) => as("root", line, options);

async function done(line: string): Promise<string> {
  const { code, out, err } = await root(line);
  expect(code, err).toBe(0);
  return out;
}

async function newUser(name: string, namespace = ""): Promise<string> {
  await done(`write ${namespace}auth/userpass/users/${name} password=correct-horse`);
  return done(`write -field=token ${namespace}auth/userpass/login/${name} password=correct-horse`);
}

beforeAll(async () => {
  server = await DevServer.start(home);
  await done("auth enable userpass");
  ann = await newUser("anna");
  await newUser("boris");
}, 120_000);

afterAll(async () => {
  await server?.close();
  rmSync(home, { recursive: true, force: true });
});

describe("sharing at a terminal", () => {
  it("takes five commands from a .env file to a colleague's access and a running program", async () => {
    const commands = stepsIn(blocksOf("access/sharing.md", { language: "console dev-server" })[0] ?? "").map(
      ({ command }) => command,
    );
    expect(commands.length).toBeLessThanOrEqual(5);
    expect(commands.join()).not.toMatch(/path "|[0-9a-f]{8}-|[;&|]/);
    const out = await runScript(commands.join("\n"), {
      environment: { VAULT_ADDR: server.address, VAULT_TOKEN: "root" },
    });
    expect(out).toMatch(/Shared secret\/shop\/ with ann as editor\.\ns3cret\n$/);
  });

  it.each(["token", "approle"])("prints a line that starts a program with the secrets, for -app=%s", async (method) => {
    await done(`kv put secret/${method}/it's NAME=one`);
    await done(`kv put secret/${method}/PORT value=two`);
    const line =
      (await done(`kv share -app=${method} secret/${method} ${method}-app viewer`)).trim().split("\n").at(-1) ?? "";
    expect(await runScript(line.replace("PROGRAM", "printenv NAME PORT"), {})).toBe("one\ntwo\n");
  });

  it("puts the CA's fingerprint into that line", async () => {
    const fingerprint = "ab".repeat(32);
    const out = await done(`kv share -ca-fingerprint=${fingerprint} -app=token secret/pinned pinned viewer`);
    expect(out).toContain(` STRONGROOM_CA_FINGERPRINT=${fingerprint} `);
  });

  it("says that the share of an offboarded person gives nothing", async () => {
    await done("invite lena");
    await done("kv share secret/left lena editor");
    expect((await root("kv share secret/left")).err).not.toContain("disabled");
    await root("offboard -yes lena");
    expect((await root("kv share secret/left")).err).toContain(
      "lena is disabled, and gets nothing from the share of secret/left/",
    );
  });

  it("lets the colleague find and watch the folder, and offers to mark what was read", async () => {
    for (const name of ["team/a/key", "team/b/key"]) await done(`kv put secret/${name} password=first-value`);
    expect(await root("kv share -for=8h secret/team/a anna viewer")).toMatchObject({
      code: 0,
      err: "",
      out: expect.stringContaining("as viewer for 8h."),
    });
    expect((await as(ann, "kv list -tree secret/")).out).toBe("└── team/\n    └── a/\n        └── key\n");
    const watch = await fetch(`${server.address}/v1/sys/watch/secret/team/a/`, { headers: { "X-Vault-Token": ann } });
    const seen: Uint8Array[] = [];
    const reading = watch.body?.pipeTo(new WritableStream({ write: (bytes) => void seen.push(bytes) }));
    await done("kv put secret/team/a/key password=second-value");
    await vi.waitFor(() => expect(Buffer.concat(seen).toString()).toContain("team/a/key"), { timeout: 30_000 });
    await as(ann, "kv get secret/team/a/key");
    const ended = await root("kv unshare secret/team/a anna", { answer: "y" });
    expect(ended).toMatchObject({
      code: 0,
      err: expect.stringContaining("Mark them as due"),
      out: expect.stringContaining("1 secret needs new values"),
    });
    expect((await root("expiring")).out).toContain("team/a/key");
    await reading;
  });

  it("says how to mark the reads of an application afterwards", async () => {
    await done("kv put secret/batch/key password=first-value");
    await as(
      (await done("kv share -app=token -field=token secret/batch job viewer")).trim(),
      "kv get secret/batch/key",
    );
    expect(await done("kv unshare secret/batch job")).toContain("-mark-due and the name application:job.");
    expect(await done("kv unshare -mark-due secret/batch application:job")).toContain("1 secret needs");
  });

  it("changes no mount whose shares would escape a deny", async () => {
    await done("secrets enable -path=plain kv");
    await root("policy write no-prod -", { input: 'path "plain/shop/prod/*" { capabilities = ["deny"] }' });
    await done("write identity/entity name=dora policies=no-prod");
    await done("kv share plain/shop dora viewer");
    for (const line of ["kv enable-versioning plain", "secrets move plain other"])
      expect(await root(line)).toMatchObject({ code: 2, err: expect.stringContaining("would no longer: no-prod") });
  });

  it("exits with 3 if another way remains, and with 1 for a mistake", async () => {
    for (const folder of ["secret/team", "secret/team/b"]) await done(`kv share ${folder} boris viewer`);
    expect(await root("kv unshare secret/team/b boris")).toMatchObject({
      code: 3,
      out: expect.stringContaining("the share of secret/team/ with"),
    });
    for (const line of [
      "secret/team boris",
      "secret/team boris owner",
      "secret/a* boris viewer",
      "-for=0 secret/team boris viewer",
      "-app=x secret/team a viewer",
      "-wrap-ttl=1m -app=token secret/team a viewer",
    ]) {
      expect((await root(`kv share ${line}`)).code, line).toBe(1);
    }
  });

  it("moves a folder with its shares and its gate, and refuses to move a secret out of the gate", async () => {
    await done("kv put secret/live/db password=first");
    await done("kv share secret/live anna editor");
    expect(await done("kv protect secret/live boris")).toContain("Nobody writes directly in secret/live/.");
    expect(await root("kv move secret/live/db secret/open/db")).toMatchObject({
      code: 2,
      err: expect.stringContaining("need approval"),
    });
    expect(await done("kv move -emergency=now secret/live/ secret/prod/")).toContain(
      "Moved the share with anna as editor",
    );
    expect((await as(ann, "kv put secret/prod/db password=second")).err).toContain("approval");
    expect((await root("kv move -emergency=now -shares=leave secret/prod/ secret/later/")).err).toContain(
      "stays behind",
    );
    await done("kv move -emergency=now -shares=only secret/prod/ secret/later/");
    await done("kv unprotect -emergency=now secret/later");
    expect((await as(ann, "kv put secret/later/db password=second")).code).toBe(0);
  });

  it("shares in the namespace of the folder, and follows its engine to versions and to another path", async () => {
    await done("namespace create bank");
    await done("auth enable -namespace=bank userpass");
    await done("secrets enable -namespace=bank -path=old kv");
    await done("kv put bank/old/cards/pin value=1234");
    const carl = await newUser("carl", "bank/");
    await done("kv share bank/old/cards carl viewer");
    expect((await root("kv share -namespace=bank old/cards")).out).toMatch(/carl +person +viewer/);
    expect((await as(carl, "kv get -field=value bank/old/cards/pin")).out).toBe("1234");
    await done("kv enable-versioning -namespace=bank old");
    await done("secrets move -namespace=bank old new");
    expect((await as(carl, "kv get -field=value bank/new/cards/pin")).out).toBe("1234");
  });
});

describe("a share in OpenTofu", () => {
  it("is written with the generic resource, plans no change, and ends with it", async () => {
    const folder = mkdtempSync(join(home, "tofu-"));
    writeFileSync(join(folder, "main.tf"), blocksOf("access/sharing.md", { language: "hcl" }).at(-1) ?? "");
    const runTofu = await openTofu(folder);
    const tofu = (line: string) => runTofu(line.split(" "), { VAULT_ADDR: server.address, VAULT_TOKEN: "root" });
    await done("write -f identity/group/name/support");
    await tofu("apply -auto-approve");
    await tofu("plan -detailed-exitcode");
    expect(await done("kv share secret/shop")).toMatch(/support +group +viewer.*2099/);
    await tofu("destroy -auto-approve");
    expect(await done("kv share secret/shop")).not.toContain("support");
  });
});
