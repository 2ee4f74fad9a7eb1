/** A plugin that misbehaves, on one real server. It harms only its own mounts, and runs only while it may. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { type Answer, ServerProcess } from "../guarantees/server-process.ts";
import { installPlugins, readJournal } from "./programs.ts";

const NODE_SECRET = "a-secret-of-the-node";

let server: ServerProcess;
let sha256: string;
let keys: { readonly rootToken: string; readonly share: string };

const call = (method: string, path: string, body?: object) => server.call(method, path, body, keys.rootToken);
const journalOf = (name: string) => join(server.directory, `${name}.journal`);
const eventsOf = (name: string) => readJournal(journalOf(name)).map(({ event }) => event);
const errorOf = ({ json }: Answer) => String(json["errors"]);
const waitFor = (holds: () => boolean | Promise<boolean>) =>
  until(holds, { explain: () => server.output.slice(-5000) });

async function ask(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const answer = await call(method, path, body);
  expect(answer.status, `${path}: ${errorOf(answer)}`).toBeLessThan(300);
  return (answer.json["data"] ?? {}) as Record<string, unknown>;
}

/** Each plugin has a process of its own, and so its own pause after a failure. */
async function enable(name: string, ...args: string[]): Promise<Answer> {
  const isLogin = args.includes("-login");
  const entry = { command: "test-plugin", sha256, args: [`-journal=${journalOf(name)}`, ...args], env: ["OWN=yes"] };
  await ask("PUT", `sys/plugins/catalog/${isLogin ? "auth" : "secret"}/${name}`, entry);
  return await call("POST", `sys/${isLogin ? "auth" : "mounts"}/${name}`, { type: name });
}

/** Waits until the mount answers, and returns the id of its process. */
async function processOf(mount: string): Promise<number> {
  await waitFor(async () => (await call("GET", `${mount}/status`)).status === 200);
  return Number((await ask("GET", `${mount}/status`))["pid"]);
}

/** A zombie runs no more. */
function isRunning(pid: number): boolean {
  try {
    return !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
}

async function unseal(): Promise<void> {
  await server.call("PUT", "sys/unseal", { key: keys.share });
  await waitFor(async () => (await call("GET", "secret/a")).status === 200);
}

beforeAll(async () => {
  server = await ServerProcess.create();
  const [directory, file] = [join(server.directory, "plugins"), join(server.directory, "config.json")];
  sha256 = (await installPlugins(directory, "test-plugin"))["test-plugin"];
  writeFileSync(
    file,
    JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), plugin_directory: directory, workers: 1 }),
  );
  server.wrapper = ["env", `AWS_SECRET_ACCESS_KEY=${NODE_SECRET}`];
  await server.start();
  keys = await server.initialize();
  await waitFor(async () => (await call("POST", "sys/mounts/secret", { type: "kv" })).status === 204);
  await ask("POST", "secret/a", { a: "b" });
  await enable("good");
  return () => server.remove();
}, 4 * SERVICE_START_MS);

describe("a plugin with a fault", { timeout: SERVICE_START_MS }, () => {
  let goodProcess: number;

  async function expectOthersToGoOn(): Promise<void> {
    expect(await ask("GET", "secret/a")).toEqual({ a: "b" });
    expect(await ask("GET", "good/status")).toMatchObject({ pid: goodProcess });
  }

  beforeAll(async () => {
    goodProcess = await processOf("good");
  }, SERVICE_START_MS);

  it.each(["crash", "panic"])("fails the request of its %s, and restarts on its rows", async (fault) => {
    await enable(fault);
    const first = await processOf(fault);
    await ask("POST", `${fault}/counter`, {});
    const answer = await call("POST", `${fault}/fault/${fault}`, {});
    expect(answer.status).toBeGreaterThanOrEqual(500);
    expect(errorOf(answer)).toContain(`plugin ${fault}`);
    await expectOthersToGoOn();
    expect(await processOf(fault)).not.toBe(first);
    expect(await ask("GET", `${fault}/counter`)).toEqual({ count: 1 });
    expect(eventsOf(fault).filter((event) => event.startsWith("fault"))).toHaveLength(1);
  });

  it.each(["nonsense", "garbage", "huge", "token"])("fails the request that it answers with %s", async (fault) => {
    const name = `with-${fault}`;
    await enable(name);
    await processOf(name);
    const answer = await call("GET", `${name}/fault/${fault}`);
    expect(answer.status).toBeGreaterThanOrEqual(500);
    expect(errorOf(answer)).toContain(`plugin ${name}`);
    expect(answer.json["auth"]).toBeUndefined();
    await expectOthersToGoOn();
    await processOf(name);
  });

  it("holds up no other request while it hangs, and restarts after an operator has killed it", async () => {
    await enable("hung");
    const pid = await processOf("hung");
    const hanging = call("GET", "hung/fault/freeze");
    await waitFor(() => eventsOf("hung").includes("fault freeze"));
    await expectOthersToGoOn();
    process.kill(pid, "SIGKILL");
    expect(errorOf(await hanging)).toContain("plugin hung");
    expect(await processOf("hung")).not.toBe(pid);
  });

  it("revokes its lease in a new process if its mount is disabled while it is frozen", async () => {
    await enable("frozen");
    const pid = await processOf("frozen");
    const { username } = await ask("GET", "frozen/creds/app");
    process.kill(pid, "SIGSTOP");
    await ask("DELETE", "sys/mounts/frozen");
    expect(eventsOf("frozen")).toContain(`revoke ${String(username)}`);
    expect(await ask("GET", "sys/mounts")).not.toHaveProperty(["frozen/"]);
    expect(isRunning(pid)).toBe(false);
  });

  it("keeps its mount while it cannot start to revoke a lease, and says to repeat the request, which then works", async () => {
    await enable("broken");
    await processOf("broken");
    const { username } = await ask("GET", "broken/creds/app");
    const register = (...args: string[]) =>
      ask("PUT", "sys/plugins/catalog/secret/broken", { command: "test-plugin", sha256, args });
    await register("-setup=error");
    await waitFor(async () => (await call("GET", "broken/status")).status >= 500);
    expect(errorOf(await call("DELETE", "sys/mounts/broken"))).toMatch(/The mount stays enabled.*repeat the request/);
    await register(`-journal=${journalOf("broken")}`);
    await processOf("broken");
    await ask("DELETE", "sys/mounts/broken");
    expect(eventsOf("broken")).toContain(`revoke ${String(username)}`);
  });

  it("answers while it floods its log, of which the node keeps only a part", async () => {
    await enable("loud");
    await processOf("loud");
    const before = server.output.length;
    expect(await ask("GET", "loud/fault/flood")).toEqual({ played: "flood" });
    await expectOthersToGoOn();
    // It has written 6 MB.
    expect(server.output.length - before).toBeLessThan(1_000_000);
  });

  it.each([
    ["exit", "-start=exit", "the test plugin refuses to start"],
    ["babble", "-start=nonsense", "version 99 of the protocol"],
    ["setup", "-setup=error", "the test plugin fails on request"],
  ])("says why the plugin %s does not start, and leaves no process", async (name, flag, reason) => {
    const answer = await enable(name, flag);
    expect(errorOf(answer)).toContain(reason);
    await expectOthersToGoOn();
    await waitFor(() => !readJournal(journalOf(name)).some(({ pid }) => isRunning(pid)));
  });

  it("raises a condition while it refuses to set up its mount", async () => {
    await enable("stubborn");
    await ask("PUT", "sys/plugins/catalog/secret/stubborn", { command: "test-plugin", sha256, args: ["-setup=error"] });
    await waitFor(async () =>
      /plugin_failing.*secret\/stubborn/.test(JSON.stringify(await ask("GET", "sys/conditions"))),
    );
    await ask("DELETE", "sys/mounts/stubborn");
  });
});

describe("what a plugin gets and gives", { timeout: SERVICE_START_MS }, () => {
  it("sees neither the client's token nor the node's environment", async () => {
    await processOf("good");
    const seen = await ask("GET", "good/echo");
    expect(seen["environment"]).toContain("OWN=yes");
    expect(seen["client_token"]).not.toBe("");
    for (const hidden of [keys.rootToken, NODE_SECRET]) expect(JSON.stringify(seen)).not.toContain(hidden);
  });

  it("cannot give the policy root, by a login or by a renewal", async () => {
    await enable("badge", "-login");
    await processOf("auth/badge");
    const grant = (policies: string) => ask("POST", "auth/badge/users/eve", { password: "p", policies, ttl: "1h" });
    const logIn = () => server.call("POST", "auth/badge/login", { username: "eve", password: "p" });
    await grant("reader");
    const token = ((await logIn()).json["auth"] as { client_token: string }).client_token;
    for (const policies of ["root", "reader, ROOT"]) {
      await grant(policies);
      const answer = await logIn();
      expect(errorOf(answer)).toContain("root");
      expect(answer.json["auth"]).toBeUndefined();
      await server.call("POST", "auth/token/renew-self", {}, token);
      expect(await ask("POST", "auth/token/lookup", { token })).toMatchObject({ policies: ["default", "reader"] });
    }
  });
});

describe("a plugin with a timer of its own", { timeout: SERVICE_START_MS }, () => {
  const isAnyRunning = () => readJournal(journalOf("rotor")).some(({ pid }) => isRunning(pid));

  /** No request starts it. */
  async function expectTicks(): Promise<void> {
    const before = eventsOf("rotor").length;
    await waitFor(() => eventsOf("rotor").slice(before).includes("tick"));
  }

  it("ends in the trash, and runs again after a restore", async () => {
    await enable("rotor", "-timer=200ms");
    await expectTicks();
    await ask("DELETE", "sys/mounts/rotor");
    await waitFor(() => !isAnyRunning());
    await ask("POST", "sys/trash/restore/sys/mounts/rotor", {});
    await expectTicks();
  });

  it("ends with a seal, and runs again after the unseal", async () => {
    await ask("PUT", "sys/seal");
    await waitFor(() => !isAnyRunning());
    await unseal();
    await expectTicks();
  });

  it("ends with a killed node", async () => {
    await server.stop("SIGKILL");
    await waitFor(() => !isAnyRunning());
  });

  it("does not run on hold, and runs after the release", async () => {
    const { code, out, err } = await run(["operator", "raft", "recover", "-in-place", "-hold", server.dataDirectory]);
    expect(code, out + err).toBe(0);
    const before = eventsOf("rotor");
    await server.start();
    await unseal();
    expect(errorOf(await call("GET", "rotor/status"))).toContain("hold");
    expect(eventsOf("rotor")).toEqual(before);
    await ask("DELETE", "sys/storage/raft/hold");
    await expectTicks();
  });
});
