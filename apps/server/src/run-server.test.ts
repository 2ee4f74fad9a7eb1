import type { EventEmitter } from "node:events";
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort, serve, temporaryDirectory } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { checkConfig, runServer, type ServerArguments } from "./run-server.ts";
import { configText } from "./testing/node-config.ts";
import { ScriptedThreads } from "./testing/scripted-threads.ts";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;
const IS_LINUX = process.platform === "linux";
const CORE_FILTER = "/proc/self/coredump_filter";
const NONE: ServerArguments = {
  configFiles: [],
  joinToken: undefined,
  dev: false,
  devRootTokenId: undefined,
  devListenAddress: undefined,
  logLevel: "error",
};

let printed: string;
let others: Set<unknown>;
const listenersOf = (signal: string) => (process as EventEmitter).listeners(signal).filter((one) => !others.has(one));

/** Calls the server's handlers alone. */
function send(signal: NodeJS.Signals): void {
  for (const listener of listenersOf(signal)) listener(signal);
}

async function configured(port?: number) {
  const directory = temporaryDirectory();
  const [file, pidFile] = [join(directory, "server.hcl"), join(directory, "pid")];
  const additions = { more: `workers = 1\npid_file = "${pidFile}"`, ...(port && { port }) };
  writeFileSync(file, await configText(join(directory, "data"), additions));
  return { directory, file, pidFile, args: { ...NONE, configFiles: [file] }, threads: new ScriptedThreads() };
}

beforeEach(() => {
  printed = "";
  others = new Set(SIGNALS.flatMap((signal) => process.listeners(signal)));
  vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    printed += text;
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  for (const signal of SIGNALS) for (const listener of listenersOf(signal)) process.off(signal, listener);
});

describe("a server", () => {
  it.runIf(IS_LINUX)("keeps its memory out of core dumps", async () => {
    const { args, threads } = await configured();
    writeFileSync(CORE_FILTER, "0x33");
    const ended = runServer(args, threads);
    await until(() => printed.includes("server started"));
    send("SIGTERM");
    expect([await ended, readFileSync(CORE_FILTER, "utf8")]).toEqual([0, "00000000\n"]);
  });

  it("leaves no file of root in the data of another user", async () => {
    const { args, threads, directory } = await configured();
    const data = join(directory, "data");
    mkdirSync(data, { mode: 0o700 });
    if (process.getuid?.() === 0) chownSync(data, 4711, 4711);
    else vi.spyOn(process as { getuid(): number }, "getuid").mockReturnValue(0);
    await expect(runServer(args, threads)).rejects.toThrow(`belongs to user ${statSync(data).uid}`);
    expect(readdirSync(data)).toEqual([]);
  });

  it("says where it listens, reloads on SIGHUP, and ends all threads on SIGTERM", async () => {
    const { args, threads, pidFile, directory } = await configured();
    const ended = runServer(args, threads);
    await until(() => printed.includes("server started"));
    expect(printed).toMatch(/Listener 1: tcp \(addr: "127\.0\.0\.1:\d+", tls: "disabled"\)\n +gRPC Listener: /);
    expect(printed).toContain(`Storage: raft (${directory}/data)\n`);
    expect([readFileSync(pidFile, "utf8"), statSync(pidFile).mode & 0o777]).toEqual([`${process.pid}\n`, 0o600]);
    const worker = threads.get("worker 1");
    send("SIGHUP");
    worker.say({ type: "reload", id: 1, subsystem: "log-level" });
    await until(() => worker.heard.length === 3);
    expect(worker.heard).toMatchObject([{ type: "certificates" }, { type: "reopen" }, { succeeded: true }]);
    send("SIGTERM");
    expect([await ended, threads.running]).toEqual([0, []]);
  });

  it("ends with the code 1 if a thread fails", async () => {
    const { args, threads } = await configured();
    const ended = runServer({ ...args, logFormat: "JSON" }, threads);
    await until(() => printed.includes("server started"));
    threads.get("replica 1").say({ type: "fatal", message: "inconsistent" });
    expect([await ended, threads.running]).toEqual([1, []]);
    expect(threads.get("worker 1").data.settings).toMatchObject({ logFormat: "json", logLevel: "error" });
  });

  it("announces no start if the replica fails while a worker starts", async () => {
    const { args, threads } = await configured();
    threads.scripts["worker 1"] = (worker) => {
      threads.get("replica 1").say({ type: "fatal", message: "inconsistent" });
      worker.say({ type: "ready" });
    };
    expect([await runServer(args, threads), threads.running]).toEqual([1, []]);
    expect(printed).not.toContain("server started");
  });

  it("starts no thread with bad arguments, a port that is taken, or a debugger", async () => {
    const { url } = await serve((_request, response) => response.end());
    const { args, threads, file } = await configured(Number(new URL(url).port));
    const refusal = (changes: Partial<ServerArguments>) => expect(runServer({ ...args, ...changes }, threads)).rejects;
    await refusal({ configFiles: [] }).toThrow("Say which configuration to use");
    await refusal({ logLevel: "loud" }).toThrow('Unknown log level "loud"');
    await refusal({ logFormat: "xml" }).toThrow('Unknown log format "xml"');
    await refusal({}).toThrow(new URL(url).host);
    vi.stubEnv("NODE_OPTIONS", "--inspect");
    await refusal({}).toThrow("NODE_OPTIONS enables a debugger");
    vi.unstubAllEnvs();
    process.execArgv.push("--inspect=0");
    onTestFinished(() => void process.execArgv.pop());
    await refusal({}).toThrow("An option of Node enables a debugger");
    expect([threads.events, checkConfig([file])]).toEqual([[], []]);
  });
});

describe("a CA beside plain HTTP to another machine", () => {
  const ADDRESS = "http://other.invalid:8200";
  const seal = `seal "transit" { address = "${ADDRESS}", key_name = "k", token = "t", tls_ca_cert = "ca.pem" }`;
  const STATIC_SEAL = `\nseal "static" { current_key = "${"61".repeat(32)}", current_key_id = "one" }`;
  const retryJoin = `retry_join { leader_api_addr = "${ADDRESS}", leader_ca_cert_file = "ca.pem" }`;

  it.each([
    ["address, or remove tls_ca_cert", (text: string) => `${text}\n${seal}`],
    [
      "leader_api_addr, or remove leader_ca_cert",
      (text: string) => text.replace(/storage "raft" \{/, `$&\n${retryJoin}\n`) + STATIC_SEAL,
    ],
  ])("fails the check, and the start of a node without data: use https:// in %s", async (remedy, change) => {
    const { args, threads, file } = await configured();
    writeFileSync(file, change(readFileSync(file, "utf8")));
    expect(() => checkConfig([file])).toThrow(remedy);
    await expect(runServer(args, threads)).rejects.toThrow(remedy);
    expect(threads.events).toEqual([]);
  });
});

describe("a development server", () => {
  it("starts unsealed with the given root token and secret/, and leaves no data", async () => {
    const directory = temporaryDirectory();
    vi.stubEnv("TMPDIR", directory);
    const [address, devClusterJson] = [`127.0.0.1:${await freePort()}`, join(directory, "cluster.json")];
    const ended = runServer({ ...NONE, dev: true, devRootTokenId: "root", devListenAddress: address, devClusterJson });
    await until(() => existsSync(devClusterJson));
    expect(printed).toMatch(/over plain HTTP.*Unseal Key: \S{44}\nRoot Token: root\n/s);
    expect(JSON.parse(readFileSync(devClusterJson, "utf8"))).toEqual({
      nodes: [{ api_address: `http://${address}` }],
      ca_cert_path: "",
      root_token: "root",
    });
    const put = async (path: string, body: object) => {
      const request = { method: "PUT", headers: { "x-vault-token": "root" }, body: JSON.stringify(body) };
      const response = await fetch(`http://${address}/v1/${path}`, request);
      return `${response.status} ${await response.text()}`;
    };
    expect(await put("secret/data/app", { data: { key: "value" } })).toMatch(/^200 .*"version":1/);
    expect(await put("sys/seal", {})).toBe("204 ");
    expect(await put("sys/unseal", { key: /Unseal Key: (\S+)/.exec(printed)?.[1] })).toContain('"sealed":false');
    send("SIGINT");
    expect([await ended, readdirSync(directory)]).toEqual([0, ["cluster.json"]]);
  });

  it.each(["0.0.0.0:8200", "127.0.0.1", "127.0.0.1.example:8200"])(
    "refuses the address %s",
    async (devListenAddress) => {
      await expect(runServer({ ...NONE, dev: true, devListenAddress })).rejects.toThrow("listens on loopback only");
    },
  );
});
