/** A process of `strongroom agent` or `strongroom proxy` with a folder of its own. */

import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { WITHOUT_METADATA_SERVERS } from "../../programs/metadata-servers.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

interface AgentOptions {
  readonly command?: "agent" | "proxy";
  /** These replace `-config`. */
  readonly flags?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
}

export class AgentProcess {
  /** Resolves with the exit code, or null after a signal. */
  readonly exited: Promise<number | null>;
  log = "";
  readonly #folder: string;
  readonly #child: ChildProcess;

  /** Relative paths of the configuration lie in `folder`. */
  constructor(folder: string, config: string, { command = "agent", flags, environment }: AgentOptions = {}) {
    writeFileSync(join(folder, `${command}.hcl`), config);
    const env = { ...CHILD_ENVIRONMENT, HOME: folder, ...WITHOUT_METADATA_SERVERS, ...environment };
    const args = [STRONGROOM, command, ...(flags ?? [`-config=${command}.hcl`])];
    const child = spawn(process.execPath, args, { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => {
        this.log += chunk.toString();
      });
    }
    this.#folder = folder;
    this.#child = child;
    this.exited = new Promise((resolve) => child.on("close", resolve));
  }

  /** The URL of the first listener. */
  get url(): string {
    return /listening: address=(\S+)/.exec(this.log)?.[1] ?? "";
  }

  /** Returns the text of a file, or "" if there is none. */
  read(name: string): string {
    try {
      return readFileSync(join(this.#folder, name), "utf8");
    } catch {
      return "";
    }
  }

  /** A timeout shows the agent's log. */
  async until(holds: () => boolean | Promise<boolean>): Promise<void> {
    await until(holds, { timeoutMs: 45_000, explain: () => `${String(holds)}\n${this.log}` });
  }

  async logged(text: string): Promise<this> {
    await this.until(() => this.log.includes(text));
    return this;
  }

  ready(): Promise<this> {
    return this.logged(" is ready");
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    this.signal(signal);
    return this.exited;
  }
}

/** A `template` block. `more` has further keys. */
export function template(destination: string, contents: string, more = ""): string {
  return `template {\n destination = "${destination}"\n contents = ${JSON.stringify(contents)}\n ${more}\n}\n`;
}
