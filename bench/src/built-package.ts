/** The program as it is released, for benchmarks of start-up and memory. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { UsageError } from "./options.ts";

/** Returns the package's launcher. Throws `UsageError` if it has not been built. */
export function builtPackage(): string {
  const launcher = resolve(import.meta.dirname, "../../lib/bin/strongroom.js");
  if (!existsSync(launcher)) throw new UsageError("Build the package first: npm run package -- bundle");
  return launcher;
}
