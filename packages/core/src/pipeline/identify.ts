/** The stage that finds the mount and the token of a request. */
import type { Transaction } from "@strongroom/storage";
import type { CoreServices } from "../endpoint/services.ts";
import { isLogin, resolveTarget, type Target } from "../endpoint/target.ts";
import { IDENTITY_MOUNT, type MountEntry } from "../mounts/mount-entry.ts";
import type { Mode } from "../token/token-store.ts";
import { loginMethodOf } from "./login-metrics.ts";
import type { Attempt } from "./request-state.ts";
import type { RoutedRequest } from "./route.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "tokens">;

/** Call it after `enterRoute`. Throws `PermissionDeniedError`. */
export function identify(
  { dependencies, mounts, tokens }: Services,
  tx: Transaction,
  routed: RoutedRequest,
  mode: Mode,
  known?: Attempt["bearer"],
): Pick<Attempt, "target" | "bearer" | "nowMs"> {
  const nowMs = dependencies.store.logTimeMs();
  const { request, system, presented, trail } = routed;
  const target = resolveTarget(system, request.path, () => mounts.table(tx, "read"));
  if (target?.match?.route.operations.read?.waitsOnlyForItsRows !== true) tx.readSet?.all();
  trail.mount = target && mountEntry(mounts, tx, target);
  // Without a target, any new mount could have served the path.
  if (trail.mount === undefined) mounts.table(tx, mode);
  else mounts.guard(tx, trail.mount.uuid);
  if (isLogin(target) && request.operation !== "help") {
    routed.loginMethod = loginMethodOf(target);
    return { target, bearer: undefined, nowMs };
  }
  const { remoteAddress } = request;
  const bearer = known ?? tokens.authenticator.authenticate(tx, presented, mode, { remoteAddress, nowMs });
  trail.entry = bearer.entry;
  trail.identity = bearer.identity;
  return { target, bearer, nowMs };
}

/** Returns the entry with the mount's current settings, such as the values that are audited in clear text. */
function mountEntry(mounts: Services["mounts"], tx: Transaction, target: Target): MountEntry {
  if (target.kind === "engine") return target.engine.entry;
  if (target.mount.path === IDENTITY_MOUNT.path) return IDENTITY_MOUNT;
  const { system, token } = mounts.table(tx, "read");
  return target.mount.path === token.entry.path ? token.entry : system.entry;
}
