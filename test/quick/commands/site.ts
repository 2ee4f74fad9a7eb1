/** A node in memory behind a real listener, and the command line in this process as its client. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { serveNode } from "@strongroom/api/testing";
import { type Result, type RunOptions, run } from "@strongroom/cli/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { type ClusterOptions, MemoryCluster, memoryBackups } from "@strongroom/system/testing";
import { onTestFinished } from "vitest";

/** Words that are separated by spaces, or the words themselves. */
type Line = string | readonly string[];
/** A command line, or one with input or an environment of its own. */
type Step = string | FullStep;
type FullStep = RunOptions & { readonly line: Line; readonly token?: string };

/** What differs between two runs, or whenever the node draws one more random number. */
const RANDOM: readonly (readonly [RegExp, string])[] = [
  [/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, "<id>"],
  [/\bhv[sb]\.[\w.-]{20,}/g, "<token>"],
  [/\b\d{6}-[0-9a-f]{8}\b/g, "<stream>"],
  [/\b(entity|auth_[a-z]+)_[0-9a-f]{8}\b/g, "$1_<id>"],
  [/\b[0-9A-Za-z]{24}\b/g, "<accessor>"],
  [/\b(?:[0-9A-Za-z]{22}|[0-9a-f]{12})\b/g, "<id>"],
  [/\b[0-9a-f]{16}\b/g, "<id>"],
  [/(?<=-(?:viewer|proposer|editor|approver)-)[0-9a-f]{8}\b/g, "<id>"],
];

/** `time` is that of the node. The commands have the machine's. */
export class Site extends MemoryCluster {
  /** The home of the commands. */
  readonly folder: string = mkdtempSync(join(tmpdir(), "strongroom-commands-"));
  address = "";

  private constructor(startMs: number, seed: number, more: Pick<ClusterOptions, "version"> = {}) {
    super({ backends: BACKENDS, background: true, backups: memoryBackups, startMs, seed, ...more });
  }

  /** Starts a site for one test, with KV at `secret/`. Its time stands at `startMs`, by default in 2030. */
  static async open(startMs: number = Date.UTC(2030, 0, 1), more: Pick<ClusterOptions, "version"> = {}): Promise<Site> {
    const site = new Site(startMs, 1, more);
    await site.#listen();
    await site.start();
    await site.write("sys/mounts/secret", { type: "kv-v2" });
    return site;
  }

  /** Saves the rows. The result starts another site with them, at the time that this one has by then. */
  async backUp(): Promise<() => Promise<Site>> {
    const rows = await this.node.store.rows();
    return async () => {
      const site = new Site(this.time.wallMs(), 2);
      await site.#listen();
      site.node.store.install(rows.map(({ key, row }) => ({ key, ...row })));
      await site.node.join(this.node);
      return site;
    };
  }

  /** Loads a snapshot of the present rows, and returns its ID. */
  async loadSnapshot(): Promise<string> {
    const url = `${this.address}/v1/sys/storage/raft/snapshot-load`;
    const loaded = await fetch(url, {
      method: "POST",
      headers: { "X-Vault-Token": this.node.rootToken },
      body: "rows",
    });
    return ((await loaded.json()) as { data: { snapshot_id: string } }).data.snapshot_id;
  }

  async #listen(): Promise<void> {
    const server = await serveNode(this.node);
    this.address = `http://127.0.0.1:${server.port}`;
    // Some commands go on to the addresses of the members.
    const { cluster } = this.node;
    const own = { apiAddress: this.address, clusterAddress: new URL(this.address).host };
    const members = cluster.summary.members.map((member) => ({ ...member, ...own }));
    cluster.summary = { ...cluster.summary, members };
    onTestFinished(async () => {
      await this.time.advanceUntil(server.close());
      rmSync(this.folder, { recursive: true });
    });
  }

  /** Writes a file, and returns its path. */
  file(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.folder, name), content);
    return join(this.folder, name);
  }

  /** Runs a command, by default with the root token. `~/` in a word stands for the folder. */
  run(step: Step): Promise<Result> {
    const full: FullStep = typeof step === "string" ? { line: step } : step;
    const { line, token = this.node.rootToken, ...options } = full;
    const words = (typeof line === "string" ? line.split(" ") : line).map((word) =>
      word.replace("~/", () => `${this.folder}/`),
    );
    const environment = { HOME: this.folder, VAULT_ADDR: this.address, ...(token !== "" && { VAULT_TOKEN: token }) };
    return run(words, { ...options, environment: { ...environment, ...options.environment } });
  }

  /** Runs a command that prints JSON. */
  async json<Body = Record<string, unknown>>(step: Step): Promise<Body> {
    const { out, err } = await this.run(step);
    if (out === "") throw new Error(err);
    return JSON.parse(out) as Body;
  }

  /** Runs commands in turn, and returns each after a `$` with all that it has shown. */
  async session(...steps: readonly Step[]): Promise<string> {
    const parts = [];
    for (const step of steps) {
      const line = typeof step === "string" ? step : [step.line].flat().join(" ");
      parts.push(`$ ${this.#masked(line)}`.trimEnd(), this.shown(await this.run(step)));
    }
    return parts.filter(Boolean).join("\n");
  }

  /** Returns standard error with a `!` before each line, standard output, and an exit code other than 0. */
  shown({ code, out, err }: Result): string {
    const errors = err === "" ? [] : err.trimEnd().split("\n");
    const lines = [...errors.map((line) => `! ${line}`.trimEnd()), out.trimEnd(), code === 0 ? "" : `exit ${code}`];
    return this.#masked(lines.filter(Boolean).join("\n"));
  }

  /** Shortens the frame of the server's errors. Tables lose their padding, because a mask changes the width of a cell. */
  #masked(text: string): string {
    const local = text.replaceAll(this.folder, "~").replaceAll(this.address, "<address>");
    return RANDOM.reduce((masked, [pattern, mask]) => masked.replace(pattern, mask), local)
      .replace(
        /Error making API request.\n!\n! URL: (\w+) <address>.v1.(.*)\n! Code: (\d+). Errors:\n!\n!/g,
        "$1 $2: $3",
      )
      .replaceAll("\n!\n! Request: <id>", "")
      .replace(/^(?:! )?--[ -]*\n/gm, "")
      .replace(/(?<=[^\s!]) {3,}/g, " | ");
  }
}

/** Returns the input of a person who types these lines at hidden prompts. */
export function typing(...lines: readonly (string | (() => string))[]): () => string {
  const left = [...lines];
  return () => {
    const line = left.shift() ?? "";
    return typeof line === "string" ? line : line();
  };
}
