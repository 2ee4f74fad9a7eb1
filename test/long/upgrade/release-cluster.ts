/** Server processes that start from a release's program, or from this checkout. */
import { equal } from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";
import type { Server, Source } from "../../quick/releases/answers.ts";
import { run } from "../install/command.ts";

const BASE_PORT = 24_800;
const VERSION_TIMEOUT_MS = 120_000;

export class ReleaseCluster implements Server, AsyncDisposable {
  readonly local: LocalCluster;
  /** A temporary folder, which is removed with the cluster. */
  readonly folder: string;
  /** The nodes share it. It does not exist at first. */
  readonly pluginDirectory: string;
  source: Source = "directory";
  /** The nodes that get requests, in turn. */
  asked: readonly number[] = [0];
  readonly #launcher: string;
  /** A handshake costs more than most requests, so each process has one client. */
  readonly #clients = new Map<number | undefined, ServerApi>();
  #requests = 0;

  private constructor(local: LocalCluster, folder: string) {
    this.local = local;
    this.folder = folder;
    this.pluginDirectory = pluginsIn(folder);
    this.#launcher = launcherIn(folder);
  }

  /** Writes the files of the nodes, and starts nothing. */
  static async create(nodes: number): Promise<ReleaseCluster> {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-release-"));
    const options = { directory: join(folder, "cluster"), launcher: launcherIn(folder), basePort: BASE_PORT };
    const config = { plugin_directory: pluginsIn(folder) };
    return new ReleaseCluster(await LocalCluster.create({ ...options, nodes, workers: 1, config }), folder);
  }

  /** Nodes and commands that start from now on run `program`. */
  launchFrom(program: string): void {
    rmSync(this.#launcher, { force: true });
    symlinkSync(program, this.#launcher);
  }

  api(): ServerApi {
    const node = this.asked[this.#requests++ % this.asked.length] ?? 0;
    // A stalled machine causes an election, so the client retries as the command line does.
    return this.#clients.getOrInsertComputed(
      this.local.nodes[node]?.pid,
      () => new ServerApi({ ...this.local.connection(node), keepAlive: true, retries: 2 }),
    );
  }

  /** Runs the command line as root, and returns its output. */
  command(words: readonly string[], namespace = ""): Promise<string> {
    const { nodes, caCertificateFile, rootToken } = this.local;
    const env = {
      VAULT_ADDR: nodes[0]?.apiAddress ?? "",
      VAULT_CACERT: caCertificateFile,
      VAULT_TOKEN: rootToken,
      VAULT_NAMESPACE: namespace,
    };
    return run(process.execPath, [this.#launcher, ...words], { env });
  }

  /** Stops a node as an operator does, starts it from `program` with its data, and unseals it. */
  async replace(node: number, program: string): Promise<void> {
    await this.local.kill(node, "SIGTERM");
    this.launchFrom(program);
    await this.local.restart(node);
    await this.local.openNode(node);
  }

  async lead(node: number): Promise<void> {
    const body = JSON.stringify({ server_id: this.local.nodes[node]?.id });
    await eventually(async () => {
      await this.local.request(node, { method: "POST", path: "sys/storage/raft/transfer-leader", body });
      equal(await this.local.leader(), node);
    });
  }

  async waitForVersion(version: number): Promise<void> {
    const request = { method: "GET", path: "sys/metrics", query: { format: "prometheus" }, anyContent: true } as const;
    await eventually(
      async () => {
        const { text } = await this.local.request(0, request);
        equal(/^strongroom_cluster_version \d+$/m.exec(text)?.[0], `strongroom_cluster_version ${version}`);
      },
      { timeoutMs: VERSION_TIMEOUT_MS },
    );
  }

  printLogs(): void {
    for (const { id, index } of this.local.nodes) {
      process.stdout.write(`The log of ${id} ends with:\n${this.local.lastLogLines(index)}\n`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.local.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function pluginsIn(folder: string): string {
  return join(folder, "plugins");
}

function launcherIn(folder: string): string {
  return join(folder, "strongroom.js");
}
