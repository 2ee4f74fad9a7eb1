/** The requests that write an object, for a plan. */
import type { Need } from "../rights.ts";
import type { Item } from "./kind.ts";
import { isSet } from "./settings.ts";
import { creationPath } from "./write-item.ts";

/** `found` is the object at the destination. */
export function needsOfWrite(item: Item, found: Item | undefined): readonly Need[] {
  const { kind, path, body } = item;
  if (kind.needs !== undefined) return kind.needs(item, found);
  if (kind.isOff?.(body)) return [{ operation: "delete", path }];
  const further = kind.hasRoleIdPath && isSet(body["role_id"]) ? [`${path}/role-id`] : [];
  return [found?.path ?? creationPath(item), ...further].map((each) => ({ operation: "update", path: each }));
}
