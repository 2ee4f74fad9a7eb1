/** How a rendering differs from what its target holds. A rollout decides by that what may change without a turn. */
import type { JsonObject } from "@strongroom/client/http";
import { hasValues, namesIn } from "./folder.ts";
import type { Version } from "./issuer.ts";
import type { KeptNames } from "./kept-names.ts";
import type { Source } from "./source.ts";

/** The version of each source, or undefined for one that has failed. */
export type Versions = ReadonlyMap<Source, Version | undefined>;

/** A version of a KV secret, as the cluster's routes take it. */
export type KvVersion = { readonly path: string; readonly version: number; readonly time: string };

/** The secrets of a folder, as the cluster's routes take them. `path` is the start of their paths, and `names` are sorted. */
export type FolderNames = { readonly path: string; readonly names: readonly string[] };

interface DifferenceParts extends Pick<Difference, "rendered" | "isStart" | "isNarrowed" | "narrow"> {
  readonly held: Versions;
  /** The sources that keep their version because the new one cannot be used. They are no part of the change. */
  readonly fallbacks: Versions;
  /** The names that the target has before and after the change. */
  readonly names: { readonly held: KeptNames | undefined; readonly rendered: KeptNames };
}

/** Times are monotonic. */
export class Difference {
  /** True if no delivery has succeeded yet, and the start of a rollout has chosen the versions. */
  readonly isStart: boolean;
  /** True if the rendering follows a call of `narrow`. */
  readonly isNarrowed: boolean;
  /** Supersedes the rendering by one that replaces only the credentials that end by `endMs`. The others follow after that. */
  readonly narrow: (endMs: number) => void;
  readonly rendered: Versions;
  readonly #held: Versions;
  readonly #parts: DifferenceParts;

  constructor(parts: DifferenceParts) {
    const { held, rendered, fallbacks, isStart, isNarrowed, narrow } = parts;
    const changeable = (versions: Versions): Versions =>
      new Map([...versions].filter(([source]) => !fallbacks.has(source)));
    this.#parts = parts;
    this.isStart = isStart;
    this.isNarrowed = isNarrowed;
    this.narrow = narrow;
    this.#held = changeable(held);
    this.rendered = changeable(rendered);
  }

  /** True if a source has a newer version than the rendering. */
  get holdsBack(): boolean {
    return [...this.rendered].some(([source, version]) => source.version !== version);
  }

  get heldKvVersions(): readonly KvVersion[] {
    return kvVersionsIn(this.#held);
  }

  get renderedKvVersions(): readonly KvVersion[] {
    return kvVersionsIn(this.rendered);
  }

  /** The new versions that the target gets together with kept names. Its health does not show that a start with them works. */
  get keptKvVersions(): readonly KvVersion[] {
    const changed = new Map([...this.rendered].filter(([source, version]) => this.#held.get(source) !== version));
    return kvVersionsIn(changed).filter(({ path }) => this.keeps("rendered", path));
  }

  /** True if the target keeps a name that the secret at `path` has lost, before or after the change. */
  keeps(when: "held" | "rendered", path: string): boolean {
    return this.#parts.names[when]?.reports.some((report) => report.path === path) === true;
  }

  get heldFolders(): readonly FolderNames[] {
    return foldersIn(this.#held, this.#parts.held);
  }

  get renderedFolders(): readonly FolderNames[] {
    return foldersIn(this.rendered, this.#parts.rendered);
  }

  /** True if the target holds a credential that ends by `endMs`, and that has a successor. */
  canReplace(endMs: number): boolean {
    return [...this.#held].some(([source, held]) => endsBy(held, endMs) && (source.version ?? held) !== held);
  }

  /** True if the rendering also changes something that lasts beyond `endMs`. */
  changesMoreThan(endMs: number): boolean {
    const isChanged = ([source, held]: readonly [Source, Version | undefined]): boolean =>
      held !== undefined && !endsBy(held, endMs) && (this.rendered.get(source) ?? source.version) !== held;
    return !this.isNarrowed && [...this.#held].some(isChanged);
  }
}

export function endsBy(version: Version | undefined, endMs: number): boolean {
  return (version?.endMs?.() ?? Number.POSITIVE_INFINITY) <= endMs;
}

/** Undefined unless the source follows the newest version of a secret. */
export function kvVersionOf({ wanted }: Source, read: Version | undefined): KvVersion | undefined {
  const { request, kvVersion, watched } = wanted;
  if (kvVersion !== 2 || watched?.complete !== true || Number(request.query?.["version"] ?? 0) !== 0) return undefined;
  const { version, created_time: time } = (read?.secret?.data["metadata"] ?? {}) as JsonObject;
  return typeof version === "number" && typeof time === "string" ? { path: request.path, version, time } : undefined;
}

/** Returns the folders that are listed in `lists`, each with the names that have values in `all`. */
function foldersIn(lists: Versions, all: Versions): readonly FolderNames[] {
  const present = new Set([...all].flatMap(([{ path }, version]) => (hasValues(version?.secret) ? path : [])));
  return [...lists].flatMap(([{ wanted }, list]) => {
    if (wanted.folder?.hasVersions !== true) return [];
    const { path } = wanted.folder;
    return { path, names: namesIn(list?.secret).filter((name) => present.has(path + name)) };
  });
}

function kvVersionsIn(versions: Versions): readonly KvVersion[] {
  return [...versions].flatMap(([source, version]) => kvVersionOf(source, version) ?? []);
}
