/** The place of a drill: server processes, each on a disk of its own, and a Prometheus that scrapes them with both jobs. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster, LocalNode } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { type ConditionReport, present } from "@strongroom/runtime";
import { runScript } from "../../services/docs/guide.ts";
import { installBundle } from "../../services/guarantees/installation.ts";
import { createCluster } from "../../services/local-cluster.ts";
import { environmentAt } from "../../services/three-nodes.ts";
import { buildFaultyDisk, FaultControl } from "../chaos/faulty-disk.ts";
import { isSandboxed } from "../chaos/sandbox.ts";
import { SmallDisk } from "../chaos/small-disk.ts";
import { Prometheus } from "./prometheus.ts";
import { chartJob, chartTelemetry, guideJob } from "./scrape-jobs.ts";

type Data = Readonly<Record<string, unknown>>;

export interface SitePlan {
  readonly nodes: number;
  /** Further keys of each node's configuration. */
  readonly config?: Data;
  /** Further keys of each node's storage. */
  readonly storage?: Data;
  /** Set if the nodes run a copy of the bundle, which is installed in the site's directory. */
  readonly isInstalled?: true;
  /** Brings the cluster into the state in which each of its drills begins and ends. */
  prepare(site: Site): Promise<void>;
}

export interface NodeConfig extends Data {
  readonly storage: { readonly raft: Data };
  readonly listener: readonly { readonly tcp: Readonly<Record<string, string>> }[];
}

export const BASE_PORT = 24_300;
/** The chart's job gets a listener of its own, because it has no token. */
const CHART_PORT_OFFSET = 4;
/** A disk is filled by shrinking it, and a node lowers its limits on a disk that is too small for them. */
const OTHER_FILES_BYTES = 16 * 1024 * 1024;

export class Site {
  readonly cluster: LocalCluster;
  readonly directory: string;
  /** Replaces the token from the initialization, on a site that has restored the data of another cluster. */
  rootToken: string | undefined;
  readonly #disks: SmallDisk[] = [];
  readonly #closers: (() => unknown)[] = [];
  #prometheus: Prometheus | undefined;

  private constructor(cluster: LocalCluster, directory: string) {
    this.cluster = cluster;
    this.directory = directory;
  }

  /** Opens a site for the time of `use`. */
  static async during(
    plan: SitePlan,
    options: { readonly isHurried: boolean },
    use: (site: Site) => Promise<void>,
  ): Promise<void> {
    const directory = mkdtempSync(join(tmpdir(), "strongroom-drills-"));
    const { nodes, config } = plan;
    const shares = { shares: 2, threshold: 2 };
    const program = plan.isInstalled && { launcher: installBundle(directory) };
    const cluster = await createCluster({
      ...program,
      directory,
      nodes,
      config,
      basePort: BASE_PORT,
      workers: 1,
      ...shares,
    });
    const site = new Site(cluster, directory);
    try {
      for (const { index } of cluster.nodes) site.#equip(index, plan.storage);
      await site.#watch(options);
      await plan.prepare(site);
      await use(site);
    } finally {
      await cluster.close();
      for (const close of site.#closers.toReversed()) await close();
      rmSync(directory, { recursive: true, force: true });
    }
  }

  get prometheus(): Prometheus {
    return present(this.#prometheus, "an open site has a Prometheus");
  }

  node(index: number): LocalNode {
    return present(this.cluster.nodes[index], "the site has that node");
  }

  /** Only a site in a sandbox has disks that can be filled. */
  disk(index: number): SmallDisk {
    return present(this.#disks[index], "the site is in a sandbox");
  }

  diskPath(index: number): string {
    return join(this.directory, `disk-${index}`);
  }

  dataPath(index: number): string {
    return join(this.diskPath(index), "data");
  }

  onClose(close: () => unknown): void {
    this.#closers.push(close);
  }

  configOf(index: number): NodeConfig {
    return JSON.parse(readFileSync(this.node(index).configFile, "utf8"));
  }

  /** Changes keys of a node's storage, and others of its configuration, for its next start. */
  configure(index: number, storage: Data, others: Data = {}): void {
    const config = this.configOf(index);
    const changed = { ...config, ...others, storage: { raft: { ...config.storage.raft, ...storage } } };
    writeFileSync(this.node(index).configFile, JSON.stringify(changed));
  }

  /** Gives the guide's job a token that may read nothing but the metrics. */
  async admitScraper(): Promise<void> {
    await this.write("sys/policies/acl/metrics", { policy: 'path "sys/metrics" { capabilities = ["read"] }' });
    const token = await this.write("auth/token/create-orphan", { policies: ["metrics"], no_default_policy: true });
    writeFileSync(this.#tokenFile, String(token["client_token"]));
  }

  /** Keeps a site without a schedule free of `backup_unscheduled`. */
  async saveSnapshot(): Promise<void> {
    await this.shell(0, `strongroom operator raft snapshot save "${join(this.directory, "site.snap")}"`);
  }

  /** Writes through the first node, and returns the data or the token of the response. Throws unless it succeeds. */
  async write(path: string, body: object = {}): Promise<Data> {
    const request = { method: "PUT", path, body: JSON.stringify(body), ...this.#asRoot } as const;
    const { status, text, json } = await this.cluster.request(0, request);
    if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
    return (json?.auth ?? json?.data ?? {}) as Data;
  }

  /** Asks a node whether it has a condition, and does not wait for Prometheus. */
  async reports(index: number, kind: string): Promise<boolean> {
    const { json } = await this.cluster.request(index, {
      method: "GET",
      path: "sys/conditions",
      ...(this.rootToken !== undefined && { token: this.rootToken }),
    });
    const { conditions = [] } = (json?.data ?? {}) as Partial<ConditionReport>;
    return conditions.some((each) => each.kind === kind && each.state === "open" && !each.member);
  }

  /** Returns all that `strongroom status` prints for a node. */
  async status(index: number): Promise<string> {
    const { out, err } = await run(["status"], { environment: this.#environment(index) });
    return out + err;
  }

  /** Runs commands in an operator's shell, whose address is that of one node. Rejects if one fails. */
  shell(index: number, script: string, input = ""): Promise<string> {
    return runScript(script, { environment: this.#environment(index), input });
  }

  /** Starts a node that has data, and unseals it. */
  async start(index: number): Promise<void> {
    await this.cluster.startNode(index);
    await this.cluster.openNode(index);
  }

  /** Restarts a node with a wall clock that the result can set. It needs gcc. */
  async restartWithClock(index: number): Promise<FaultControl> {
    const folder = mkdtempSync(join(this.directory, "clock-"));
    const library = present(buildFaultyDisk(folder, { earlyPercent: 0 }), "gcc is installed");
    const control = new FaultControl(join(folder, "control"));
    this.onClose(() => control.close());
    control.setHold(false);
    await this.restartWith(index, library.environment(control, 1));
    return control;
  }

  /** Restarts a node with further environment variables. */
  async restartWith(index: number, variables: Readonly<Record<string, string>>): Promise<void> {
    await this.cluster.kill(index, "SIGTERM");
    await this.launchWith(index, variables);
    await this.cluster.openNode(index);
  }

  /** Starts a node with further environment variables, and leaves it sealed. */
  async launchWith(index: number, variables: Readonly<Record<string, string>>): Promise<void> {
    const before = { ...process.env };
    // The server inherits them, and is spawned before `startNode` first waits.
    Object.assign(process.env, variables);
    const started = this.cluster.startNode(index);
    for (const name of Object.keys(variables)) delete process.env[name];
    Object.assign(process.env, before);
    await started;
  }

  get #asRoot(): { readonly token?: string } {
    return this.rootToken === undefined ? {} : { token: this.rootToken };
  }

  get #tokenFile(): string {
    return join(this.directory, "scrape-token");
  }

  /** One drill takes the address out of the certificate. */
  #environment(index: number): Record<string, string> {
    const { rootToken: VAULT_TOKEN = this.cluster.rootToken } = this;
    return { ...environmentAt(this.cluster, index), VAULT_TOKEN, VAULT_TLS_SERVER_NAME: "localhost" };
  }

  #equip(index: number, storage: Data | undefined): void {
    mkdirSync(this.diskPath(index));
    if (isSandboxed()) {
      const disk = new SmallDisk(this.diskPath(index));
      this.#disks.push(disk);
      writeFileSync(join(this.diskPath(index), "other-files"), Buffer.alloc(OTHER_FILES_BYTES));
      this.onClose(() => disk.unmount());
    }
    const { listener } = this.configOf(index);
    const address = `127.0.0.1:${this.#port(index) + CHART_PORT_OFFSET}`;
    const open = { tcp: { ...listener[0]?.tcp, address, telemetry: chartTelemetry() } };
    this.configure(index, { ...storage, path: this.dataPath(index) }, { listener: [...listener, open] });
  }

  async #watch(options: { readonly isHurried: boolean }): Promise<void> {
    writeFileSync(this.#tokenFile, "none-yet");
    const ca = this.cluster.caCertificateFile;
    const targets = (offset: number): string[] =>
      this.cluster.nodes.map(({ index }) => `localhost:${this.#port(index) + offset}`);
    const jobs = [guideJob(targets(0), { token: this.#tokenFile, ca }), chartJob(targets(CHART_PORT_OFFSET), ca)];
    const prometheus = await Prometheus.start(jobs, options);
    this.#prometheus = prometheus;
    this.onClose(() => prometheus.stop());
  }

  #port(index: number): number {
    return Number(new URL(this.node(index).apiAddress).port);
  }
}
