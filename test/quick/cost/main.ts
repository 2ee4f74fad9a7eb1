/** `npm run long -- cost`: prints the counted cost of each operation beside its limits. `--write` makes it the new limits. */
import { parseArgs } from "node:util";
import { OPERATIONS, readLimits, writeLimits } from "./counts.ts";
import { measure } from "./measure.ts";
import { excesses, grownFunctions, table } from "./report.ts";

const { values } = parseArgs({
  options: { write: { type: "boolean" }, functions: { type: "boolean" }, shares: { type: "boolean" } },
});
const print = (lines: readonly string[]): void => void process.stdout.write(`${lines.join("\n")}\n\n`);

const limits = readLimits();
const counts = await measure(values.shares);
print(table(counts, limits));
if (values.functions) for (const one of OPERATIONS) print([`${one}:`, ...grownFunctions(counts, limits, one)]);
const found = excesses(counts, limits);
if (values.write) writeLimits(counts);
else if (found.length > 0) {
  print(found);
  process.exitCode = 1;
}
