/** The sets of names in folders with which the instances of a group were last healthy. */
import { isDeepStrictEqual } from "node:util";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { invalidField, type JsonNode, objectFields } from "@strongroom/logical";
import type { HealthyFolder } from "./groups.ts";
import { LISTED_MAX, recordable } from "./healthy-versions.ts";
import { type Consumed, currentVersionOf } from "./reports.ts";
import type { TokenSecrets } from "./token-secrets.ts";

type Services = Pick<CoreServices, "mounts">;

/** A folder that an instance has named, with secrets that it may read. */
interface NamedFolder extends Pick<HealthyFolder, "path" | "names"> {
  readonly secrets: readonly Consumed[];
}

export const FOLDER_FIELDS = {
  path: { type: "string", description: "The start of the secrets' paths, such as secret/data/shop/.", default: "" },
  names: { type: "string-slice", description: "The names of the folder's secrets that are not deleted." },
} as const;

const MALFORMED = `folders and held_folders must be lists of at most ${LISTED_MAX} objects`;
/** Each name costs a check of the token's policies, so one list has no more in all its folders. */
const NAMES_MAX = 1024;

export class HealthyFolders {
  readonly #services: Services;
  readonly #context: SystemContext;
  readonly #secrets: TokenSecrets;
  /** The entries are in the order of their last change. */
  readonly #byPath: Map<string, HealthyFolder>;

  constructor(services: Services, context: SystemContext, secrets: TokenSecrets, stored: readonly HealthyFolder[]) {
    this.#services = services;
    this.#context = context;
    this.#secrets = secrets;
    this.#byPath = new Map(stored.map((entry) => [entry.path, entry]));
  }

  get all(): readonly HealthyFolder[] {
    return [...this.#byPath.values()];
  }

  of({ path }: NamedFolder): HealthyFolder | undefined {
    return this.#byPath.get(path);
  }

  /** Parses a list of a request. It leaves out the folders that a group does not record. Throws `LogicalError`. */
  async parse(list: JsonNode | undefined): Promise<readonly NamedFolder[]> {
    if (list === undefined) return [];
    if (list.kind !== "array" || list.elements().length > LISTED_MAX) throw invalidField(MALFORMED);
    const named: NamedFolder[] = [];
    let count = 0;
    for (const element of list.elements()) {
      if (element.kind !== "object") throw invalidField(MALFORMED);
      const { fields } = objectFields(FOLDER_FIELDS, element);
      const names = fields.get("names") ?? [];
      count += names.length;
      const one = count > NAMES_MAX ? undefined : await this.named(fields.get("path"), names);
      if (one !== undefined) named.push(one);
    }
    return named;
  }

  /**
   * Returns undefined unless the token may read each of the secrets: an operator's `rollout undo` deletes those that a group
   * has recorded as added. Throws `LogicalError`.
   */
  async named(folder: string, given: readonly string[]): Promise<NamedFolder | undefined> {
    if (!folder.endsWith("/") || given.length > LISTED_MAX || given.some((name) => name === "" || name.includes("/")))
      throw invalidField(`a folder needs a path that ends in a slash, and at most ${LISTED_MAX} names without one`);
    const names = [...new Set(given)].sort();
    const secrets: Consumed[] = [];
    let path: string | undefined;
    for (const name of names) {
      await this.#context.pacer.step();
      const found = recordable(this.#context, this.#secrets, folder + name);
      if (found === undefined || !found.path.endsWith(`/${name}`)) return undefined;
      path = found.path.slice(0, -name.length);
      secrets.push(found.secret);
    }
    return path === undefined ? undefined : { path, names, secrets };
  }

  /** True if one of the secrets has been deleted. */
  async hasLost(wanted: readonly NamedFolder[]): Promise<boolean> {
    const { transaction: tx, nowMs, pacer } = this.#context;
    for (const secret of wanted.flatMap(({ secrets }) => secrets)) {
      await pacer.step();
      if (currentVersionOf(this.#services, tx, secret, nowMs) === undefined) return true;
    }
    return false;
  }

  /** Takes the sets that an instance has for healthy, where the group knows none. */
  assume(held: readonly NamedFolder[]): void {
    for (const { path, names } of held) if (!this.#byPath.has(path)) this.#byPath.set(path, { path, names });
  }

  /** Records the sets to which an instance changes in its turn. */
  try(wanted: readonly NamedFolder[], held: readonly NamedFolder[]): void {
    for (const { path, names } of wanted) {
      const known = this.#byPath.get(path);
      const isUnchanged = held.some((each) => each.path === path && isDeepStrictEqual(each.names, names));
      if (known === undefined || isUnchanged) continue;
      this.#put({ path, names: known.names, ...(!isDeepStrictEqual(known.names, names) && { tried: names }) });
    }
  }

  /** Records the sets with which an instance is healthy. Sets have no order, so only the one that was last tried can follow. */
  prove(held: readonly NamedFolder[]): void {
    this.assume(held);
    for (const { path, names } of held) {
      if (isDeepStrictEqual(this.#byPath.get(path)?.tried, names)) this.#put({ path, names });
    }
  }

  #put(entry: HealthyFolder): void {
    this.#byPath.delete(entry.path);
    this.#byPath.set(entry.path, entry);
  }
}
