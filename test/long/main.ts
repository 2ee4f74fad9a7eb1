/** `npm run long [-- NAME [ARGUMENT...]]`: lists the long runs, or starts one. */
import { RUNS } from "./runs.ts";

const rows = Object.entries({ NAME: { takes: "TAKES", needs: "NEEDS", summary: "" }, ...RUNS }).map(
  ([name, { takes, needs, summary }]) => `${name.padEnd(18)}${takes.padEnd(13)}${needs.padEnd(23)}${summary}`.trimEnd(),
);

const USAGE = `Usage: npm run long -- NAME [ARGUMENT...]

${rows.join("\n")}

The times are estimates for two cores. "services" are programs that the run installs as root, and otherwise names.
See also npm run chaos, npm run simulate and npm run bench.
`;

const [name = "--help", ...args] = process.argv.slice(2);
const command = RUNS[name]?.command;
if (command !== undefined) {
  // The run replaces this process, so that it gets the signals itself.
  process.execve?.("/bin/sh", ["sh", "-c", `${command} "$@"`, name, ...args], process.env);
} else if (name === "--help") {
  process.stdout.write(USAGE);
} else {
  process.stderr.write(`There is no run "${name}".\n\n${USAGE}`);
  process.exitCode = 1;
}
