/**
 * A cluster of OpenBao or Vault with integrated storage, set up as their documentation recommends for production, over TLS
 * and with a file audit device.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, openSync, writeFileSync } from "node:fs";
import { request as httpsRequest } from "node:https";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createServerCertificates } from "@strongroom/cluster";
import { assert } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { isInLoopback } from "@strongroom/test/loopback-network";
import { type Peer, peerCommand, VAULTS } from "@strongroom/test/peers";
import { type ClusterOptions, leaderFirst, prepare, type Subject } from "./subject.ts";

const START_TIMEOUT_MS = 120_000;
/** On a busy machine, a peer may lose its leader while it is set up. */
const ELECTION_STATUSES = new Set([0, 307, 500, 503]);
const ATTEMPTS = 20;

export function startBao(options: ClusterOptions): Promise<Subject> {
  return startPeer("OpenBao", options);
}

/** The one target is the active node, to which Vault's standbys would forward every request. */
export async function startVault(options: ClusterOptions): Promise<Subject> {
  assert(isInLoopback(), "the nodes of Vault share the benchmark's network");
  const vault = await startPeer(VAULTS[0], options);
  try {
    return await leaderFirst({ ...vault, targets: vault.targets.slice(0, 1) });
  } catch (error) {
    await vault.close();
    throw error;
  }
}

async function startPeer(peer: Peer, options: ClusterOptions): Promise<Subject> {
  const { directory, basePort, nodes = 3, network, pluginDirectory } = options;
  const [binary] = peerCommand(peer);
  const name = peer === "OpenBao" ? "openbao" : "vault";
  const auditFile = join(directory, "audit.log");
  // OpenBao takes audit devices only from its configuration, and Vault only from its API.
  const audit = peer === "OpenBao" ? `audit "file" "file" {\n  options {\n    file_path = "${auditFile}"\n  }\n}` : "";
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const common = { hosts: ["127.0.0.1", "localhost"], clock: nodeClock, entropy: nodeEntropy };
  const authority = createServerCertificates({ ...common, directory: join(directory, "tls") });
  const ca = { caPem: authority.caPem, caKeyPem: authority.caKeyPem };
  const addresses = Array.from({ length: nodes }, (_, i) => `https://127.0.0.1:${basePort + 10 * i}`);
  const children: ChildProcess[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(children.map((child) => ended(child)));
  };
  try {
    for (const [i, address] of addresses.entries()) {
      const { certFile, keyFile } = createServerCertificates({ ...common, directory: join(directory, `tls-${i}`), ca });
      const home = join(directory, `node-${i}`);
      mkdirSync(join(home, "data"), { recursive: true });
      const others = addresses.filter((other) => other !== address);
      const clusterAddress = `127.0.0.1:${basePort + 10 * i + 1}`;
      writeFileSync(
        join(home, "config.hcl"),
        `
api_addr = "${address}"
cluster_addr = "https://${network?.clusterAddress(i) ?? clusterAddress}"
disable_mlock = true
${pluginDirectory === undefined ? "" : `plugin_directory = "${pluginDirectory}"`}
storage "raft" {
  path = "${join(home, "data")}"
  node_id = "node-${i}"
  performance_multiplier = 1
${others.map((other) => `  retry_join {\n    leader_api_addr = "${other}"\n    leader_ca_cert_file = "${authority.caFile}"\n  }`).join("\n")}
}
listener "tcp" {
  address = "${new URL(address).host}"
  cluster_address = "${clusterAddress}"
  tls_cert_file = "${certFile}"
  tls_key_file = "${keyFile}"
}
${audit}
`,
      );
      const log = openSync(join(home, "log"), "a", 0o600);
      children.push(spawn(binary, ["server", `-config=${join(home, "config.hcl")}`], { stdio: ["ignore", log, log] }));
    }
    const call = caller(authority.caPem);
    const first = addresses[0] as string;
    await until(async () => (await call(first, "GET", "sys/seal-status")).status === 200);
    const init = await call(first, "POST", "sys/init", { secret_shares: 1, secret_threshold: 1 });
    const { keys_base64: keys, root_token: rootToken } = init.json as { keys_base64: string[]; root_token: string };
    for (const address of addresses) {
      await until(async () => {
        await call(address, "POST", "sys/unseal", { key: keys[0] });
        return (await call(address, "GET", "sys/seal-status")).json["sealed"] === false;
      });
    }
    let active = first;
    const asRoot = async (
      method: "GET" | "POST",
      path: string,
      body?: object,
    ): Promise<Readonly<Record<string, unknown>>> => {
      for (let attempt = 1; ; attempt++) {
        const { status, json } = await call(active, method, path, body, rootToken);
        // A standby of OpenBao may not yet know what the last request has created.
        if (path === "sys/leader") active = (json["leader_address"] as string | undefined) || active;
        if (status >= 200 && status < 300) return json;
        if (attempt === ATTEMPTS || !ELECTION_STATUSES.has(status))
          throw new Error(`${name}: ${method} ${path}: ${status} ${JSON.stringify(json)}`);
        await sleep(500);
      }
    };
    await until(
      async () => (await call(first, "GET", "sys/leader", undefined, rootToken)).json["leader_address"] !== "",
    );
    await asRoot("POST", "sys/mounts/secret", { type: "kv", options: { version: "2" } });
    const prepared = await prepare(asRoot, audit === "" ? auditFile : undefined);
    await until(async () => voters(await asRoot("GET", "sys/storage/raft/configuration")) === nodes);
    return {
      name,
      targets: addresses,
      ca: authority.caPem,
      pids: () => children.flatMap(({ pid }) => (pid === undefined ? [] : [pid])),
      ...prepared,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

interface Answer {
  readonly status: number;
  readonly json: Readonly<Record<string, unknown>>;
}

type Caller = (address: string, method: "GET" | "POST", path: string, body?: object, token?: string) => Promise<Answer>;

/** Returns status 0 if there is no response. */
function caller(ca: string): Caller {
  return (address, method, path, body, token) =>
    new Promise((resolve) => {
      const text = body === undefined ? "" : JSON.stringify(body);
      const headers = token === undefined ? {} : { "X-Vault-Token": token };
      const request = httpsRequest(new URL(`/v1/${path}`, address), { method, ca, headers }, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("end", () => {
          const answer = Buffer.concat(chunks).toString();
          resolve({
            status: response.statusCode ?? 0,
            json: answer === "" ? {} : (JSON.parse(answer) as Answer["json"]),
          });
        });
      });
      request.on("error", () => resolve({ status: 0, json: {} }));
      request.end(text);
    });
}

function voters(answer: Readonly<Record<string, unknown>>): number {
  const { config } = answer["data"] as {
    readonly config: { readonly servers: readonly { readonly voter: boolean }[] };
  };
  return config.servers.filter(({ voter }) => voter).length;
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  const deadlineMs = Date.now() + START_TIMEOUT_MS;
  while (!(await holds())) {
    if (Date.now() > deadlineMs) throw new Error("the peer did not come up in time");
    await sleep(200);
  }
}

function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once("exit", () => resolve());
    child.kill();
  });
}
