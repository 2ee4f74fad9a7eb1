/** Vault or OpenBao as the source of a complete move: a node with Raft storage on loopback, initialized and unsealed. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CHILD_ENVIRONMENT, freePort, SERVICE_START_MS, startProgram } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { type Peer, peerCommand } from "./peers.ts";

type Body = Readonly<Record<string, unknown>>;

interface Options {
  /** The ports of the caller's servers that Vault may call. */
  readonly reaches?: readonly number[];
  /** A second listener, which has TLS. */
  readonly tls?: { readonly port: number; readonly cert: string; readonly key: string };
  /** Further keys of the configuration, in its JSON form. With a `seal`, the shares are recovery shares. */
  readonly config?: Body;
}

/** The ports of one node, and the others of its cluster. */
interface Member {
  readonly ports: readonly [api: number, cluster: number];
  readonly others: readonly number[];
  /** The node that it joins. */
  readonly leader: RaftPeer | undefined;
}

export class RaftPeer {
  /** A token with the root policy, as a development server has it. */
  readonly rootToken = "root";
  readonly port: number;
  readonly address: string;
  readonly configFile: string;
  /** Three shares, of which two are needed. */
  readonly shares: string[] = [];
  readonly close: () => Promise<void>;

  private constructor(close: () => Promise<void>, port: number, configFile: string) {
    this.close = close;
    this.port = port;
    this.address = `http://127.0.0.1:${port}`;
    this.configFile = configFile;
  }

  /** Returns voters, of which the first is active and has the shares. */
  static async startCluster(home: string, peer: Peer, size: number): Promise<readonly RaftPeer[]> {
    const all: Member["ports"][] = [];
    while (all.length < size) all.push([await freePort(), await freePort()]);
    const nodes: RaftPeer[] = [];
    try {
      for (const ports of all) {
        const others = all.filter((each) => each !== ports).flat();
        nodes.push(await RaftPeer.start(home, peer, {}, { ports, others, leader: nodes[0] }));
        if (nodes.length === 1)
          await nodes[0]?.ask("POST", "sys/storage/raft/autopilot/configuration", { server_stabilization_time: "1s" });
      }
      const allVote = async (): Promise<boolean> => {
        const state = await nodes[0]?.ask<{ voters: string[] }>("GET", "sys/storage/raft/autopilot/state");
        return state?.voters.length === size;
      };
      await until(allVote, { timeoutMs: SERVICE_START_MS });
    } catch (error) {
      await Promise.all(nodes.map((node) => node.close()));
      throw error;
    }
    return nodes;
  }

  static async start(home: string, peer: Peer, options: Options = {}, member?: Member): Promise<RaftPeer> {
    const { reaches = [], config = {}, tls } = options;
    const folder = mkdtempSync(join(home, "raft-"));
    const [data, configFile] = [join(folder, "data"), join(folder, "config.json")];
    const [port, clusterPort] = member?.ports ?? [await freePort(), await freePort()];
    const tcp = { address: `127.0.0.1:${port}`, cluster_address: `127.0.0.1:${clusterPort}`, tls_disable: true };
    const listener: Body[] = [{ tcp }];
    if (tls !== undefined) {
      const pem = join(folder, "tls.pem");
      writeFileSync(pem, `${tls.cert}\n${tls.key}`);
      const addresses = { address: `127.0.0.1:${tls.port}`, cluster_address: `127.0.0.1:${await freePort()}` };
      listener.push({ tcp: { ...addresses, tls_cert_file: pem, tls_key_file: pem } });
    }
    const settings = {
      storage: { raft: { path: data, node_id: member?.leader ? `old-${port}` : "old", performance_multiplier: "1" } },
      listener,
      api_addr: `http://${tcp.address}`,
      cluster_addr: `https://${tcp.cluster_address}`,
      ...(peer !== "OpenBao" && { disable_mlock: true }),
      ...config,
    };
    mkdirSync(data);
    writeFileSync(configFile, JSON.stringify(settings));
    const ports = { serves: member?.ports ?? (tls ? [port, tls.port] : [port]), reaches: member?.others ?? reaches };
    const close = await startProgram(
      [...peerCommand(peer, ports), "server", `-config=${configFile}`],
      (output) => assert.match(output, /server started!/),
      { ...CHILD_ENVIRONMENT, HOME: folder, AWS_EC2_METADATA_DISABLED: "true" },
    );
    const server = new RaftPeer(close, port, configFile);
    try {
      await (member?.leader ? server.#join(member.leader) : server.#initialize("seal" in config));
    } catch (error) {
      await close();
      throw error;
    }
    return server;
  }

  /** Returns the response's data. The request must succeed. */
  async ask<T = Record<string, string>>(method: string, path: string, body?: Body, token = this.rootToken): Promise<T> {
    return ((await this.send(method, path, body, token))["data"] ?? {}) as T;
  }

  /** Returns the whole response, with `auth` and `lease_id`. The request must succeed. */
  async send(method: string, path: string, body?: Body, token = this.rootToken): Promise<Body> {
    const text = await (await this.#fetch(method, path, body, token)).text();
    return text === "" ? {} : (JSON.parse(text) as Body);
  }

  async snapshot(): Promise<Buffer> {
    const response = await this.#fetch("GET", "sys/storage/raft/snapshot", undefined, this.rootToken);
    return Buffer.from(await response.arrayBuffer());
  }

  async #initialize(unsealsItself: boolean): Promise<void> {
    const kind = unsealsItself ? "recovery" : "secret";
    const made = await this.send("PUT", "sys/init", { [`${kind}_shares`]: 3, [`${kind}_threshold`]: 2 }, "");
    this.shares.push(...(made[unsealsItself ? "recovery_keys_base64" : "keys_base64"] as string[]));
    if (!unsealsItself) for (const key of this.shares.slice(0, 2)) await this.send("PUT", "sys/unseal", { key }, "");
    const isActive = async (): Promise<boolean> => (await fetch(`${this.address}/v1/sys/health`)).status === 200;
    await until(isActive, { timeoutMs: SERVICE_START_MS });
    await this.send(
      "POST",
      "auth/token/create-orphan",
      { id: this.rootToken, policies: ["root"] },
      String(made["root_token"]),
    );
  }

  async #join({ address, shares }: RaftPeer): Promise<void> {
    await this.send("PUT", "sys/storage/raft/join", { leader_api_addr: address }, "");
    for (const key of shares.slice(0, 2)) await this.send("PUT", "sys/unseal", { key }, "");
  }

  async #fetch(method: string, path: string, body: Body | undefined, token: string): Promise<Response> {
    const request = { method, headers: { "X-Vault-Token": token }, ...(body && { body: JSON.stringify(body) }) };
    const response = await fetch(`${this.address}/v1/${path}`, request);
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response;
  }
}
