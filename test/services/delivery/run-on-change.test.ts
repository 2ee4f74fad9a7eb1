/** `strongroom run -on-change` against a server. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer as createTlsServer } from "node:tls";
import { CHILD_ENVIRONMENT, issue } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const SOON = { timeout: 60_000 };
const IDLE = "while kill -0 $PPID; do sleep 0.1; done";
const home = mkdtempSync(join(tmpdir(), "strongroom-run-e2e-"));
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(home);
  await server.ask("POST", "sys/policies/acl/app", { policy: 'path "secret/data/+" { capabilities = ["read"] }' });
  await server.ask("POST", "auth/token/create", { id: "app-token", policies: ["app"], period: "1h" });
});
afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

const put = (name: string, data: object) => server.ask("POST", `secret/data/${name}`, { data });

function start(args: readonly string[], script: string, address = server.address) {
  const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: address, VAULT_TOKEN: "app-token" };
  const child = spawn(process.execPath, ["--conditions=source", STRONGROOM, "run", ...args, "--", "sh", "-c", script], {
    env,
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let [out, err] = ["", ""];
  child.stdout.on("data", (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (err += chunk.toString()));
  return {
    child,
    closed: once(child, "close"),
    prints: (...lines: string[]) => expect.poll(() => out.trimEnd().split("\n"), SOON).toEqual(lines),
    warns: (text: string) => expect.poll(() => err, SOON).toContain(text),
  };
}

describe("run -on-change", { timeout: 180_000 }, () => {
  it("reports the version that the command has, until it ends", async () => {
    const reports = async () => {
      const { consumers } = await server.ask<{ consumers: Record<string, string>[] }>(
        "GET",
        "sys/consumers/secret/told",
      );
      return consumers.map(({ version, state }) => `${version} ${state}`);
    };
    await put("told", { v: "1" });
    const run = start(["-on-change=restart", "secret/told"], `echo $v; ${IDLE}`);
    await expect.poll(reports, SOON).toEqual(["1 current"]);
    await put("told", { v: "2" });
    await expect.poll(reports, SOON).toEqual(["2 current"]);
    await put("told", { v: "3", LD_PRELOAD: "x" });
    await run.warns("LD_PRELOAD");
    expect(await reports()).toEqual(["2 outdated"]);
    run.child.kill("SIGTERM");
    await run.closed;
    expect(await reports()).toEqual(["2 stopped"]);
  });

  it("counts as a reader after a command that has ended by itself with 0, and may have passed its values on", async () => {
    await put("passed", { v: "1" });
    const stopped = start(["secret/passed"], `trap "exit 0" TERM; echo $v; ${IDLE}`);
    await stopped.prints("1");
    stopped.child.kill("SIGTERM");
    await Promise.all([stopped.closed, start(["secret/passed"], "true").closed]);
    await put("passed", { v: "2" });
    expect(await server.ask("GET", "sys/unreported-readers?path=secret/passed")).toMatchObject({
      readers: [{ consumer: expect.stringContaining("/sh-"), version: 1, old: true }],
    });
  });

  it("restarts the command for a new value, and keeps it running if the secret is unusable", async () => {
    await put("a", { v: "1" });
    const run = start(["-on-change=restart", "secret/a"], `echo $v; [ $v = 3 ] && exit 7; ${IDLE}`);
    await run.prints("1");
    await put("a", { v: "2" });
    await run.prints("1", "2");
    await put("a", { v: "x", LD_PRELOAD: "x" });
    await run.warns("LD_PRELOAD");
    await put("a", { v: "x".repeat(200_000) });
    await run.warns("too long");
    await server.ask("DELETE", "secret/data/a");
    await run.warns("No data found");
    await put("a", { v: "3" });
    expect(await run.closed).toEqual([7, null]);
    await run.prints("1", "2", "3");
    expect(await server.ask("GET", "auth/token/lookup-self", undefined, "app-token")).toHaveProperty("last_renewal");
  });

  it("stops the server behind a wrapper script, at a restart and at its own end", async () => {
    await put("wrapped", { v: "1" });
    const inner = `trap "echo stopped $v; exit" TERM; echo started $v; for i in $(seq 1000); do sleep 0.1; done`;
    const run = start(["-on-change=restart", "secret/wrapped"], `sh -c '${inner}' 2>/dev/null; true`);
    await run.prints("started 1");
    await put("wrapped", { v: "2" });
    await run.prints("started 1", "stopped 1", "started 2");
    run.child.kill("SIGTERM");
    expect(await run.closed).toEqual([null, "SIGTERM"]);
    await run.prints("started 1", "stopped 1", "started 2", "stopped 2");
  });

  it("names the certificate of an unknown CA, and catches up when its file has that CA", async () => {
    const [file, old, next] = [join(home, "ca.pem"), issue("old"), issue("next")];
    const sockets: Socket[] = [];
    const front = createTlsServer(issue("node", { issuer: old }), (socket) => {
      sockets.push(socket);
      pipeline(socket, connect(Number(new URL(server.address).port), "127.0.0.1"), socket, () => {});
    });
    await once(front.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void front.close());
    writeFileSync(file, old.cert);
    await put("trust", { v: "1" });
    const address = `https://127.0.0.1:${(front.address() as AddressInfo).port}`;
    const run = start([`-ca-cert=${file}`, "-on-change=restart", "secret/trust"], `echo $v; ${IDLE}`, address);
    await run.prints("1");
    front.setSecureContext(issue("node", { issuer: next }));
    for (const socket of sockets) socket.destroy();
    await run.warns("cannot be trusted");
    await put("trust", { v: "2" });
    writeFileSync(file, old.cert + next.cert);
    await run.prints("1", "2");
  });

  it("kills a command that ignores SIGTERM", async () => {
    await put("b", { v: "1" });
    const run = start(["-on-change=restart", "-stop-timeout=1s", "V=secret/b#v"], `trap "" TERM; echo $V; ${IDLE}`);
    await run.prints("1");
    await put("b", { v: "2" });
    await run.prints("1", "2");
  });

  it("ends if it is terminated during a restart", async () => {
    await put("c", { v: "1" });
    const script = `trap 'trap "exit 5" TERM; echo stopping' TERM; echo $v; ${IDLE}`;
    const run = start(["-on-change=restart", "-stop-timeout=1h", "secret/c"], script);
    await run.prints("1");
    await put("c", { v: "2" });
    await run.prints("1", "stopping");
    run.child.kill("SIGTERM");
    expect(await run.closed).toEqual([5, null]);
  });

  it("replaces the files before it sends a signal", async () => {
    await put("d", { v: "1", old: "x" });
    const script = `show() { echo $(cat $v_FILE) $(ls $(dirname $v_FILE)); }; trap show HUP; show; ${IDLE}`;
    const run = start(["-on-change=HUP", "-apply-removals", "-files", "secret/d"], script);
    await run.prints("1 old v");
    await put("d", { v: "2" });
    await run.prints("1 old v", "2 v");
  });

  it("starts from the cache in an outage, and catches up afterwards", async () => {
    let reachable = true;
    const proxy = createServer((socket) => {
      if (reachable) pipeline(socket, connect(Number(new URL(server.address).port), "127.0.0.1"), socket, () => {});
      else socket.destroy();
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void proxy.close());
    await once(proxy, "listening");
    const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const args = ["-on-change=restart", `-cache=${join(home, "cache")}`, "secret/e"];
    await put("e", { v: "1" });
    expect(await start(args, "true", address).closed).toEqual([0, null]);
    reachable = false;
    await put("e", { v: "2" });
    const run = start(args, `echo $v; ${IDLE}`, address);
    await run.prints("1");
    reachable = true;
    await run.prints("1", "2");
  });
});
