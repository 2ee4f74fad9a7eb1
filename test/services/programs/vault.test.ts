/** HashiCorp Vault as a service of the tests: its network, and its command line against Strongroom. */
import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { CHILD_ENVIRONMENT, freePort, SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { peerCommand, VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

const LOOPBACK_ONLY = join(import.meta.dirname, "../../programs/loopback-only.ts");
/** Once a tunnel module is loaded, the kernel adds its device to each network. It is down and has no address. */
const IDLE_TUNNEL = /^(?:tunl|sit|gre|gretap|erspan|ip_vti|ip6_vti|ip6tnl|ip6gre)0$/;

const home = mkdtempSync(join(tmpdir(), "strongroom-vault-"));
let ours: DevServer;

beforeAll(async () => {
  ours = await DevServer.start(home);
}, SERVICE_START_MS);

afterAll(async () => {
  await ours?.close();
  rmSync(home, { recursive: true, force: true });
});

/** Returns the IDs of the processes of Vault itself that have this argument. */
function processesWith(argument: string): string[] {
  return readdirSync("/proc").filter((pid) => {
    try {
      const [program = "", ...args] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      return program.endsWith("/vault") && args.includes(argument);
    } catch {
      return false;
    }
  });
}

describe.each(VAULTS)("%s", { timeout: SERVICE_START_MS }, (peer) => {
  async function vault(line: string, { token = "root", input = "", reaches = [ours.port] } = {}): Promise<string> {
    const [program, ...args] = peerCommand(peer, { reaches });
    const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: ours.address, VAULT_TOKEN: token };
    const running = promisify(execFile)(program, [...args, ...line.split(" ")], { env });
    running.child.stdin?.end(input);
    return (await running).stdout;
  }

  it("serves the test from a network that has only loopback, and ends when it is closed", async () => {
    const server = await DevServer.start(home, peer);
    onTestFinished(server.close);
    const health = await fetch(`${server.address}/v1/sys/health`);
    expect(await health.json()).toMatchObject({ version: peer.replace("Vault ", ""), sealed: false });

    const pids = processesWith(`-dev-listen-address=127.0.0.1:${server.port}`);
    expect(pids).toHaveLength(1);
    const folder = `/proc/${pids[0]}`;
    const table = (name: string) => readFileSync(`${folder}/net/${name}`, "utf8").trim().split("\n");
    const interfaces = table("dev").flatMap((row) => /^ *(\S+):/.exec(row)?.[1] ?? []);
    expect(readlinkSync(`${folder}/ns/net`)).not.toBe(readlinkSync("/proc/self/ns/net"));
    expect(interfaces.filter((name) => !IDLE_TUNNEL.test(name))).toEqual(["lo"]);
    expect(table("route").slice(1)).toEqual([]);
    if (existsSync(`${folder}/net/ipv6_route`)) {
      expect(table("ipv6_route").filter((row) => row !== "" && !row.endsWith(" lo"))).toEqual([]);
    }

    await server.close();
    expect(existsSync(folder)).toBe(false);
  });

  it("reaches only the ports that the test names", async () => {
    expect(await vault("status")).toMatch(/Sealed +false/);
    await expect(vault("status", { reaches: [] })).rejects.toThrow("connection refused");
  });

  it("manages secrets, a policy and a token of Strongroom with its command line", async () => {
    const mount = peer.replace(/\W/g, "-").toLowerCase();
    await vault(`secrets enable -path=${mount} kv-v2`);
    await vault(`kv put -mount=${mount} app user=web password=-`, { input: "first" });
    await vault(`kv patch -mount=${mount} app password=second`);
    await vault(`policy write ${mount} -`, { input: `path "${mount}/data/app" { capabilities = ["read"] }` });
    const token = await vault(`token create -field=token -policy=${mount}`);

    expect(JSON.parse(await vault(`kv get -format=json ${mount}/app`, { token })).data).toMatchObject({
      data: { user: "web", password: "second" },
      metadata: { version: 2 },
    });
    expect(await ours.ask("GET", `${mount}/data/app?version=1`)).toMatchObject({ data: { password: "first" } });
    await expect(vault(`kv delete ${mount}/app`, { token })).rejects.toMatchObject({
      code: 2,
      stderr: expect.stringContaining("permission denied"),
    });
  });
});

describe("../../programs/loopback-only.ts", { timeout: SERVICE_START_MS }, () => {
  it.each([
    ["fails", "echo refused >&2; exit 1", "refused"],
    ["makes no network", 'while [[ $1 == --* ]]; do shift; done; exec "$@"', "no new network"],
  ])("does not start the command if unshare %s", async (_, script, message) => {
    const folder = mkdtempSync(join(home, "path-"));
    const started = join(folder, "started");
    writeFileSync(join(folder, "unshare"), `#!/usr/bin/env bash\n${script}\n`, { mode: 0o755 });
    const env = { PATH: `${folder}${delimiter}${process.env["PATH"]}` };
    const running = promisify(execFile)(process.execPath, [LOOPBACK_ONLY, "--", "touch", started], { env });
    await expect(running).rejects.toThrow(message);
    expect(existsSync(started)).toBe(false);
  });

  it("ends Vault when it is killed itself", async () => {
    const listen = `-dev-listen-address=127.0.0.1:${await freePort()}`;
    const [program, ...args] = peerCommand(VAULTS[0]);
    const env = { ...CHILD_ENVIRONMENT, HOME: home };
    const child = spawn(program, [...args, "server", "-dev", listen], { env, stdio: "ignore" });
    onTestFinished(() => void child.kill());
    await expect.poll(() => processesWith(listen), { timeout: 60_000 }).toHaveLength(1);
    child.kill("SIGKILL");
    await expect.poll(() => processesWith(listen), { timeout: 60_000 }).toEqual([]);
  });
});
