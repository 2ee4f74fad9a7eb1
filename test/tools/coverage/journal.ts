/**
 * Writes each first hit of a test file to its journal, at once, so that it survives a test that hangs. A worker loads a
 * module only once, so a journal begins with a line for each earlier module: its name and the hits of its loading.
 */

import { closeSync, openSync, writeSync } from "node:fs";
import { watchPaths } from "./used-paths.ts";

let journal: number | undefined;
let earlierModules = "";
/** The name and the hits of the module that is loading. */
let loading: string[] | undefined;
const marked = new Set<Uint8Array>();

export function openJournal(path: string): void {
  if (journal !== undefined) closeSync(journal);
  journal = openSync(path, "w");
  writeSync(journal, earlierModules);
  loading = undefined;
  rearm();
}

function strongroomProbes(file: string, functions: number, faults: number): object {
  const seen = new Uint8Array(functions + 1 + faults);
  const line = [file];
  loading = line;
  rearm();
  return {
    seen,
    hit(probe: number): void {
      seen[probe + functions] = 1;
      marked.add(seen);
      write(`${file} ${probe}`);
    },
    loaded(): void {
      if (line.length > 1) earlierModules += `${line.join("\t")}\n`;
      loading = undefined;
    },
  };
}

function rearm(): void {
  for (const seen of marked) seen.fill(0);
  marked.clear();
}

function write(hit: string): void {
  loading?.push(hit);
  if (journal !== undefined) writeSync(journal, `${hit}\n`);
}

Object.assign(globalThis, { strongroomProbes });
watchPaths((path, use) => write(`${path} ${use}`));
