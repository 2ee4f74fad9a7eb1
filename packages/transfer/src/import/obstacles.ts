/** Finds what an object depends on and the destination lacks: its type, its mount, another object or a credential. */
import type { Result } from "./copy-result.ts";
import type { Counterparts } from "./counterparts.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { POLICY } from "./system-kinds.ts";

export class Obstacles {
  readonly #counterparts: Counterparts;
  readonly #results: ReadonlyMap<string, Result>;
  readonly #mounts = new Map<string, Item>();
  /** Why the static roles of a mount wait. Each attempt with a wrong password brings the account closer to a lockout. */
  readonly #waiting = new Map<string, string>();

  constructor(run: ImportRun, counterparts: Counterparts, results: ReadonlyMap<string, Result>) {
    this.#counterparts = counterparts;
    this.#results = results;
    for (const item of run.from.items.values()) {
      if (item.kind.stage === "mount") this.#mounts.set(mountPathOf(item), item);
    }
  }

  /** Returns the source's mount that contains the object. `sys/` and `identity/` have none. */
  mountOf(item: Item): Item | undefined {
    return this.#mounts.get(item.mount);
  }

  /** Holds back the new objects of the item's mount whose write would call its provider. */
  holdMountOf(item: Item, reason: string): void {
    this.#waiting.set(item.mount, reason);
  }

  /** Returns the reason for which the object is left out. `isJoined`: the snapshot has its secrets. */
  of(item: Item, { lacksReference, isJoined }: Record<"isJoined" | "lacksReference", boolean>): string | undefined {
    const { kind, body } = item;
    if (item.plugin?.obstacle !== undefined) return item.plugin.obstacle;
    const mount = this.mountOf(item);
    if (mount !== undefined && !this.#hasArrived(mount)) return "Its mount did not arrive";
    if (kind !== POLICY && lacksReference) return "It refers to an object that did not arrive";
    const own = isJoined ? undefined : kind.obstacle?.(body, item);
    const callsProvider = kind.isLookedUp || (kind.pauses && own === undefined);
    const waits = callsProvider && this.#counterparts.of(item) === undefined;
    return (waits ? this.#waiting.get(item.mount) : undefined) ?? own;
  }

  #hasArrived(mount: Item): boolean {
    return this.#results.get(mount.path)?.state !== "failed" && this.#counterparts.of(mount) !== undefined;
  }
}
