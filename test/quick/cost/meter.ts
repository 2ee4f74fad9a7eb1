/**
 * Counts what this process does. Calls come from V8's precise coverage, which sees only modules that are loaded after
 * `Meter` was constructed.
 */
import crypto from "node:crypto";
import fs from "node:fs";
import { type Profiler, Session } from "node:inspector";
import { syncBuiltinESMExports } from "node:module";
import { promiseHooks } from "node:v8";
import type { Kind } from "./counts.ts";

const ROOT = new URL("../../../", import.meta.url).href;
/** The measurement's own code, and the stand-in for the network. */
const NOT_COUNTED = /^test\/|\/testing\//;
const GET = "packages/storage/src/level-table.ts getSync";

export interface Reading {
  readonly totals: Partial<Record<Kind, number>>;
  readonly functions: Record<string, number>;
}

export class Meter {
  readonly #session = new Session();
  #totals: Reading["totals"] = {};

  constructor() {
    this.#session.connect();
    this.#session.post("Profiler.enable");
    this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: false });
    promiseHooks.onInit(() => this.add("promises"));
    this.countCalls("ciphers", crypto, ["createCipheriv", "createDecipheriv"]);
    this.countCalls("hashes", crypto, ["createHash", "createHmac", "hash", "hkdfSync"]);
    // Nothing has to survive this process, so it does not wait for the disk.
    Object.assign(fs, { fsyncSync() {}, fdatasyncSync() {} });
    this.countCalls("syncs", fs, ["fsync", "fsyncSync", "fdatasync", "fdatasyncSync"]);
    syncBuiltinESMExports();
  }

  add(kind: Kind, count = 1): void {
    this.#totals[kind] = (this.#totals[kind] ?? 0) + count;
  }

  /** Adds one to `kind` whenever one of the methods is called. */
  countCalls<T extends object>(kind: Kind, owner: T, methods: readonly (keyof T)[]): void {
    for (const name of methods) {
      const method = owner[name] as (...args: unknown[]) => unknown;
      const counted = (...args: unknown[]): unknown => {
        this.add(kind);
        return method.apply(owner, args);
      };
      Object.assign(owner, { [name]: counted });
    }
  }

  /** Returns the counts since the last reading. */
  read(): Reading {
    const functions: Record<string, number> = {};
    for (const script of this.#takeCoverage()) {
      const file = script.url.slice(ROOT.length);
      if (!script.url.startsWith(ROOT) || NOT_COUNTED.test(file)) continue;
      for (const { functionName, ranges } of script.functions) {
        const name = `${file} ${functionName || "(anonymous)"}`;
        const count = ranges[0]?.count ?? 0;
        if (count > 0) functions[name] = (functions[name] ?? 0) + count;
        this.add("calls", count);
      }
    }
    const totals = { ...this.#totals, gets: functions[GET] ?? 0 };
    this.#totals = {};
    return { totals, functions };
  }

  #takeCoverage(): Profiler.ScriptCoverage[] {
    let scripts: Profiler.ScriptCoverage[] = [];
    // A session with the own thread responds before `post` returns.
    this.#session.post("Profiler.takePreciseCoverage", (_error, { result }) => {
      scripts = result;
    });
    return scripts;
  }
}
