/**
 * Notices what a client ends or changes in the rehearsal of a move. Only an import can undo that, so the write opens a gap,
 * which the next import withdraws.
 */
import { type EffectClass, effectOf, LogicalError } from "@strongroom/logical";
import { GapRows } from "../common/gap-rows.ts";
import { inNamespace, namespaceOf } from "../common/namespace.ts";
import { findRehearsal, isRehearsed, REHEARSAL_GAP } from "../common/rehearsal-row.ts";
import { isAdministrator } from "../import/rehearsal-tokens.ts";
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

/** These change nothing, or only issue what the cut-over discards by itself. */
const WITHOUT_GAP: readonly (EffectClass | undefined)[] = ["none", "session", "credential", "certificate"];
const ENDS_OWN_TOKEN = /^auth\/token\/(?:revoke-self|logout)/;

/** Returns `must-write` if the transaction cannot store the gap. Throws `LogicalError` while the cut-over runs. */
export function watchRehearsal(
  { services, tx, bearer, nowMs, mode }: Attempt,
  { target, asked }: Admitted,
): "done" | "must-write" {
  const rehearsal = findRehearsal(services.identities.rows, tx);
  const route = target.match?.route;
  if (rehearsal === undefined || route === undefined || target.path.startsWith("sys/move")) return "done";
  const [scope, namespace, token] = [{ services, tx, rehearsal }, namespaceOf(tx), bearer?.entry];
  if (token !== undefined && isAdministrator(scope, token)) return "done";
  if (!isRehearsed(rehearsal, namespace)) return "done";
  if (nowMs < rehearsal.closingUntilMs)
    throw new LogicalError("overloaded", "the cut-over runs: try again in a moment", { fromState: true });
  const changes = ENDS_OWN_TOKEN.test(target.path)
    ? token?.move !== undefined
    : !WITHOUT_GAP.includes(effectOf(route, asked.operation).class);
  const home = services.namespaces.tree(tx, "read").at(rehearsal.namespace);
  if (!changes || home === undefined) return "done";
  const gaps = inNamespace(tx, home, () => new GapRows(services.namespaceKeys, tx));
  if (gaps.find("open", REHEARSAL_GAP) !== undefined) return "done";
  if (mode === "read") return "must-write";
  // The path itself may contain a token.
  const place = namespace.path + target.mount.path + route.pattern;
  const reason = `A client has changed this cluster since the last import began, first at ${place}. Stop the rehearsal, and import again`;
  gaps.write({ path: REHEARSAL_GAP, state: "open", reason, source: "", sinceMs: Math.floor(nowMs) });
  return "done";
}
