/** Runs Go and Python for the tests of their libraries. */
import { join, resolve } from "node:path";
import { type RunOptions, run } from "../../../long/install/command.ts";

export const ROOT = resolve(import.meta.dirname, "../../../..");
export const GO_LIBRARY = join(ROOT, "packages/client-go");
export const PYTHON_LIBRARY = join(ROOT, "packages/client-python");

export function go(args: readonly string[], options: RunOptions = { cwd: GO_LIBRARY }): Promise<string> {
  return run(join(ROOT, "test/programs/go-race.sh"), args, options);
}

/** Returns the interpreter of the environment that has the library's dependencies and tools. */
export async function python(): Promise<string> {
  return (await run(join(ROOT, "test/programs/python.sh"), [])).trim();
}
