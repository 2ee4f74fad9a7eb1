/** Paths of the server's API: as typed, as sent, and as URLs. */
import { checkPath } from "@strongroom/client/commands";
import { trimEnd } from "@strongroom/runtime";

export { apiPath, checkPath } from "@strongroom/client/commands";

/** Returns the request target for a path below `/v1/`, percent-encoded. Throws like `checkPath`. */
export function requestTarget(path: string): string {
  checkPath(path);
  return `/v1/${path.split("/").map(encodeURIComponent).join("/")}`;
}

/**
 * Adds a request target to the server's address. `target` begins with a slash and may have a query. The address's own
 * path, such as a proxy's prefix, is kept in front of it.
 */
export function requestUrl(address: URL, target: string): URL {
  const [path = "", query = ""] = target.split("?", 2);
  const url = new URL(address);
  url.pathname = `${trimEnd(address.pathname, "/")}${path}`;
  url.search = query;
  url.hash = "";
  return url;
}
