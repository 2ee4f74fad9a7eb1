/** `npm run generate [PART...]`: rewrites the generated files. */
import { spawnSync } from "node:child_process";
import { GENERATORS } from "./generators.ts";

const USAGE = `Usage: npm run generate [PART...]
       npm run generate version VERSION    sets the version of a release

Rewrites these parts, by default all:

${GENERATORS.map(({ name, summary }) => `  ${name.padEnd(12)}${summary}\n`).join("")}`;

const given = process.argv.slice(2);
if (given[0] === "version") {
  process.argv.splice(2, 1);
  await import("./set-version.ts");
} else if (given.every((part) => GENERATORS.some(({ name }) => name === part))) {
  for (const { command } of GENERATORS.filter(({ name }) => given.length === 0 || given.includes(name))) {
    if (spawnSync(command, { shell: true, stdio: "inherit" }).status !== 0) process.exitCode = 1;
  }
} else {
  process.stdout.write(USAGE);
  process.exitCode = given[0] === "--help" ? 0 : 1;
}
