/** Reads the journals that `probes.ts` writes. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { importsOf } from "./imports.ts";
import type { Times } from "./times.ts";

export interface Measured extends Times {
  /** Each is `FILE PROBE`, `PATH read` or `PATH run`. They include the hits of loading the test's imports. */
  readonly hits: ReadonlySet<string>;
}

export function hitsOf(directory: string, test: string): Set<string> {
  const path = join(directory, encodeURIComponent(test));
  const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  return new Set(
    lines.flatMap((line) => {
      const tab = line.indexOf("\t");
      if (tab < 0) return line;
      return importsOf(test).has(line.slice(0, tab)) ? line.slice(tab + 1).split("\t") : [];
    }),
  );
}
