/** Turns the keys of an ExternalSecret into paths of the API, by the rules of external-secrets. */
import { SetupError } from "../cluster/errors.ts";
import type { Provider } from "./specs.ts";

/** Returns the path without empty segments. Throws `SetupError` if it could leave the mount. */
export function checkedPath(path: string): string {
  const segments = path.split("/").filter((segment) => segment !== "");
  if (segments.some((segment) => segment === "." || segment === "..")) {
    throw new SetupError('a path must not have the segment "." or ".."');
  }
  return segments.join("/");
}

/** A key may repeat the store's mount, with or without `data/`. Without a mount in the store, it must begin with one. */
export function kvPath(store: Pick<Provider, "path" | "version">, key: string, part: "data" | "metadata"): string {
  const [mount, rest] = split(store, checkedPath(key));
  return pathIn({ ...store, path: mount }, rest, part);
}

/** Returns the path of a name that is relative to the store's mount. */
export function pathIn(store: Pick<Provider, "path" | "version">, name: string, part: "data" | "metadata"): string {
  return checkedPath([store.path ?? "", store.version === "v2" ? part : "", name].join("/"));
}

function split({ path, version }: Pick<Provider, "path" | "version">, key: string): readonly [string, string] {
  const mount = checkedPath(path ?? "");
  if (mount !== "" && !key.startsWith(`${mount}/`)) return [mount, key];
  const afterData = version === "v2" ? key.indexOf("/data/", mount.length) : -1;
  if (afterData >= 0 && (mount === "" || afterData === mount.length)) {
    return [key.slice(0, afterData), key.slice(afterData + "/data/".length)];
  }
  const [first = ""] = mount === "" ? key.split("/") : [mount];
  return [first, key.slice(first.length + 1)];
}
