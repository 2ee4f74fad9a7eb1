/** The questions to an ACL that handlers, jobs and the pipeline share. */
import type { OtherPaths } from "@strongroom/logical";
import type { Acl, AclQuery, CompiledAcl } from "@strongroom/policy";

/** Whether an ACL grants a capability on a path, to a handler that cannot show it the parameters of a request. */
export function permissionIn(
  acl: Acl,
  ...[path, capability]: Parameters<OtherPaths["permission"]>
): ReturnType<OtherPaths["permission"]> {
  const granted = acl.capabilities(path);
  if (granted.includes("root")) return "always";
  if (!granted.includes(capability)) return "never";
  return capability === "sudo" || acl.check({ path, operation: capability }).outcome === "allowed"
    ? "always"
    : "sometimes";
}

/**
 * Returns whether the list `query` of `folder` shows a key, or undefined if it shows all. `resolve` gives the path that
 * policies are checked for. A gate hides no key, since the client may ask for it.
 */
export function keyFilter(
  acl: CompiledAcl,
  query: AclQuery,
  folder: string,
  resolve: (path: string) => Omit<AclQuery, "operation">,
): ((key: string) => boolean) | undefined {
  const filters = acl.listFilters(query);
  if (filters.length === 0) return undefined;
  return (key) => {
    const operation = key.endsWith("/") ? "list" : "read";
    return filters.every(
      (filter) =>
        acl.checkParameters({ ...resolve(filter.pathOf(folder, key)), operation, pastGates: true }, undefined)
          .outcome === "allowed",
    );
  };
}

/** Works like `keyFilter`, for one entry of a folder whose names have one spelling. */
export function shows(acl: CompiledAcl, folder: string, entry: string): boolean {
  return keyFilter(acl, { path: folder, operation: "list" }, folder, (path) => ({ path }))?.(entry) ?? true;
}
