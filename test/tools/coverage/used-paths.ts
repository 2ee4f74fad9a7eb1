/** Notices what probes cannot: the repository's files that a test reads, and those that it gives to a process or a thread. */

import childProcess from "node:child_process";
import fs from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";
import { normalize } from "node:path";
import workerThreads from "node:worker_threads";
import { ROOT } from "../repository.ts";

type Use = "read" | "run";

/** The root's own path is the empty text. Reading a folder means listing it. */
export function watchPaths(onUse: (path: string, use: Use) => void): void {
  let isLoading = false;
  registerHooks({
    load(url, context, nextLoad) {
      isLoading = true;
      try {
        return nextLoad(url, context);
      } finally {
        isLoading = false;
      }
    },
  });
  const watch = (owner: object, use: Use, names: readonly string[]): void => {
    const noted = (args: unknown[]): unknown[] => {
      for (const path of isLoading ? [] : pathsIn(args)) onUse(path, use);
      return args;
    };
    for (const name of names) {
      const watched = new Proxy(Reflect.get(owner, name), {
        apply: (target, self, args) => Reflect.apply(target, self, noted(args)),
        construct: (target, args, subclass) => Reflect.construct(target, noted(args), subclass),
      });
      Reflect.set(owner, name, watched);
    }
  };
  const readers = ["readFile", "readdir", "open", "copyFile", "cp", "glob"];
  watch(fs, "read", [...readers, ...readers.map((name) => `${name}Sync`)]);
  watch(fs.promises, "read", readers);
  watch(childProcess, "run", ["spawnSync", "execFileSync", "execSync"]);
  watch(childProcess.ChildProcess.prototype, "run", ["spawn"]);
  watch(workerThreads, "run", ["Worker"]);
  syncBuiltinESMExports();
}

/** Finds the paths in the arguments of a call, also inside a script. */
function pathsIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(pathsIn);
  if (value instanceof URL) return pathsIn(decodeURI(value.pathname));
  if (typeof value === "object" && value !== null)
    return pathsIn([Reflect.get(value, "args"), Reflect.get(value, "cwd")]);
  if (typeof value !== "string") return [];
  const absolute = /^(?:apps|docs|packages|packaging|proto|test)\//.test(value) ? `${ROOT}/${value}` : value;
  return absolute
    .split(ROOT)
    .slice(1)
    .map((rest) => rest.split(/["'\s*?{]/, 1).join(""))
    .filter((path) => (path === "" || path.startsWith("/")) && !/\/(?:node_modules|\.git)\b/.test(path))
    .map((path) => normalize(path).slice(1).replace(/\/$/, ""));
}
