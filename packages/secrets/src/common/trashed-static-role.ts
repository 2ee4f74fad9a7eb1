/** Returns a static role of any engine from the trash. */
import type { DeletedRows, RestoreContext } from "@strongroom/logical";
import { restoreExposure } from "./exposures.ts";

/** Puts back the role's rows and its mark, and notifies watchers. Throws `LogicalError` if a row exists. */
export function restoreStaticRole(
  { storage, nowMs }: RestoreContext,
  deleted: DeletedRows,
  name: string,
): readonly string[] {
  deleted.putBack();
  restoreExposure(storage, deleted, name);
  storage.announce?.([{ name, kind: "put", operation: "static-role-create" }], nowMs);
  return [];
}
