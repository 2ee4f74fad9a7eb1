/** A development server of Strongroom or OpenBao on loopback, with the root token `root`. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { freePort } from "../../packages/secrets/src/testing/free-port.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { WITHOUT_METADATA_SERVERS } from "../services/metadata-servers.ts";

type Body = Readonly<Record<string, unknown>>;

export class DevServer {
  readonly address: string;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, address: string) {
    this.#child = child;
    this.address = address;
  }

  /** `program`: the server's program and its first arguments; Strongroom's by default. */
  static async start(
    home: string,
    program: readonly string[] = [process.execPath, STRONGROOM],
    { flags = [], environment }: { readonly flags?: readonly string[]; readonly environment?: NodeJS.ProcessEnv } = {},
  ): Promise<DevServer> {
    const [command = "", ...args] = program;
    const listen = `127.0.0.1:${await freePort()}`;
    const options = ["server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${listen}`];
    const env = { PATH: process.env["PATH"], HOME: home, ...environment, ...WITHOUT_METADATA_SERVERS };
    const child = spawn(command, [...args, ...options, ...flags], { stdio: ["ignore", "pipe", "ignore"], env });
    await listening(child);
    return new DevServer(child, `http://${listen}`);
  }

  /** The response's data. The request must succeed. */
  async ask<T = Record<string, string>>(
    method: "GET" | "POST" | "DELETE" | "LIST",
    path: string,
    body?: Body,
    token = "root",
  ): Promise<T> {
    const response = await fetch(`${this.address}/v1/${path}`, {
      method,
      headers: { "X-Vault-Token": token },
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return (text === "" ? {} : (JSON.parse(text) as { data: T }).data) as T;
  }

  async close(): Promise<void> {
    if (this.#child.exitCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill();
    await ended;
  }
}

/** Waits for the child's own banner: a response on the port could come from another server that took it first. */
function listening(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let output = "";
    child.stdout?.on("data", (chunk: Buffer) => {
      output += chunk.toString();
      if (/^Root Token: /m.test(output)) resolve();
    });
    child.on("error", reject);
    child.on("exit", () => reject(new Error(`the server did not start:\n${output}`)));
  });
}
