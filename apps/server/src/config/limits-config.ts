/** The block `limits`: how much of each resource the clients of one worker share. */
import { type BudgetLimits, DEFAULT_BUDGET_LIMITS, RESOURCES } from "@strongroom/core";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";

const MIB = 1024 * 1024;

export function readLimits(reader: ObjectReader, warnings: string[]): BudgetLimits {
  const [section, second] = reader.sections("limits");
  if (second !== undefined) throw new ConfigError("there can be only one block limits", second.at);
  if (section === undefined) return DEFAULT_BUDGET_LIMITS;
  const block = new ObjectReader(section, "limits", warnings);
  const read = (resource: keyof BudgetLimits, least: number): number =>
    block.integer(RESOURCES[resource].key, least, Number.MAX_SAFE_INTEGER) ?? DEFAULT_BUDGET_LIMITS[resource];
  // With less, a lone client could not read a whole batch, or follow the audit records.
  const limits = {
    responses: read("responses", 16 * MIB),
    streams: read("streams", 200),
    jobs: read("jobs", 16 * MIB),
    audit: read("audit", MIB),
    passwords: read("passwords", 4),
    searches: read("searches", 4),
  };
  block.finish();
  return limits;
}
