/** An offboarding disables a person's entity and leaves their logins, so only the entity and its aliases keep them out. */
import type { Entity } from "@strongroom/core/identity";
import { OFFBOARDED } from "@strongroom/logical/bridge";

/** Returns the warnings for the deletion of these aliases of an entity. */
export function reopenedLogins(
  { disabled, metadata, aliases }: Entity,
  deleted: Entity["aliases"] = aliases,
): string[] {
  if (!disabled || !(OFFBOARDED in metadata)) return [];
  return deleted.map(
    ({ name }) => `${name} was offboarded, and can now log in again: delete that user at its auth method`,
  );
}
