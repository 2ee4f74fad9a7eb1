/** Notices the write that enters what an import could not copy, such as the password of a connection. */
import { type EffectClass, effectOf, type LogicalResponse } from "@strongroom/logical";
import { GapRows } from "../common/gap-rows.ts";
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

const CLASSES: readonly (EffectClass | undefined)[] = ["setting", "access", "key"];

/** Closes the gap at the request's path, in the transaction of the write. */
export function mendGap({ services, tx }: Attempt, { target, asked }: Admitted, { kind }: LogicalResponse): void {
  const { operation, body } = asked;
  const route = target.match?.route;
  if (route === undefined || body === undefined || (kind !== "data" && kind !== "empty")) return;
  if (operation === "delete" || !CLASSES.includes(effectOf(route, operation).class)) return;
  const rows = new GapRows(services.namespaceKeys, tx);
  const gap = rows.find("open", target.path);
  if (gap?.mendedBy === undefined) return;
  const isEntered = gap.mendedBy.length === 0 || gap.mendedBy.some((name) => Boolean(body.get(name)?.asString()));
  if (isEntered) rows.write({ ...gap, state: "mended" });
}
