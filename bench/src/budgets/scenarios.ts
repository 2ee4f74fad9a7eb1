/** The loads of the greedy tenant by their names, and the groups that `--scenario` can name. */
import { FLOODS, type Load } from "./loads.ts";
import { STORED_LOADS, type TenantCall } from "./stored-loads.ts";

export const SCENARIOS: Readonly<Record<string, { fill?(call: TenantCall): Promise<void>; readonly run: Load }>> = {
  ...Object.fromEntries(Object.entries(FLOODS).map(([name, run]) => [name, { run }])),
  ...STORED_LOADS,
};

export const GROUPS: Readonly<Record<string, readonly string[]>> = {
  all: Object.keys(SCENARIOS),
  floods: Object.keys(FLOODS),
  stored: Object.keys(STORED_LOADS),
};
