/** The versions of KV secrets with which the instances of a group were last healthy. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { invalidField, type JsonNode, objectFields } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { checkedPath } from "./consumer-name.ts";
import type { HealthyVersion } from "./groups.ts";
import { type Consumed, currentVersionOf } from "./reports.ts";
import type { TokenSecrets } from "./token-secrets.ts";

type Services = Pick<CoreServices, "mounts">;
type Version = Pick<HealthyVersion, "version" | "timeMs">;

/** A version that an instance has named, of a secret that it may read. `path` begins at the group's namespace. */
export interface NamedVersion extends Version {
  readonly path: string;
  readonly secret: Consumed;
}

export const VERSION_FIELDS = {
  path: { type: "string", description: "The path that was read, such as secret/data/app.", default: "" },
  version: { type: "int", description: "The version of the secret.", default: 0 },
  time: { type: "string", description: "The created_time of that version.", default: "" },
} as const;

export const LISTED_MAX = 256;
const MALFORMED = `secrets, held and kept must be lists of at most ${LISTED_MAX} objects`;
/** All versions of an identity share a row. */
const PATH_BYTES_MAX = 512;

/** Returns the reason why no instance may go back to a version, if there is one. */
export async function obstacleTo(
  { mounts }: Services,
  { tx, nowMs }: { readonly tx: Transaction; readonly nowMs: number },
  { namespace, mount, name }: Consumed,
  version: Version,
): Promise<string | undefined> {
  if (mount.backend.whyRetired === undefined) return "is not in a mount with versions";
  const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
  const scope = { storage, mount: mount.info, nowMs, mountWith: mounts.finder(tx, namespace) };
  return mount.backend.whyRetired(scope, name, version);
}

/** Returns a secret with its path from the group's namespace, if it has versions and the token may read it. Throws `LogicalError`. */
export function recordable(
  context: SystemContext,
  secrets: TokenSecrets,
  given: string,
): Pick<NamedVersion, "path" | "secret"> | undefined {
  const secret = secrets.readable(checkedPath(given));
  if (secret?.mount.backend.whyRetired === undefined) return undefined;
  const { namespace, mount, dataPrefix, name } = secret;
  const path = namespace.path.slice(context.namespace.path.length) + mount.info.path + dataPrefix + name;
  return Buffer.byteLength(path) > PATH_BYTES_MAX ? undefined : { path, secret };
}

export class HealthyVersions {
  readonly #services: Services;
  readonly #context: SystemContext;
  readonly #secrets: TokenSecrets;
  /** The entries are in the order of their last change. */
  readonly #byPath: Map<string, HealthyVersion>;

  constructor(services: Services, context: SystemContext, secrets: TokenSecrets, stored: readonly HealthyVersion[]) {
    this.#services = services;
    this.#context = context;
    this.#secrets = secrets;
    this.#byPath = new Map(stored.map((entry) => [entry.path, entry]));
  }

  get all(): readonly HealthyVersion[] {
    return [...this.#byPath.values()];
  }

  of({ path }: NamedVersion): HealthyVersion | undefined {
    return this.#byPath.get(path);
  }

  /**
   * Parses a list of a request. It leaves out the secrets that the token may not read: an operator's `rollout undo` writes
   * to the paths that a group has recorded. Throws `LogicalError`.
   */
  async parse(list: JsonNode | undefined): Promise<readonly NamedVersion[]> {
    if (list === undefined) return [];
    if (list.kind !== "array" || list.elements().length > LISTED_MAX) throw invalidField(MALFORMED);
    const named: NamedVersion[] = [];
    for (const element of list.elements()) {
      await this.#context.pacer.step();
      if (element.kind !== "object") throw invalidField(MALFORMED);
      const { fields } = objectFields(VERSION_FIELDS, element);
      const one = this.named(fields.get("path"), fields.get("version"), fields.get("time"));
      if (one !== undefined) named.push(one);
    }
    return named;
  }

  /** Returns undefined for a secret that a group does not record. Throws `LogicalError`. */
  named(given: string, version: number, time: string): NamedVersion | undefined {
    const timeMs = Date.parse(time);
    if (version < 1 || Number.isNaN(timeMs))
      throw invalidField("a version needs a number from 1 on and a time in RFC 3339");
    const found = recordable(this.#context, this.#secrets, given);
    return found && { ...found, version, timeMs };
  }

  obstacleTo({ secret }: NamedVersion, version: Version): Promise<string | undefined> {
    const { transaction: tx, nowMs } = this.#context;
    return obstacleTo(this.#services, { tx, nowMs }, secret, version);
  }

  /** True if a later version has been written. */
  isSuperseded(named: NamedVersion): boolean {
    const { transaction: tx, nowMs } = this.#context;
    const { version = 0, timeMs = 0 } = currentVersionOf(this.#services, tx, named.secret, nowMs) ?? {};
    return isNewer({ version, timeMs }, named);
  }

  /** Takes the versions that an instance has for healthy, where the group knows none. */
  async assume(held: readonly NamedVersion[]): Promise<void> {
    await this.prove(held.filter((named) => this.of(named) === undefined));
  }

  /** Records the versions with which an instance is healthy. One that is behind the others does not set the group back. */
  async prove(held: readonly NamedVersion[]): Promise<void> {
    for (const named of held) {
      await this.#context.pacer.step();
      const { path, version, timeMs } = named;
      const known = this.of(named);
      if (known && !isNewer(named, known) && (await this.obstacleTo(named, known)) === undefined) continue;
      if ((await this.obstacleTo(named, named)) !== undefined) continue;
      const tried = known?.tried !== undefined && known.tried > version ? { tried: known.tried } : undefined;
      this.#byPath.delete(path);
      this.#byPath.set(path, { path, version, timeMs, ...tried });
    }
  }

  /** Records the versions that an instance takes in its turn. */
  try(wanted: readonly NamedVersion[]): void {
    for (const named of wanted) {
      const known = this.of(named);
      if (known !== undefined && isNewer(named, known))
        this.#byPath.set(named.path, { ...known, tried: named.version });
    }
  }

  /** Forgets the trial of versions that have done no harm and are not proved either, so that no later undo goes back on them. */
  endTrial(taken: readonly NamedVersion[]): void {
    for (const named of taken) {
      const known = this.of(named);
      if (known?.tried !== named.version) continue;
      this.#byPath.set(named.path, { path: known.path, version: known.version, timeMs: known.timeMs });
    }
  }
}

function isNewer(one: Version, other: Version): boolean {
  return one.timeMs === other.timeMs ? one.version > other.version : one.timeMs > other.timeMs;
}
