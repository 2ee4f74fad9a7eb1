/** The paths for which a plugin has asked for other access than a token with a policy. */
import type { PluginMount, PluginPaths } from "@strongroom/logical";

export type PathAccess = "token" | "sudo" | "unauthenticated";

/** `sudo` wins if a path is in both lists. */
export function accessTo(paths: PluginPaths, path: string): PathAccess {
  if (paths.sudo.some((pattern) => matches(pattern, path))) return "sudo";
  return paths.unauthenticated.some((pattern) => matches(pattern, path)) ? "unauthenticated" : "token";
}

/**
 * The paths of a mount whose program has never run. A login then learns why it does not run. They admit nothing, since the
 * host checks each request against the paths of its instance.
 */
export function presumedPaths(kind: PluginMount["kind"]): PluginPaths {
  return { sudo: [], unauthenticated: kind === "auth" ? ["login", "login/*"] : [] };
}

function matches(pattern: string, path: string): boolean {
  const isPrefix = pattern.endsWith("*");
  const wanted = (isPrefix ? pattern.slice(0, -1) : pattern).split("/");
  const given = path.split("/");
  if (isPrefix ? given.length < wanted.length : given.length !== wanted.length) return false;
  return wanted.every((segment, at) => {
    const name = given[at] ?? "";
    if (segment === "+") return name !== "";
    return isPrefix && at === wanted.length - 1 ? name.startsWith(segment) : name === segment;
  });
}
