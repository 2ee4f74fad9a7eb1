/** A folder that can be shared, and the paths of the API that serve it. They follow from the routes of its engine. */
import type { Operation, PathDefinition } from "@strongroom/logical";
import type { SharedOperation } from "@strongroom/policy";
import type { Mount } from "../mounts/mount-table.ts";
import type { Share } from "./share-rows.ts";

export interface SharedFolder {
  readonly mount: Pick<Mount, "entry" | "backend">;
  /** The path below the mount, as in `Share`. */
  readonly folder: string;
}

/** The part of the API that one route serves for a folder. */
export interface Section {
  readonly route: string;
  /** The folder's path on this route, such as `secret/data/shop/`. */
  readonly path: string;
  readonly operations: readonly Operation[];
  readonly hasValues: boolean;
  readonly hasNames: boolean;
  /** The parameters without which the role may not use the route. */
  readonly parameters: Readonly<Record<string, string>> | undefined;
}

export const WRITES: readonly SharedOperation[] = ["create", "update", "patch", "delete"];
/** In the path of a share, this segment ends the folder. */
export const ROLE_SEGMENT: RegExp = /\/(viewer|proposer|editor|approver):/;

const REST = "*path";
const WILDCARD = /\*|(?:^|\/)\+|\{\{|\}\}/;
const UNUSABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\\]|\/\/|(?:^|\/)\.\.?\//u;
const FOLDER_BYTES_MAX = 512;
const FOLDER_DEPTH_MAX = 32;

export function pathOfFolder({ mount, folder }: SharedFolder): string {
  return mount.entry.path + folder;
}

/** False for the name of a secret. */
export function isFolder(place: SharedFolder): boolean {
  return pathOfFolder(place).endsWith("/");
}

/** Returns the reason why a folder cannot be shared, if there is one. */
export function whyUnshareable(place: SharedFolder): string | undefined {
  const path = pathOfFolder(place);
  if (valuesRoute(place) === undefined) return "it is no folder of a KV engine";
  if (WILDCARD.test(path)) return "a rule takes *, a leading + and double braces for wildcards";
  if (UNUSABLE.test(path)) return "its name has an empty segment, dots, a backslash or an invisible character";
  if (ROLE_SEGMENT.test(path)) return "a segment of its name begins with a role and a colon";
  const isLong =
    Buffer.byteLength(place.folder) > FOLDER_BYTES_MAX || lineageOf(place.folder).length > FOLDER_DEPTH_MAX + 1;
  return isLong ? `its name has more than ${FOLDER_BYTES_MAX} bytes or ${FOLDER_DEPTH_MAX} segments` : undefined;
}

/** Returns what a role may do on each route that ends with the path of a secret. An approver decides about what an editor may. */
export function sectionsOf(place: SharedFolder, role: Share["role"]): readonly Section[] {
  const values = valuesRoute(place);
  if (values === undefined || (role === "proposer" && keysRoute(place) === undefined)) return [];
  return place.mount.backend.paths.flatMap((route) => {
    const { pattern } = route;
    if (route !== values && !pattern.endsWith(`/${REST}`)) return [];
    const operations = operationsOf(route, role, route === values);
    const section = {
      route: pattern,
      path: pathOnRoute(place, route),
      operations,
      hasValues: route === values,
      hasNames: pattern === values.object?.list,
      parameters: role === "proposer" ? route.withoutValues?.parameters : undefined,
    };
    return operations.length === 0 ? [] : section;
  });
}

/** Returns the path of a folder or a secret on a route that ends with the path of a secret. */
export function pathOnRoute({ mount, folder }: SharedFolder, { pattern }: PathDefinition): string {
  return mount.entry.path + pattern.slice(0, -REST.length) + folder;
}

/** Returns the folders from the mount down to `folder`: for `a/b/` the empty one, `a/` and `a/b/`. */
export function lineageOf(folder: string): readonly string[] {
  return ["", ...[...folder.matchAll(/\//g)].map(({ index }) => folder.slice(0, index + 1))];
}

/** Returns the route of the secrets' values, or undefined for an engine that has no folders. */
export function valuesRoute({ mount: { backend } }: SharedFolder): PathDefinition | undefined {
  const { watchable, paths } = backend;
  return watchable && paths.find(({ pattern, object }) => object && pattern === watchable.dataPrefix + REST);
}

/** Returns the route that shows keys without their values. An engine without one can have no proposers. */
export function keysRoute({ mount }: SharedFolder): PathDefinition | undefined {
  return mount.backend.paths.find(({ withoutValues }) => withoutValues?.showsKeys);
}

function operationsOf(route: PathDefinition, role: Share["role"], hasValues: boolean): readonly Operation[] {
  const all = Object.keys(route.operations) as Operation[];
  if (role === "viewer") return all.filter((operation) => !WRITES.includes(operation));
  if (role !== "proposer") return all;
  return hasValues ? all.filter((operation) => WRITES.includes(operation)) : (route.withoutValues?.operations ?? []);
}
