/** A folder of a KV engine, and the paths of the API that serve it. They follow from the catalogue. */
import { backendOf, CATALOGUE, type RouteEntry } from "@strongroom/catalogue";

/** The engine of a folder. */
interface Store {
  /** The path of the mount in its namespace, with a slash at the end. */
  readonly mount: string;
  readonly hasVersions: boolean;
}

export interface Folder extends Store {
  /** The path as the `kv` commands take it, with a slash at the end. */
  readonly path: string;
}

const REST = "*path";

/** `name` is the path below the mount. */
export function folderOf({ mount, hasVersions }: Store, name: string): Folder {
  return { mount, hasVersions, path: (mount + name).replace(/\/?$/, "/") };
}

/** Returns the requests that change secrets by themselves, and not by asking the policies about another route. */
export function changesOf(folder: Folder): readonly (readonly [path: string, operation: string])[] {
  const writes = routesOf(folder).routes.flatMap(({ pattern, operations, effects, asksPolicies }) =>
    operations
      .filter((each) => pattern.endsWith(REST) && !asksPolicies && effects?.[each] !== undefined)
      .map((operation) => [pathAt(folder, pattern), operation] as const),
  );
  return [...writes, [valuesPath(folder), "recover"]];
}

/** Returns the path below which the values of the folder's secrets are read. */
export function valuesPath(folder: Folder): string {
  return pathAt(folder, routesOf(folder).values.pattern);
}

/** Returns the path at which the folder is listed. */
export function listPath(folder: Folder): string {
  return pathAt(folder, routesOf(folder).values.object?.list ?? REST);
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
