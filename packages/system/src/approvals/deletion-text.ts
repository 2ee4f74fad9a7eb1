/** Tells approvers what a held deletion deletes, what goes with it, and whether it can be undone. */
import type { CoreServices } from "@strongroom/core/endpoint";
import { formatDuration } from "@strongroom/runtime";
import { trashTerms } from "../common/trash-terms.ts";
import type { HeldWrite } from "./held-write.ts";

const DAY_SECONDS = 86_400;

/** Returns undefined for a route that names no object. */
export function deletionText(
  services: Pick<CoreServices, "trash">,
  { tx, target, route }: HeldWrite,
): string | undefined {
  const kind = target.kind === "system" ? target.declared?.trash : undefined;
  const noun = kind?.noun ?? route.trash?.noun ?? route.object?.noun;
  if (noun === undefined) return undefined;
  const name = [...(target.match?.captures.values() ?? [])].join("/");
  const place = target.kind === "engine" ? ` in ${target.mount.path}` : "";
  const object = `the ${noun}${name && ` ${JSON.stringify(name)}`}${place}`;
  const { retention, except } = trashTerms(services, tx, target);
  const undoing =
    retention === 0 ? "The trash does not keep it." : `It can be restored from the trash for ${spanOf(retention)}.`;
  return [`It deletes ${object}.`, kind?.along, undoing, except].filter(Boolean).join(" ");
}

function spanOf(seconds: number): string {
  return seconds > DAY_SECONDS && seconds % DAY_SECONDS === 0
    ? `${seconds / DAY_SECONDS} days`
    : formatDuration(seconds);
}
