import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const SCRIPT = resolve(import.meta.dirname, "../../../test/programs/postgres.sh");
const PORT = 18_900;

/** A PostgreSQL server for all products, which starts at its first use. */
export class Postgres {
  readonly #password = crypto.randomUUID();
  #ready: Promise<void> | undefined;
  #stop: (() => Promise<void>) | undefined;

  /** Returns the fields of `database/config/NAME`. */
  async connection(): Promise<object> {
    this.#ready ??= this.#start();
    await this.#ready;
    return {
      plugin_name: "postgresql-database-plugin",
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${PORT}/postgres?sslmode=disable`,
      username: "postgres",
      password: this.#password,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop?.();
  }

  #start(): Promise<void> {
    const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
    const env = { ...process.env, PASSWORD: this.#password };
    const server = spawn(SCRIPT, [directory, String(PORT)], { cwd: "/", env, stdio: ["ignore", "ignore", "pipe"] });
    const exited = once(server, "exit");
    this.#stop = async () => {
      server.kill("SIGINT");
      await exited;
      rmSync(directory, { recursive: true, force: true });
    };
    return new Promise((ready, reject) => {
      let log = "";
      server.stderr.setEncoding("utf8").on("data", (text: string) => {
        log = log.slice(-1000) + text;
        if (log.includes("ready to accept connections")) ready();
      });
      exited.then(() => reject(new Error(`PostgreSQL did not start: ${log}`)), reject);
    });
  }
}
