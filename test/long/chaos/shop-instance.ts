/** One instance of `shop.ts` under `strongroom run`, which is started again when it ends, as by a service manager. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";

const RESTART_MS = 3000;
const SECRETS = [
  "PGUSER=database/static-creds/shop#username",
  "PGPASSWORD=database/static-creds/shop#password",
  "secret/shop",
];

export class ShopInstance {
  readonly name: string;
  readonly port: number;
  log = "";
  readonly #ended: Promise<void>;
  #child: ChildProcess | undefined;
  #isStopping = false;

  /** `flags` has the login of `run`. */
  constructor(name: string, port: number, { flags, env }: { flags: readonly string[]; env: NodeJS.ProcessEnv }) {
    this.name = name;
    this.port = port;
    const turns = ["-group=shop", `-health-url=http://127.0.0.1:${port}/health`, "-min-healthy-time=2s"];
    const program = [process.execPath, fileURLToPath(import.meta.resolve("./shop.ts"))];
    const args = [STRONGROOM, "run", ...flags, "-on-change=restart", ...turns, ...SECRETS, "--", ...program];
    this.#ended = this.#keepRunning(args, { ...env, PORT: String(port), STRONGROOM_CONSUMER_INSTANCE: name });
  }

  /** Returns the user and the page size that the application has, or undefined if it is down. */
  async settings(): Promise<string | undefined> {
    const response = fetch(`http://127.0.0.1:${this.port}/health`, { signal: AbortSignal.timeout(10_000) });
    return response.then((answer) => answer.text()).catch(() => undefined);
  }

  /** Kills `run` and the application at once, as the loss of their machine does. */
  kill(): void {
    if (this.#child?.pid !== undefined) process.kill(-this.#child.pid, "SIGKILL");
  }

  stop(): Promise<void> {
    this.#isStopping = true;
    this.#child?.kill("SIGTERM");
    return this.#ended;
  }

  async #keepRunning(args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
    const kill = (): void => this.kill();
    process.on("exit", kill);
    while (!this.#isStopping) {
      const child = spawn(process.execPath, args, { env, detached: true, stdio: ["ignore", "ignore", "pipe"] });
      child.stderr.on("data", (chunk: Buffer) => {
        this.log += `${new Date().toISOString()} ${chunk.toString()}`;
      });
      this.#child = child;
      await once(child, "exit");
      this.#child = undefined;
      if (!this.#isStopping) await sleep(RESTART_MS);
    }
    process.off("exit", kill);
  }
}
