import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, type Result, startHarness } from "../testing/harness.ts";

const LAUNCHER = fileURLToPath(new URL("../../bin/strongroom.js", import.meta.url));
const mount = (path: string) =>
  [
    `GET /v1/sys/internal/ui/mounts/${path}`,
    [200, { data: { path: "secret/", type: "kv", options: { version: "2" } } }],
  ] as const;
const secret = (path: string, data: unknown) => [`GET /v1/secret/data/${path}`, [200, { data: { data } }]] as const;

let harness: Harness;
let home: string;
beforeAll(async () => {
  harness = await startHarness();
  home = mkdtempSync(join(tmpdir(), "strongroom-run-test-"));
});
afterAll(async () => {
  await harness.close();
  rmSync(home, { recursive: true });
});
beforeEach(() => {
  harness.routes = Object.fromEntries([
    ...["secret/app", "secret/base", "secret/evil", "secret/none", "secret/usual", "secret/aws", "secret/a%23b"].map(
      mount,
    ),
    secret("app", { "db-user": "app", n: 1.5, password: "p ä\n$x" }),
    secret("base", { password: "old", region: "eu" }),
    secret("evil", { LD_PRELOAD: "/tmp/x.so" }),
    secret("usual", { PYTHONUNBUFFERED: "1", ENV: "production", LD_SDK_KEY: "abc", GIT_CONFIG_COUNT: "0" }),
    secret("aws", { AWS_CONFIG: "[default]" }),
    secret("a%23b", { NODE_OPTIONS: "--require=x" }),
  ]);
});

interface Ended {
  readonly code: number | null;
  readonly signal: string | null;
  readonly out: string;
  readonly err: string;
}

function start(args: readonly string[], environment: Readonly<Record<string, string>> = {}) {
  const env = {
    ...CHILD_ENVIRONMENT,
    HOME: home,
    VAULT_ADDR: harness.address,
    VAULT_TOKEN: "hvs.test",
    ...environment,
  };
  const child: ChildProcess = spawn(process.execPath, ["--conditions=source", LAUNCHER, "run", ...args], { env });
  let [out, err] = ["", ""];
  child.stdout?.on("data", (chunk: Buffer) => (out += chunk.toString()));
  child.stderr?.on("data", (chunk: Buffer) => (err += chunk.toString()));
  const ended = new Promise<Ended>((resolve) => {
    child.on("close", (code, signal) => resolve({ code, signal, out, err }));
  });
  const says = async (text: string) => {
    while (!out.includes(text) && child.exitCode === null) await new Promise((resolve) => setTimeout(resolve, 10));
    return out;
  };
  return { child, ended, says };
}
const run = (args: readonly string[], environment = {}) => start(args, environment).ended;

/** Checks that the command is not started, which needs no process. */
async function refusalOf(...args: readonly string[]): Promise<Result> {
  const mark = join(home, "ran");
  const result = await harness.run(["run", ...args, "--", "/bin/sh", "-c", ': >"$0"', mark], {
    environment: { HOME: home },
  });
  expect(existsSync(mark)).toBe(false);
  return result;
}

describe("run", () => {
  it("passes secrets and the exit code, and not the token", async () => {
    const print = 'printf "%s|" "$db_user" "$n" "$password" "$region" "$VAULT_TOKEN$BAO_TOKEN" "$VAULT_ADDR"; exit 42';
    const tokens = { BAO_TOKEN: "hvs.other" };
    expect(await run(["secret/base", "secret/app", "--", "sh", "-c", print], tokens)).toEqual({
      code: 42,
      signal: null,
      out: `app|1.5|p ä\n$x|eu||${harness.address}|`,
      err: "",
    });
  });

  it("names variables as told", async () => {
    const named = await run(["-prefix=x-", "-upper", "PG=secret/app#password", "secret/base", "--", "env"]);
    expect(named.out).toContain("PG=p ä\n$x\n");
    expect(named.out).toContain("X_PASSWORD=old\nX_REGION=eu\n");
    expect((await run(["-keep-token", "secret/base", "--", "printenv", "VAULT_TOKEN"])).out).toBe("hvs.test\n");
  });

  it("does not let a secret choose the program's code", async () => {
    const refused = await refusalOf("secret/evil");
    expect(refused).toMatchObject({
      code: 1,
      out: "",
      err: expect.stringContaining("secret/evil has a key for LD_PRELOAD"),
    });
    expect((await run(["-prefix=X_", "secret/evil", "--", "printenv", "X_LD_PRELOAD"])).code).toBe(0);
  });

  it.each([
    [["secret/usual"], "GIT_CONFIG_COUNT"],
    [["secret/a#b"], "NODE_OPTIONS"],
    [["-files", "secret/aws"], "AWS_CONFIG"],
  ])("refuses %j because of %s", async (args, name) => {
    expect(await harness.run(["run", ...args, "--", "true"])).toMatchObject({
      code: 1,
      err: expect.stringContaining(`has a key for ${name},`),
    });
  });

  it.each([
    ["-group=web", "-group and -splay need -on-change"],
    ["-on-change=restart -health-url=http://127.0.0.1/", "-health-url needs -group"],
    ["-on-change=restart -group=", "-group must have 1 to 128"],
    ["-on-change=restart -group=web -max-unavailable=0", "-max-unavailable must be from 1"],
    ["-on-change=restart -group=web -health-command=", "-health-command is empty"],
    ["-on-change=restart -splay=soon", "for flag -splay"],
  ])("refuses %s", async (flags, message) => {
    const result = await harness.run(["run", ...flags.split(" "), "secret/a", "--", "true"]);
    expect(result).toMatchObject({ code: 1, err: expect.stringContaining(message) });
  });

  it("passes ordinary variables, and one that loads code from the key that is named for it", async () => {
    const names = ["PYTHONUNBUFFERED", "ENV", "LD_SDK_KEY", "GIT_CONFIG_COUNT"];
    const { out } = await run(["GIT_CONFIG_COUNT=secret/base#region", "secret/usual", "--", "printenv", ...names]);
    expect(out).toBe("1\nproduction\nabc\neu\n");
  });

  it.each(["env", "shell", "powershell"])("refuses the same variables as kv get -format=%s", async (format) => {
    const get = (...flags: string[]) => harness.run(["kv", "get", `-format=${format}`, ...flags, "secret/evil"]);
    expect(await get()).toMatchObject({ code: 1, out: "", err: expect.stringContaining("-allow-variable=LD_PRELOAD") });
    expect((await get("-prefix=APP_")).out).toMatch(/APP_LD_PRELOAD ?=/);
    expect((await get("-allow-variable=LD_PRELOAD")).out).toMatch(/LD_PRELOAD ?=/);
  });

  it("runs nothing without all of the secrets", async () => {
    const missing = await run(["secret/app", "secret/none", "--", "echo", "ran"]);
    expect(missing).toMatchObject({ code: 2, out: "", err: "No data found at secret/none\n" });
    expect(await refusalOf("X=secret/app#nothing")).toMatchObject({ code: 1, out: "" });
    for (const args of [["secret/app"], ["secret/app", "--"], ["--", "env"]])
      expect((await harness.run(["run", ...args])).code).toBe(1);
  });

  it("starts from its cache in an outage, but not after a refusal", async () => {
    const args = [`-cache=${join(home, "cache")}`, "secret/base", "--", "printenv", "password"];
    const respond = (status: number) => {
      harness.routes = { [mount("secret/base")[0]]: [status, { errors: ["no"] }] };
    };
    expect(await run(args)).toMatchObject({ out: "old\n", err: "" });
    respond(503);
    expect(await run(args)).toMatchObject({ code: 0, out: "old\n", err: expect.stringContaining("cached at") });
    expect(await run(args, { VAULT_TOKEN: "other" })).toMatchObject({
      code: 2,
      err: expect.stringContaining("another key"),
    });
    respond(403);
    expect(await run(args)).toMatchObject({ code: 2, out: "" });
    expect(existsSync(join(home, "cache"))).toBe(false);
  });

  it.each([
    "-on-change=reload",
    "-stop-timeout=1s",
    "-cache-max-age=1h",
    "-method=approle -login=secret=x",
    "-method=cert -cache=c",
    "-cache=c -cache-max-age=x",
    "-cache=c -cache-key-file=/dev/null",
  ])("refuses %s", async (flags) => {
    expect(await refusalOf(...flags.split(" "), "secret/app")).toMatchObject({ code: 1, out: "" });
  });

  it("logs in with a JWT from a file, revokes that token, and caches no lease", async () => {
    const file = join(home, "jwt");
    writeFileSync(file, "a.b.c\n");
    Object.assign(harness.routes, {
      "POST /v1/auth/ci/login": [200, { auth: { client_token: "hvs.new", lease_duration: 600 } }],
      "GET /v1/db/creds/app": [200, { lease_id: "db/creds/app/1", lease_duration: 600, data: { user: "u" } }],
      "PUT /v1/auth/token/revoke-self": [200, {}],
    });
    const login = ["-method=jwt", "-path=ci", `-login=jwt=@${file}`];
    const ran = await run([...login, "-keep-token", "secret/base", "--", "printenv", "VAULT_TOKEN"]);
    expect(ran).toMatchObject({ code: 0, out: "hvs.new\n", err: "" });
    expect(harness.seen.at(-1)).toMatchObject({ url: "/v1/auth/token/revoke-self" });
    const cached = await run([`-cache=${join(home, "leased")}`, "db/creds/app", "--", "true"]);
    expect(cached).toMatchObject({ code: 1, err: expect.stringContaining("has a lease") });
  });

  it("reports a command that cannot run as a shell does", async () => {
    expect(await run(["secret/app", "--", "no-such-command"])).toMatchObject({ code: 127 });
    const file = join(home, "not-executable");
    writeFileSync(file, "");
    expect(await run(["secret/app", "--", file])).toMatchObject({ code: 126 });
    const closed = join(home, "closed");
    mkdirSync(closed, { mode: 0o600 });
    const environment = { PATH: `${closed}:${home}` };
    expect(await run(["secret/app", "--", "no-such-command"], environment)).toMatchObject({ code: 127 });
    expect(await run(["secret/app", "--", "not-executable"], environment)).toMatchObject({ code: 126 });
  });

  it("forwards signals, and ends by the signal that ended the command", async () => {
    const trapping = start([
      "secret/app",
      "--",
      "sh",
      "-c",
      'trap "exit 7" TERM; echo up; while :; do sleep 0.05; done',
    ]);
    await trapping.says("up");
    trapping.child.kill("SIGTERM");
    expect((await trapping.ended).code).toBe(7);
    const plain = start(["secret/app", "--", "sh", "-c", "echo up; exec sleep 60"]);
    await plain.says("up");
    plain.child.kill("SIGTERM");
    expect(await plain.ended).toMatchObject({ code: null, signal: "SIGTERM" });
  });

  it.each(["SIGTERM", "SIGKILL"] as const)("removes its files after %s", async (signal) => {
    const runtime = join(home, `runtime-${signal}`);
    mkdirSync(runtime);
    const script = 'cat "$password_FILE"; echo; echo "$password_FILE"; exec sleep 60';
    const { child, ended, says } = start(["-files", "secret/base", "--", "sh", "-c", script], {
      XDG_RUNTIME_DIR: runtime,
    });
    const [value, path = ""] = (await says("password\n")).split("\n");
    expect([value, existsSync(path)]).toEqual(["old", true]);
    child.kill(signal);
    if (signal === "SIGTERM") await ended;
    while (existsSync(dirname(path))) await new Promise((resolve) => setTimeout(resolve, 10));
  });
});
