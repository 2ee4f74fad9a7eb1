/** The parts of a bundle by which a running server outlives its installation (ADR 121). */
import { hash } from "node:crypto";
import { globSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { portablePath } from "@strongroom/os";
import { encodePack, RELEASE_RECORD, type ReleaseRecord } from "@strongroom/os/release";
import { VERSION } from "@strongroom/runtime";
import type { Plugin } from "rolldown";
import { stampedCommit } from "./build-stamp.ts";

const PACKED = ["src/**/*.js", "console/**", "manual/**"];
const HASH_DIGITS = 16;

/** Writes the pack of the bundle in `lib`, and the record that names it. */
export function writeReleasePack(lib: string): void {
  const names = globSync(PACKED, { cwd: lib }).filter((name) => statSync(join(lib, name)).isFile());
  const sorted = names.map(portablePath).sort();
  const bytes = encodePack(new Map(sorted.map((name) => [name, readFileSync(join(lib, name))])));
  const pack = `release-${hash("sha256", bytes).slice(0, HASH_DIGITS)}.pack`;
  const record: ReleaseRecord = { version: VERSION, commit: stampedCommit().slice(0, 8), pack };
  writeFileSync(join(lib, pack), bytes);
  writeFileSync(join(lib, RELEASE_RECORD), `${JSON.stringify(record)}\n`);
}

/** Removes the pack and its record from a copy of the bundle, for a system on which no process can keep them. */
export function removeReleasePack(lib: string): void {
  for (const name of globSync(["release-*.pack", RELEASE_RECORD], { cwd: lib })) rmSync(join(lib, name));
}

/** Makes LevelDB prefer the binding that the process has kept open to the installed one. */
export function keptLevelBinding(): Plugin {
  const module = JSON.stringify(fileURLToPath(import.meta.resolve("@strongroom/os/release")));
  return {
    name: "kept-level-binding",
    transform: {
      filter: { id: /\/node_modules\/classic-level\/binding\.js$/ },
      handler(code) {
        const changed = code.replace(
          "module.exports = ",
          () => `module.exports = require(${module}).keptBinding() ?? `,
        );
        if (changed === code) throw new Error("classic-level loads its binding in an unknown way");
        return changed;
      },
    },
  };
}
