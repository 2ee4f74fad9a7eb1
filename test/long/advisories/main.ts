/** `npm run long -- advisories`: reports known vulnerabilities in the dependencies for Node, Go and Python. */
import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";
import { scanDependencies } from "./scan.ts";

const USAGE = `usage: npm run long -- advisories [--database FOLDER]
  --database FOLDER  Uses a copy of the OSV database, with the files
                     FOLDER/osv-scanner/{npm,Go,PyPI}/all.zip, and no network.

The exit status is 0 if all is clean, 1 if a dependency is affected, and 2 if
something was not checked.`;

function main(args: string[]): number {
  const { values } = parseArgs({ args, options: { database: { type: "string" }, help: { type: "boolean" } } });
  if (values.help) return print(USAGE, 0);
  const outcomes = scanDependencies(values.database);
  const lines = outcomes.flatMap(({ ecosystem, state, details }) => [
    `${ecosystem}: ${state}`,
    ...details.map((detail) => `  ${detail}`),
  ]);
  const states = new Set(outcomes.map(({ state }) => state));
  if (states.has("affected")) return print(lines.join("\n"), 1);
  return print(lines.join("\n"), states.has("not checked") ? 2 : 0);
}

function print(text: string, status: number): number {
  process.stdout.write(`${text}\n`);
  return status;
}

try {
  process.exitCode = main(process.argv.slice(2));
} catch (error) {
  process.exitCode = print(`not checked: ${asError(error).message}\n\n${USAGE}`, 2);
}
