/** Notes the administrator's deletions, so that later steps can restore them. */

import type { Deleted } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";

/** Call it after the deletion of `path`, which is in the users' namespace. */
export async function noteDeleted(world: World, path: string, deleted: Deleted): Promise<void> {
  const { entries } = await world.operate("read", `${world.home}sys/trash/entries/${path}`);
  const [{ id } = {}] = entries as readonly { readonly id?: string }[];
  if (id === undefined || world.state.trash.some((each) => each.id === id))
    throw new Violation(`${path} was deleted, and is not in the trash`);
  world.state.trash = [...world.state.trash, { ...deleted, path, id }];
}
