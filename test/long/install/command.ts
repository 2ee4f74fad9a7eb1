/** Runs programs as a user's shell would, without the variables and the Node that `npm run` adds. */
import { type ChildProcess, spawn } from "node:child_process";
import { delimiter } from "node:path";

/** Enough to install all dependencies on a busy machine. */
const TIMEOUT_MS = 600_000;

export interface RunOptions {
  readonly cwd?: string;
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Returns the standard output. Throws with what the program printed if it fails. */
export async function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const child = start(program, args, options);
  const timer = setTimeout(() => child.kill("SIGKILL"), TIMEOUT_MS);
  let [out, err] = ["", ""];
  child.stdout?.on("data", (chunk: Buffer) => {
    out += chunk.toString();
  });
  child.stderr?.on("data", (chunk: Buffer) => {
    err += chunk.toString();
  });
  const code = await new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  });
  clearTimeout(timer);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} ended with ${String(code)}:\n${out}${err}`);
  return out;
}

export function start(program: string, args: readonly string[], options: RunOptions = {}): ChildProcess {
  const own = Object.entries(process.env).filter(([name]) => !/^(npm_|VAULT_|BAO_|STRONGROOM_)/.test(name));
  const path = process.env["PATH"] ?? "";
  const env = {
    ...Object.fromEntries(own),
    PATH: path
      .split(delimiter)
      .filter((folder) => !folder.includes("node_modules"))
      .join(delimiter),
    ...options.env,
  };
  const child = spawn(program, args, { cwd: options.cwd, env });
  child.stdin.on("error", () => undefined).end(options.input ?? "");
  return child;
}
