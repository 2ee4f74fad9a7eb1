/** Turns the keys of an ExternalSecret into paths of the API, by the rules of external-secrets. */
import { SetupError } from "../cluster/errors.ts";
import type { Provider } from "./specs.ts";

const OWN_TOKEN = /(?:^|\/)auth\/token\/lookup(?:-self)?$/;

/** Returns the path without empty segments. Throws `SetupError` if it could leave the mount. */
export function checkedPath(path: string): string {
  const segments = path.split("/").filter((segment) => segment !== "");
  if (segments.some((segment) => segment === "." || segment === "..")) {
    throw new SetupError('a path must not have the segment "." or ".."');
  }
  return segments.join("/");
}

/** A key may repeat the store's mount, with or without `data/`. Without a mount in the store, it must begin with one. */
export function kvPath(
  store: Pick<Provider, "path" | "version" | "isOpenBao">,
  key: string,
  part: "data" | "metadata",
): string {
  const [mount, rest] = store.isOpenBao ? [mountOf(store), key] : split(store, checkedPath(key));
  const path = pathIn({ ...store, path: mount }, rest, part);
  // A store without a mount reads any path, and the namespaces of a ClusterSecretStore may share its token.
  if (store.version === "v1" && OWN_TOKEN.test(path)) throw new SetupError("a key must not name the store's token");
  return path;
}

/** Returns the path of a name that is relative to the store's mount. */
export function pathIn(store: Pick<Provider, "path" | "version">, name: string, part: "data" | "metadata"): string {
  return checkedPath([mountOf(store), store.version === "v2" ? part : "", name].join("/"));
}

/** The path of a store for version 2 may end with `/data`. */
function mountOf({ path = "", version }: Pick<Provider, "path" | "version">): string {
  const mount = checkedPath(path);
  return version === "v2" && mount.endsWith("/data") ? mount.slice(0, -"/data".length) : mount;
}

function split(store: Pick<Provider, "path" | "version">, key: string): readonly [string, string] {
  const { version } = store;
  const mount = mountOf(store);
  if (mount !== "" && !key.startsWith(`${mount}/`)) return [mount, key];
  const afterData = version === "v2" ? key.indexOf("/data/", mount.length) : -1;
  if (afterData >= 0 && (mount === "" || afterData === mount.length)) {
    return [key.slice(0, afterData), key.slice(afterData + "/data/".length)];
  }
  const [first = ""] = mount === "" ? key.split("/") : [mount];
  return [first, key.slice(first.length + 1)];
}
