/** Parses a client's namespace, for HTTP and gRPC. */

const MAX_LENGTH = 1024;
const FORM = /^[\w-][\w.-]*(\/[\w-][\w.-]*)*$/;

/**
 * Returns the namespace without surrounding slashes; empty for the root namespace, which clients also call `root` or
 * `/`. Undefined if it is not a valid path.
 */
export function namespacePath(given: string): string | undefined {
  if (given === "" || given === "/") return "";
  const path = given.replace(/^\/|\/$/g, "");
  if (path === "root") return "";
  return path.length <= MAX_LENGTH && FORM.test(path) ? path : undefined;
}
