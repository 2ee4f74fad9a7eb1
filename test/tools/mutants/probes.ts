/**
 * Runs before each test file of a mutation run. A probe's first hit is written at once to the file's journal in the temporary
 * directory, so that it survives a test that hangs. An empty line separates the hits of loading from those of the tests.
 */

import { closeSync, openSync, writeSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { relative } from "node:path";
import { beforeAll, expect } from "vitest";
import "./load-hook.ts";

interface State {
  journal: number | undefined;
  readonly seen: Uint8Array[];
}

// Vitest evaluates this module again for each test file, but the instrumented modules stay loaded.
const shared = globalThis as { strongroomProbeState?: State; strongroomProbes?: unknown };
shared.strongroomProbeState ??= { journal: undefined, seen: [] };
const state = shared.strongroomProbeState;

shared.strongroomProbes = (file: string, count: number) => {
  const seen = new Uint8Array(count);
  state.seen.push(seen);
  const hit = (probe: number): void => {
    seen[probe] = 1;
    write(`${file} ${probe}\n`);
  };
  return { seen, hit };
};

function write(text: string): void {
  if (state.journal !== undefined) writeSync(state.journal, text);
}

const test = relative(`${import.meta.dirname}/../../..`, expect.getState().testPath ?? "");
if (state.journal !== undefined) closeSync(state.journal);
state.journal = openSync(`${process.env["STRONGROOM_JOURNALS"]}/${encodeURIComponent(test)}`, "w");
for (const seen of state.seen) seen.fill(0);
beforeAll(() => {
  write("\n");
  // Node writes this cache at its exit, but a worker is killed at the first failure.
  flushCompileCache();
});
