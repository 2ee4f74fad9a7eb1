/** A folder of a KV engine, and the paths of the API that serve it. They follow from the catalogue. */
import { backendOf, CATALOGUE, type RouteEntry } from "@strongroom/catalogue";
import type { Capability } from "@strongroom/policy/rules";
import { SharingError } from "./api.ts";

/** The engine of a folder. */
export interface Store {
  /** The path of the mount in its namespace, with a slash at the end. */
  readonly mount: string;
  readonly hasVersions: boolean;
}

export interface Folder extends Store {
  /** The path as the `kv` commands take it, with a slash at the end. */
  readonly path: string;
}

/** The part of the API that one route serves for a folder. */
export interface Section {
  /** The path of the folder there, such as `secret/data/shop/`. */
  readonly path: string;
  readonly operations: readonly Capability[];
  /** The operations that write or remove values by themselves, and not by asking the policies about another route. */
  readonly changes: readonly Capability[];
}

export const WRITES: readonly Capability[] = ["create", "update", "patch", "delete"];

const REST = "*path";
const WILDCARD = /\*|(?:^|\/)\+|\{\{|\}\}/;
const UNUSABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\\]|\/\/|(?:^|\/)\.\.?\//u;

/** `name` is the path below the mount. */
export function folderOf({ mount, hasVersions }: Store, name: string): Folder {
  return { mount, hasVersions, path: (mount + name).replace(/\/?$/, "/") };
}

/** Throws `SharingError` if a rule with the folder's name would match other paths too, or none. */
export function requirePlainName({ mount, hasVersions, path }: Folder): void {
  const refusal = (reason: string): Error => new SharingError(`${JSON.stringify(path)} cannot be shared: ${reason}.`);
  if (WILDCARD.test(path)) {
    throw refusal("a policy takes *, a leading + and double braces for wildcards. Move its secrets to another name");
  }
  if (UNUSABLE.test(path)) throw refusal("its name has an empty segment, dots, a backslash or an invisible character");
  const clash = sectionsOf({ mount, hasVersions: true, path: mount }).find((each) => path.startsWith(each.path));
  if (!hasVersions && clash !== undefined) {
    throw refusal(`its rules would reach other folders once ${mount} has versions. Enable versions first`);
  }
}

/** Returns a section for each route whose pattern ends with the path of a secret. */
export function sectionsOf(folder: Folder): readonly Section[] {
  const { routes, values } = routesOf(folder);
  // Beside the routes of its sections, an engine with versions has one that only explains a mistake.
  const serving = routes.filter((route) => route === values || route.pattern.endsWith(`/${REST}`));
  return serving.map(({ pattern, operations, effects, asksPolicies }) => ({
    path: pathAt(folder, pattern),
    operations,
    changes: operations.filter((each) => !asksPolicies && /^(?:secret|deletion)$/.test(effects?.[each]?.class ?? "")),
  }));
}

/** Returns the path below which the values of the folder's secrets are read. */
export function valuesPath(folder: Folder): string {
  return pathAt(folder, routesOf(folder).values.pattern);
}

/** Returns the path at which the folder is listed. */
export function listPath(folder: Folder): string {
  return pathAt(folder, routesOf(folder).values.object?.list ?? REST);
}

/** Returns the folders that enclose a folder, from its mount down. */
export function foldersAbove(folder: Folder): readonly Folder[] {
  const segments = folder.path.slice(folder.mount.length).split("/").slice(0, -1);
  return segments.map((_, depth) => folderOf(folder, segments.slice(0, depth).join("/")));
}

/** True if the two paths are equal, or one lies below the other. */
export function isRelated(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}

function pathAt({ mount, path }: Folder, pattern: string): string {
  return mount + pattern.slice(0, -REST.length) + path.slice(mount.length);
}

function routesOf({ hasVersions }: Store): { readonly routes: readonly RouteEntry[]; readonly values: RouteEntry } {
  const backend = backendOf(CATALOGUE, { category: "secret", type: "kv", options: { version: hasVersions && "2" } });
  const values = backend?.routes.find(({ pattern }) => pattern === `${backend.watchedPrefix}${REST}`);
  if (backend === undefined || values === undefined) throw new Error("the catalogue lacks the route of KV's values");
  return { routes: backend.routes, values };
}
