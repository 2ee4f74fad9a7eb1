/**
 * Names of entities, groups and aliases as segments of storage paths, and an index of names that are unique whatever
 * their case.
 */
import type { BarrierView } from "@strongroom/barrier";
import { invalidField } from "@strongroom/logical";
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
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** The id with the name in any case. Guards that there is none. */
  find(view: BarrierView, name: string): string | undefined {
    if (!isName(name)) return undefined;
    const lower = name.toLowerCase();
    return readText(view, this.#shown(lower)) ?? readText(view, this.#lower(lower));
  }

  /** The caller has made sure with `find` that the name is free. */
  add(view: BarrierView, name: string, id: string): void {
    const lower = name.toLowerCase();
    writeText(view, this.#shown(name), id);
    if (lower !== name) writeText(view, this.#lower(lower), id);
  }

  remove(view: BarrierView, name: string): void {
    const lower = name.toLowerCase();
    view.delete(this.#shown(name));
    if (lower !== name) view.delete(this.#lower(lower));
  }

  async list(view: BarrierView): Promise<readonly string[]> {
    return (await view.list(`${this.#directory}/`)).map(decodeURIComponent).sort();
  }

  #shown(name: string): string {
    return `${this.#directory}/${segmentOf(name)}`;
  }

  #lower(name: string): string {
    return `${this.#directory}-lower/${segmentOf(name)}`;
  }
}
