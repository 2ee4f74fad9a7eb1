/** `strongroom run -env-file` and `-mask` against a server. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHILD_ENVIRONMENT, freePort } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const SOON = { timeout: 60_000 };
const IDLE = "while kill -0 $PPID; do sleep 0.1; done";
const home = mkdtempSync(join(tmpdir(), "strongroom-run-project-"));
let server: DevServer;

const put = (name: string, data: object) => server.ask("POST", `secret/data/${name}`, { data });
const write = (...lines: string[]) => writeFileSync(join(home, ".env"), lines.join("\n"));

beforeAll(async () => {
  server = await DevServer.start(home);
  const policy = 'path "secret/data/+" { capabilities = ["read"] }\npath "plain/*" { capabilities = ["read"] }';
  await server.ask("POST", "sys/policies/acl/app", { policy });
  await server.ask("POST", "auth/token/create", { id: "app-token", policies: ["app"], period: "1h" });
  await server.ask("POST", "sys/mounts/plain", { type: "kv" });
  await server.ask("POST", "plain/db", { pw: "unversioned" });
  await put("db", { pw: "s3cret-value", pem: "line one\nline two\n" });
}, 180_000);
afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

/** `outer` is the shell command in which "$@" is `strongroom run`. */
function start(args: readonly string[], script: string, outer = 'exec "$@"') {
  const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: server.address, VAULT_TOKEN: "app-token" };
  const command = [process.execPath, "--conditions=source", STRONGROOM, "run", ...args, "--", "sh", "-c", script];
  const child = spawn("sh", ["-c", outer, "sh", ...command], { env, cwd: home, detached: true });
  onTestFinished(() => void child.kill("SIGKILL"));
  let [out, err] = ["", ""];
  child.stdout.on("data", (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (err += chunk.toString()));
  return {
    child,
    ended: once(child, "close").then(() => ({ end: child.signalCode ?? child.exitCode, out, err })),
    prints: (text: string) => expect.poll(() => out, SOON).toBe(text),
  };
}

it("a program ignores the signals that run was started to ignore", async () => {
  const launcher = join(import.meta.dirname, "../../../bin/strongroom");
  const script = `trap "echo last; exit 3" USR1; grep SigIgn /proc/self/status; env | grep IGNORED; ${IDLE}`;
  const running = start(["secret/db"], script, `shift 3; exec nohup "${launcher}" "$@"`);
  await running.prints("SigIgn:\t0000000000000001\n");
  running.child.kill("SIGHUP");
  running.child.kill("SIGUSR1");
  expect(await running.ended).toMatchObject({ end: 3, out: expect.stringMatching(/1\nlast\n$/) });
}, 180_000);

describe("run -mask", { timeout: 180_000 }, () => {
  const MASK = ["-mask", "secret/db"];

  it("masks both streams, the files and the token, and keeps the exit code", async () => {
    const script = 'echo "a $(cat $pw_FILE) $VAULT_TOKEN" > /dev/stdout; sed "s/^/> /" $pem_FILE > /dev/stderr; exit 7';
    const { ended } = start([...MASK, "-files", "-keep-token"], script);
    expect(await ended).toEqual({ end: 7, out: "a *** ***\n", err: "> ***\n> ***\n" });
  });

  it("keeps the order of two streams with one destination, and names values that are too short", async () => {
    await put("short", { pin: "123" });
    const { ended } = start([...MASK, "secret/short"], "echo 1; echo $pw >&2; echo 3; echo 4 >&2", 'exec "$@" 2>&1');
    expect((await ended).out).toBe("strongroom: Values of fewer than 4 bytes are not masked: pin.\n1\n***\n3\n4\n");
  });

  it("shows a prompt that ends like the start of a value, and passes input and signals", async () => {
    const run = start(MASK, `printf "Bucket on s3"; read -r name; echo " $name"; ${IDLE}`);
    await run.prints("Bucket on s3");
    run.child.stdin.write("logs\n");
    await run.prints("Bucket on s3 logs\n");
    run.child.kill("SIGTERM");
    expect((await run.ended).end).toBe("SIGTERM");
  });

  it("loses nothing to a slow reader, and does not wait for a process that is left behind", async () => {
    const script = `(${IDLE}) 2>/dev/null & head -c 150000 /dev/zero; touch written`;
    const reader = "for i in $(seq 100); do [ -e written ] || sleep 0.1; done; sleep 1.5; wc -c";
    expect((await start(MASK, script, `"$@" | (${reader})`).ended).out).toBe("150000\n");
  });

  it("passes a broken pipe on to the command, and reports a full disk", async () => {
    const broken = start(MASK, 'yes; echo "yes: $?" >&2; exit 5', '("$@"; echo "run: $?" >&2) | head -n 1');
    expect(await broken.ended).toMatchObject({ out: "y\n", err: "yes: 141\nrun: 5\n" });
    const full = start(MASK, "echo 1", 'exec "$@" > /dev/full');
    expect(await full.ended).toMatchObject({ end: 1, err: expect.stringContaining("ENOSPC") });
  });
});

describe("run", { timeout: 180_000 }, () => {
  it("passes on the descriptors that it was given and none of its own, and the signals of servers", async () => {
    const traps = 'for name in TTIN TTOU ALRM; do trap "echo $name" $name; done';
    const open = "for n in $(seq 3 15); do [ -e /proc/$$/fd/$n ] && echo $n; done";
    const script = `${traps}; cat <&4; echo written >&7; ${open}; ${IDLE}`;
    const run = start(["secret/db"], script, 'exec "$@" 7>&1 4<<END\ngiven\nEND');
    let expected = "given\nwritten\n4\n7\n";
    await run.prints(expected);
    for (const name of ["TTIN", "TTOU", "ALRM"] as const) {
      run.child.kill(`SIG${name}`);
      expected += `${name}\n`;
      await run.prints(expected);
    }
  });
});

describe("run -env-file", { timeout: 180_000 }, () => {
  it("names each reference that cannot be resolved with its line, and starts nothing", async () => {
    const failing = [
      "secret/db#nokey",
      "secret/none#pw",
      "secret/a/b#pw",
      "secret/db?version=9#pw",
      "plain/db?version=1#pw",
    ];
    write("OK=strongroom://plain/db#pw", ...failing.map((reference, i) => `V${i}=strongroom://${reference}`));
    const { end, out, err } = await start(["-env-file=.env"], "echo started").ended;
    expect([end, out]).toEqual([2, ""]);
    expect(err.split(".env, line ").slice(1)).toEqual([
      expect.stringMatching(/^2: cannot resolve V0: .* has no key "nokey"/),
      expect.stringMatching(/^3: cannot resolve V1: No data found/),
      expect.stringMatching(/^4: cannot resolve V2: .*permission denied/s),
      expect.stringMatching(/^5: cannot resolve V3: No data found .* in version 9/),
      expect.stringMatching(/^6: cannot resolve V4: plain\/db has no versions/),
    ]);
  });

  it("follows references, keeps pinned versions and masks old and new values", async () => {
    await put("turns", { v: "first-1" });
    write("NOW=strongroom://secret/turns#v", "PIN=strongroom://secret/turns?version=1#v", "MODE=plain");
    const script = `echo $MODE \${NOW#*-} \${PIN#*-} $NOW $(cat last 2>/dev/null); echo $NOW > last; ${IDLE}`;
    const run = start(["-env-file=.env", "-mask", "-on-change=restart"], script);
    let expected = "plain 1 1 ***\n";
    for (const version of [2, 3]) {
      await run.prints(expected);
      await put("turns", { v: `later-${version}` });
      expected += `plain ${version} 1 *** ***\n`;
    }
    await run.prints(expected);
  });

  it("starts from the cache with edited settings, but not with other references", async () => {
    const away = `-address=http://127.0.0.1:${await freePort()}`;
    const flags = ["-env-file=.env", "-mask", "-cache=cache", away];
    const run = (...more: string[]) => start([...flags, ...more], `echo "$MODE $PW \${#PW}"`).ended;
    write("MODE=a", "PW=strongroom://secret/db#pw");
    expect((await run(`-fallback-address=${server.address}`)).out).toBe("a *** 12\n");
    write("# edited", "MODE=b", "PW=strongroom://secret/db#pw");
    expect(await run()).toMatchObject({ out: "b *** 12\n", err: expect.stringContaining("cached at") });
    write("PW=strongroom://secret/db?version=1#pw");
    expect(await run()).toMatchObject({ end: 2, out: "", err: expect.stringContaining("Cannot use the cache") });
  });

  it("keeps Node from loading a file that is given with two dashes", async () => {
    write("NODE_OPTIONS=--require=./missing.js", "PW=strongroom://secret/db#pw");
    const launcher = join(import.meta.dirname, "../../../bin/strongroom");
    const { ended } = start(["--env-file=.env"], "echo $PW", `shift 3; exec "${launcher}" "$@"`);
    expect(await ended).toEqual({ end: 0, out: "s3cret-value\n", err: "" });
  });
});
