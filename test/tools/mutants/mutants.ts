/** All mutants, by name. */

import { ACCESS_MUTANTS } from "./access-mutants.ts";
import { APPROVAL_MUTANTS } from "./approval-mutants.ts";
import { BRIDGE_MUTANTS } from "./bridge-mutants.ts";
import { CLIENT_MUTANTS } from "./client-mutants.ts";
import { CONTROLLER_MUTANTS } from "./controller-mutants.ts";
import { CORE_MUTANTS } from "./core-mutants.ts";
import { DELIVERY_MUTANTS } from "./delivery-mutants.ts";
import { DRIVER_MUTANTS } from "./driver-mutants.ts";
import { HISTORY_MUTANTS } from "./history-mutants.ts";
import { MOVED_MUTANTS } from "./imported-mutants.ts";
import { INVITATION_MUTANTS } from "./invitation-mutants.ts";
import { KEY_FILTER_MUTANTS } from "./key-filter-mutants.ts";
import { LOGIN_MUTANTS } from "./login-mutants.ts";
import { MUTANT_VARIABLE, type Mutant } from "./mutant.ts";
import { ORIGIN_MUTANTS } from "./origin-mutants.ts";
import { PLUGIN_MOUNT_MUTANTS } from "./plugin-mutants.ts";
import { PROMISE_MUTANTS } from "./promise-mutants.ts";
import { READ_LEASE_MUTANTS } from "./read-lease-mutants.ts";
import { READ_MUTANTS } from "./read-mutants.ts";
import { READ_SET_MUTANTS } from "./read-set-mutants.ts";
import { REFERENCE_MUTANTS } from "./reference-mutants.ts";
import { REPLAY_MUTANTS } from "./replay-mutants.ts";
import { ROLLOUT_MUTANTS } from "./rollout-mutants.ts";
import { SETTINGS_MUTANTS } from "./settings-mutants.ts";
import { SHARED_COMMIT_MUTANTS } from "./shared-commit-mutants.ts";
import { STANDING_MUTANTS } from "./standing-mutants.ts";
import { TRASH_MUTANTS } from "./trash-mutants.ts";

export const MUTANTS: readonly Mutant[] = [
  ...CORE_MUTANTS,
  ...READ_MUTANTS,
  ...READ_LEASE_MUTANTS,
  ...READ_SET_MUTANTS,
  ...SHARED_COMMIT_MUTANTS,
  ...DRIVER_MUTANTS,
  ...KEY_FILTER_MUTANTS,
  ...REPLAY_MUTANTS,
  ...SETTINGS_MUTANTS,
  ...ACCESS_MUTANTS,
  ...REFERENCE_MUTANTS,
  ...HISTORY_MUTANTS,
  ...STANDING_MUTANTS,
  ...APPROVAL_MUTANTS,
  ...ORIGIN_MUTANTS,
  ...TRASH_MUTANTS,
  ...PLUGIN_MOUNT_MUTANTS,
  ...BRIDGE_MUTANTS,
  ...MOVED_MUTANTS,
  ...LOGIN_MUTANTS,
  ...INVITATION_MUTANTS,
  ...CONTROLLER_MUTANTS,
  ...DELIVERY_MUTANTS,
  ...CLIENT_MUTANTS,
  ...ROLLOUT_MUTANTS,
  ...PROMISE_MUTANTS,
];

/** The mutant that this process must load, from `MUTANT_VARIABLE`; undefined if the variable is not set. */
export function chosenMutant(): Mutant | undefined {
  const name = process.env[MUTANT_VARIABLE];
  if (name === undefined) return undefined;
  const mutant = MUTANTS.find((one) => one.name === name);
  if (mutant === undefined) throw new Error(`there is no mutant ${name}`);
  return mutant;
}
