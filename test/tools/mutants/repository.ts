/** The files of the repository, as a mutation run sees them. */

import { execFileSync } from "node:child_process";
import { globSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { filesOf } from "../vitest/suites.ts";

export const ROOT: string = fileURLToPath(new URL("../../..", import.meta.url)).replace(/\/$/, "");

export const CACHE: string = `${ROOT}/node_modules/.cache/mutants`;

/** The run cannot go on. The message says why. */
export class RunError extends Error {
  override readonly name = "RunError";
}

/** The command line is wrong. The message says how. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Whether `file` is code of the product, and so may get a fault. */
export function isProduct(file: string): boolean {
  return /^(packages|apps)\/[^/]+\/src\/.*\.tsx?$/.test(file) && !/\.(test|d)\.ts$|\/(testing|gen)\//.test(file);
}

/** Whether `file` is `path` or lies below it. */
export function isWithin(file: string, path: string): boolean {
  return path === "" || `${file}/`.startsWith(path.endsWith("/") ? path : `${path}/`);
}

const texts = new Map<string, string>();

/** Returns the text that a file had when this process first read it. */
export function textOf(file: string): string {
  const text = texts.get(file) ?? readFileSync(`${ROOT}/${file}`, "utf8");
  texts.set(file, text);
  return text;
}

/** Returns the files of `npm test`. */
export function quickTests(): string[] {
  const { include, exclude } = filesOf("quick");
  return globSync(include, { cwd: ROOT, exclude: [...exclude, "**/node_modules/**"] }).sort();
}

/** A reader never sees a part of the text, even if this process is killed. */
export function writeAtomically(path: string, text: string): void {
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}

export function git(root: string, ...args: string[]): string {
  const options = { cwd: root, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 } as const;
  return execFileSync("git", ["-c", "core.quotePath=false", ...args], options);
}
