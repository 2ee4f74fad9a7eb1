/** `npm run generate version VERSION`: gives the sources, the packages, the chart and the manual the version of a release. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { asError, VERSION } from "@strongroom/runtime";
import { withVersion } from "./version.ts";

const USAGE = `Usage: npm run generate version VERSION

Sets the version, which is now ${VERSION}, and names the changelog's section
"Unreleased" after it. docs/internals/releasing.md has the steps of a release.
`;

const root = resolve(import.meta.dirname, "../..");
const git = (...args: string[]): string => execFileSync("git", args, { cwd: root, encoding: "utf8" });

function setVersion(to: string): void {
  // Git can then undo an interrupted run.
  if (git("status", "--porcelain", "--untracked-files=no") !== "") throw new Error("commit your changes first");
  const paths = git("grep", "-I", "--name-only", "-z", "").split("\0").slice(0, -1);
  const files = new Map(paths.map((path) => [path, readFileSync(resolve(root, path), "utf8")]));
  const changed = withVersion(files, { from: VERSION, to, day: new Date().toISOString().slice(0, 10) });
  for (const [path, text] of changed) writeFileSync(resolve(root, path), text);
  process.stdout.write(`${changed.size} files have the version ${to} now. Review them with git diff.\n`);
}

const [version, ...rest] = process.argv.slice(2);
if (version === undefined || version.startsWith("-") || rest.length > 0) {
  process.stdout.write(USAGE);
  process.exitCode = version === "--help" ? 0 : 1;
} else {
  try {
    setVersion(version);
  } catch (error) {
    process.stderr.write(`The version was not set: ${asError(error).message}.\n`);
    process.exitCode = 1;
  }
}
