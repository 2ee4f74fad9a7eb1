/** `strongroom run` with a source that fails, a cluster that is away, and a folder in a rollout, against a server and PostgreSQL. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { describe, it, type TestContext } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { AgentWorld } from "./agent-world.ts";

const SOON = { timeout: 90_000, interval: 100 };
const IDLE = "while kill -0 $PPID; do sleep 0.1; done";
const world = new AgentWorld();

const put = (name: string, data: object) => world.server.ask("POST", `secret/data/${name}`, { data });

async function states(name: string): Promise<string[]> {
  const listing = await world.server.ask<{ consumers: Record<string, string>[] }>(
    "GET",
    `sys/consumers/secret/${name}`,
  );
  return listing.consumers.map(({ version, state }) => `${version} ${state}`).sort();
}

async function open(context: TestContext, options = {}) {
  const { expect, onTestFinished } = context;
  const { server } = world;
  const scene = await world.scene(context, options);
  const { name } = scene;
  const path = (file: string) => scene.path(file);
  const start = (args: readonly string[], address = server.address) => {
    const env = { ...CHILD_ENVIRONMENT, HOME: path(""), VAULT_ADDR: address, VAULT_TOKEN: "root" };
    // The members' own addresses would lead around a relay that is closed.
    const child = spawn(process.execPath, [STRONGROOM, ...args], {
      env: { ...env, STRONGROOM_DISABLE_DISCOVERY: "true" },
    });
    const output = { out: "", err: "" };
    child.stdout.on("data", (chunk: Buffer) => (output.out += chunk.toString()));
    child.stderr.on("data", (chunk: Buffer) => (output.err += chunk.toString()));
    const ended = once(child, "close").then(([code]) => ({ code, ...output }));
    const stop = () => {
      child.kill();
      return ended;
    };
    onTestFinished(async () => void (await stop()), 60_000);
    const lines = () => output.out.split("\n").slice(0, -1);
    return {
      ended,
      stop,
      lines,
      prints: (...expected: unknown[]) => expect.poll(lines, SOON).toEqual(expected),
      warns: (text: string) => expect.poll(() => output.err, SOON).toContain(text),
    };
  };
  return {
    name,
    path,
    command: (line: string) => start(line.split(" ")).ended,
    run: (line: string, script: string, address?: string) =>
      start(["run", ...line.split(" "), "--", "sh", "-c", script], address),
    reports: (expected: string[]) => expect.poll(() => states(name), SOON).toEqual(expected),
  };
}

/** Leads to the server while it `isOpen`. */
async function openRelay({ onTestFinished }: TestContext) {
  const relay = { isOpen: true, address: "" };
  const port = Number(new URL(world.server.address).port);
  const listener = createServer((socket) => {
    if (relay.isOpen) pipeline(socket, connect(port, "127.0.0.1"), socket, () => {});
    else socket.destroy();
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void listener.close());
  relay.address = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  return relay;
}

describe.concurrent("run", { timeout: 240_000 }, () => {
  it("hands over the next database user while a key is renamed, also in a group", async (context) => {
    const { expect } = context;
    const { name, run, reports } = await open(context);
    const sources = `V=secret/${name}#value U=database/creds/${name}#username`;
    const program = run(`-on-change=restart -group=${name} -min-healthy-time=0s ${sources}`, `echo $V $U; ${IDLE}`);
    const first = expect.stringMatching(/^first v-/);
    await program.prints(first);
    await put(name, { renamed: "second" });
    await program.warns(`V is gone from secret/${name}`);
    await world.server.ask("POST", `sys/leases/revoke-prefix/database/creds/${name}`, {});
    await program.prints(first, first);
    const user = program.lines()[1]?.split(" ")[1];
    expect(await world.postgres.users()).toContain(user);
    await reports(["1 outdated"]);
    await put(name, { value: "third" });
    await program.prints(first, first, `third ${user}`);
    await reports(["3 current"]);
  });

  it("says when a credential in use has ended", async (context) => {
    const { name, run } = await open(context, { lease: { default_ttl: "3s", max_ttl: "3s" } });
    await run(`database/creds/${name}`, IDLE).warns(`The credential from database/creds/${name} has ended`);
  });

  it("reports the old version after a signal without files, and the new one with them", async (context) => {
    const { name, run, reports } = await open(context);
    const script = `trap "echo signal" HUP; echo up; ${IDLE}`;
    const programs = ["", "-files "].map((files) => run(`-on-change=SIGHUP ${files}secret/${name}`, script));
    for (const program of programs) await program.prints("up");
    await put(name, { value: "second" });
    for (const program of programs) await program.prints("up", "signal");
    await programs[1]?.stop();
    await reports(["1 outdated", "2 stopped"]);
  });

  it("reports cached values once a node answers", async (context) => {
    const [{ name, path, run, reports }, relay] = await Promise.all([open(context), openRelay(context)]);
    const start = () => run(`-cache=${path("cache")} secret/${name}`, `echo $value; ${IDLE}`, relay.address);
    const before = start();
    await before.prints("first");
    await before.stop();
    await reports(["1 stopped"]);
    relay.isOpen = false;
    await put(name, { value: "second" });
    await start().prints("first");
    relay.isOpen = true;
    await reports(["1 outdated"]);
  });

  it("keeps the cached value of a source that has broken during the outage, and renews the others", async (context) => {
    const [{ name, path, run }, relay] = await Promise.all([open(context), openRelay(context)]);
    const other = `${name}-other`;
    const line = `-on-change=restart -cache=${path("cache")} V=secret/${name}#value secret/${other}`;
    await put(other, { W: "1" });
    await run(line, "true", relay.address).ended;
    relay.isOpen = false;
    await put(name, { renamed: "second" });
    await put(other, { W: "2" });
    const program = run(line, `echo $V $W; ${IDLE}`, relay.address);
    await program.prints("first 1");
    relay.isOpen = true;
    await program.prints("first 1", "first 2");
    await context.expect.poll(() => states(other), SOON).toContain("2 current");
    await context.expect.poll(() => states(name), SOON).toContain("1 outdated");
  });

  it("waits for a cluster that is not there yet, up to -start-timeout", async (context) => {
    const [{ name, run }, relay] = await Promise.all([open(context), openRelay(context)]);
    relay.isOpen = false;
    const start = (limit: string) => run(`-start-timeout=${limit} secret/${name}`, "echo $value", relay.address);
    const patient = start("5m");
    context.expect(await start("1s").ended).toMatchObject({ code: 2, out: "" });
    await patient.warns("Waiting up to 5m");
    relay.isOpen = true;
    context.expect(await patient.ended).toMatchObject({ code: 0, out: "first\n" });
  });

  it("starts without a secret that has stopped the rollout of its folder, and undoes that", async (context) => {
    const { expect } = context;
    const { name, run, command } = await open(context);
    const folder = `${name}-folder`;
    const line = `-on-change=restart -group=${name} -min-healthy-time=2s secret/${folder}/`;
    const start = () => run(line, `[ -n "$BAD" ] && exit 3; echo $A$B; ${IDLE}`);
    await put(`${folder}/A`, { value: "a" });
    const first = start();
    await first.prints("a");
    await put(`${folder}/BAD`, { value: "x" });
    expect((await first.ended).code).toBe(3);
    const late = start();
    await late.prints("a");
    expect((await command(`rollout status ${name}`)).out).toMatch(new RegExp(`secret/${folder}/BAD +added`));
    expect((await command(`rollout undo ${name}`)).out).toContain(`Deleted secret/${folder}/BAD`);
    await put(`${folder}/B`, { value: "b" });
    await late.prints("a", "ab");
  });
});
