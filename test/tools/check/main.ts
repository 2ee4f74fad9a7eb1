/** `npm run check [NAME...]`: the static checks of all files. */
import { CHECKS, runChecks } from "./checks.ts";

const USAGE = `Usage: npm run check [NAME...]

Runs these checks on all files, by default all of them:

${CHECKS.map(({ name, summary }) => `  ${name.padEnd(12)}${summary}\n`).join("")}`;

const given = process.argv.slice(2);
if (given.every((one) => CHECKS.some(({ name }) => name === one))) {
  const failed = runChecks(CHECKS.filter(({ name }) => given.length === 0 || given.includes(name)));
  for (const command of failed) process.stdout.write(`repeat: ${command}\n`);
  process.exitCode = failed.length === 0 ? 0 : 1;
} else {
  process.stdout.write(USAGE);
  process.exitCode = given[0] === "--help" ? 0 : 1;
}
