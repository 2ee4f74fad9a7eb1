/** The `user_lockout` blocks of a configuration. */

import { LOCKOUT_TYPES } from "@strongroom/catalogue";
import type { LockoutDefaults } from "@strongroom/core";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import type { UserLockout } from "@strongroom/logical";

/** `user_lockout "all"` applies to each type without a block of its own. Throws `ConfigError`. */
export function readUserLockout(reader: ObjectReader, warnings: string[]): LockoutDefaults {
  const byLabel = new Map<string, UserLockout>();
  for (const { label, body, at } of reader.blocks("user_lockout")) {
    const type = label.toLowerCase();
    if (!["all", ...LOCKOUT_TYPES].includes(type))
      throw new ConfigError(
        `user_lockout ${JSON.stringify(label)} is not known: it is all, ${LOCKOUT_TYPES.join(", ")}`,
        at,
      );
    if (byLabel.has(type)) throw new ConfigError(`user_lockout ${JSON.stringify(label)} is given twice`, at);
    byLabel.set(type, readLockout(new ObjectReader(body, `user_lockout ${JSON.stringify(label)}`, warnings)));
  }
  if (byLabel.size === 0) return {};
  return Object.fromEntries(LOCKOUT_TYPES.map((type) => [type, { ...byLabel.get("all"), ...byLabel.get(type) }]));
}

/** As in Vault, 0 is the default. */
function readLockout(reader: ObjectReader): UserLockout {
  const thresholdCount = reader.integer("lockout_threshold", 0, 1_000_000) || undefined;
  const durationMs = reader.durationMs("lockout_duration") || undefined;
  const counterResetMs = reader.durationMs("lockout_counter_reset") || undefined;
  const disabled = reader.boolean("disable_lockout");
  reader.finish();
  return {
    ...(thresholdCount === undefined ? undefined : { thresholdCount }),
    ...(durationMs === undefined ? undefined : { durationSeconds: Math.ceil(durationMs / 1000) }),
    ...(counterResetMs === undefined ? undefined : { counterResetSeconds: Math.ceil(counterResetMs / 1000) }),
    ...(disabled === undefined ? undefined : { disabled }),
  };
}
