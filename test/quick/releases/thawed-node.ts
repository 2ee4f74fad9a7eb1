/** A node of this checkout on the frozen data of a release, for one test. Its clock begins where the release's has stopped. */
import { ok } from "node:assert";
import { rmSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { ServerApi } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { temporaryDirectory } from "@strongroom/network/testing";
import { nodeClock } from "@strongroom/runtime/node";
import { eventually } from "@strongroom/runtime/testing";
import { configText, InlineNode, settingsOf } from "@strongroom/server/testing";
import { onTestFinished, vi } from "vitest";
import type { Server, Source } from "./answers.ts";
import { type FrozenRelease, PACKED, unpack } from "./frozen-release.ts";

/** The numbers of open and of sealed namespaces that are not migrated yet. */
export interface MigrationStatus {
  readonly pending: number;
  readonly waiting: number;
}

export class ThawedNode implements Server {
  source: Source = "directory";
  readonly node: InlineNode;
  readonly #release: FrozenRelease;
  readonly #folder: string;
  readonly #address: URL;
  readonly #api: ServerApi;
  #clockShiftMs: number;

  private constructor(release: FrozenRelease, folder: string, node: InlineNode) {
    this.node = node;
    this.#release = release;
    this.#folder = folder;
    this.#address = new URL(node.settings.apiAddress);
    this.#api = new ServerApi({
      address: this.#address,
      token: release.rootToken,
      caCertificates: [],
      skipVerify: false,
      keepAlive: true,
    });
    this.#clockShiftMs = Date.parse(release.frozenAt) - Date.now();
  }

  /** Unpacks the data, and starts nothing. */
  static async unpack(release: FrozenRelease): Promise<ThawedNode> {
    const folder = temporaryDirectory();
    unpack(release, folder);
    const node = new InlineNode(settingsOf(await configText(join(folder, PACKED.directory))));
    node.token = release.rootToken;
    const thawed = new ThawedNode(release, folder, node);
    const wallMs = nodeClock.wallMs.bind(nodeClock);
    nodeClock.wallMs = () => wallMs() + thawed.#clockShiftMs;
    const connections = connectOnlyTo(Number(thawed.#address.port));
    onTestFinished(async () => {
      await node.stop();
      connections.mockRestore();
      nodeClock.wallMs = wallMs;
    });
    return thawed;
  }

  /** The folder of the unpacked archive. */
  get archive(): string {
    return join(this.#folder, PACKED.archive);
  }

  /** Replaces the data directory by a restore of the snapshot or the archive. */
  async restore(backup: "snapshot" | "archive", ...flags: readonly string[]): Promise<void> {
    const { dataDirectory } = this.node.settings;
    rmSync(dataDirectory, { recursive: true });
    const source = join(this.#folder, PACKED[backup]);
    await this.command(["operator", "raft", "snapshot", "restore", ...flags, `-data-dir=${dataDirectory}`, source], "");
    this.source = "backup";
  }

  /** Starts and unseals the node. */
  async start(): Promise<void> {
    await this.node.start();
    await eventually(async () => {
      for (const key of this.#release.unsealKeys) await this.node.ask("PUT", "sys/unseal", { key });
    });
    await this.node.unsealed();
  }

  async restartAfter(pauseMs: number): Promise<void> {
    await this.node.stop();
    this.#clockShiftMs += pauseMs;
    await this.start();
  }

  async migrations(): Promise<MigrationStatus> {
    const { pending, waiting } = await this.node.ask("GET", "sys/migrations");
    return { pending: Number(pending), waiting: Number(waiting) };
  }

  api(): ServerApi {
    return this.#api;
  }

  async command(words: readonly string[], namespace: string): Promise<void> {
    const environment = {
      HOME: this.#folder,
      VAULT_ADDR: this.#address.origin,
      VAULT_TOKEN: this.#release.rootToken,
      VAULT_NAMESPACE: namespace,
    };
    const { code, out, err } = await run(words, { environment });
    ok(code === 0, `exit code ${code}: ${out}${err}`);
  }
}

/** The data names the ports of servers that ran when it was frozen. Other programs may have those now. */
function connectOnlyTo(port: number): { mockRestore(): void } {
  const connect = Reflect.get(Socket.prototype, "connect") as Socket["connect"];
  return vi.spyOn(Socket.prototype, "connect").mockImplementation(function guarded(this: Socket, ...given) {
    // `net.connect` passes its arguments as one list.
    const [options] = given.flat() as readonly { readonly port?: unknown }[];
    if (Number(options?.port) === port) return Reflect.apply(connect, this, given) as Socket;
    Object.assign(this, { connecting: true });
    setImmediate(() => this.destroy(Object.assign(new Error("this test has no network"), { code: "ECONNREFUSED" })));
    return this;
  });
}
