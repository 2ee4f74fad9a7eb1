/** Ends the logins of a user or role that a request deletes, for every auth method. */
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

/** Call it before the handler, and its result after it. Undefined unless the request deletes an existing user or role. */
export function watchRoleDeletion(
  { services, tx, nowMs }: Attempt,
  { target, context }: Admitted,
): (() => void) | undefined {
  if (target.kind !== "engine" || target.match?.route.object?.grantsLogins !== true) return undefined;
  const find = () => target.backend.loginRole?.(context.storage, target.below);
  const role = find();
  if (role === undefined || role.isMapping) return undefined;
  return () => {
    if (find() === undefined) services.tokens.loginEnds.end(tx, target.engine, { role: role.path, nowMs });
  };
}
