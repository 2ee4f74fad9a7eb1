/**
 * Names of entities, groups and aliases as segments of storage paths, and an index of names that are unique whatever
 * their case.
 */
import type { BarrierView } from "@strongroom/barrier";
import { invalidField, refused } from "@strongroom/logical";
import { readText, writeText } from "./identity-rows.ts";

const MAX_BYTES = 1024;

/** True if a row can have this name. */
export function isName(name: string): boolean {
  return name !== "" && name.isWellFormed() && Buffer.byteLength(name) <= MAX_BYTES;
}

/** Throws `LogicalError` for a name that no row can have. */
export function checkName(name: string, what: string): void {
  if (!isName(name)) throw invalidField(`the name of ${what} has 1 to ${MAX_BYTES} bytes of valid Unicode`);
}

export function segmentOf(name: string): string {
  return encodeURIComponent(name);
}

/**
 * Finds ids by name. A name is stored as it is written, so that a listing shows it. If it has capital letters, a second
 * row has its lower-case form.
 */
export class NameIndex {
  readonly #kind: "entity" | "group";

  constructor(kind: "entity" | "group") {
    this.#kind = kind;
  }

  /** The id with the name in any case. Guards that there is none. */
  find(view: BarrierView, name: string): string | undefined {
    if (!isName(name)) return undefined;
    const lower = name.toLowerCase();
    return readText(view, this.#shown(lower)) ?? readText(view, this.#lower(lower));
  }

  /** Adds, replaces or removes the name of `id`. Throws `LogicalError` if the new one is invalid or taken. */
  change(view: BarrierView, id: string, { before, after }: Record<"before" | "after", string | undefined>): void {
    if (before === after) return;
    if (before !== undefined) for (const path of this.#pathsOf(before)) view.delete(path);
    if (after === undefined) return;
    checkName(after, this.#kind === "entity" ? "an entity" : "a group");
    if (this.find(view, after) !== undefined) throw refused(`${this.#kind} name is already in use`);
    for (const path of this.#pathsOf(after)) writeText(view, path, id);
  }

  async list(view: BarrierView): Promise<readonly string[]> {
    return (await view.list(`${this.#kind}-name/`)).map(decodeURIComponent).sort();
  }

  #pathsOf(name: string): readonly string[] {
    const lower = name.toLowerCase();
    return lower === name ? [this.#shown(name)] : [this.#shown(name), this.#lower(lower)];
  }

  #shown(name: string): string {
    return `${this.#kind}-name/${segmentOf(name)}`;
  }

  #lower(name: string): string {
    return `${this.#kind}-name-lower/${segmentOf(name)}`;
  }
}
