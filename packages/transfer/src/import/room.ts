/** What an import changes in the destination's own administrators and in the mount of `setup`, before its first copy. */
import type { Inventory } from "./inventory.ts";
import type { Body, Item } from "./kind.ts";
import { command } from "./settings.ts";

export interface Room {
  /** Sentences that tell the operator what changes. */
  readonly notices: string[];
  /** A write without a body is a deletion. */
  readonly writes: { readonly path: string; readonly body?: Body }[];
  /** Why the import must end after these writes. */
  refusal?: string;
  /** Why the source's policies may be able to change the administrators' logins. */
  unguarded?: string;
}

/** Plans a write, and changes the destination's inventory as if it were made. */
export function change(
  { to, room }: { to: Inventory; room: Room },
  item: Item,
  body: Body,
  path: string = item.path,
): void {
  room.writes.push({ path, body });
  to.items.set(item.path, { ...item, body: { ...item.body, ...body } });
}

export function loginCommand(mount: Item, user: string): string {
  return command("login", "-method=userpass", `-path=${mount.name}`, `username=${user}`);
}
