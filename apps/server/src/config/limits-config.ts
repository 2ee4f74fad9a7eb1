/** The block `limits`: how much of each resource the clients of one worker share. */
import { type BudgetLimits, RESOURCES } from "@strongroom/core/budget-limits";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { MIB } from "@strongroom/runtime";

/** With less, a lone client could not read a whole batch, or follow the audit records. */
const LEAST: BudgetLimits = {
  responses: 16 * MIB,
  streams: 200,
  jobs: 16 * MIB,
  audit: MIB,
  passwords: 4,
  searches: 4,
};

/** Returns only the limits that the configuration sets. */
export function readLimits(reader: ObjectReader, warnings: string[]): Partial<BudgetLimits> {
  const [section, second] = reader.sections("limits");
  if (second !== undefined) throw new ConfigError("there can be only one block limits", second.at);
  if (section === undefined) return {};
  const block = new ObjectReader(section, "limits", warnings);
  const given = (Object.keys(LEAST) as (keyof BudgetLimits)[]).flatMap((resource) => {
    const value = block.integer(RESOURCES[resource].key, LEAST[resource], Number.MAX_SAFE_INTEGER);
    return value === undefined ? [] : [[resource, value] as const];
  });
  block.finish();
  return Object.fromEntries(given);
}
