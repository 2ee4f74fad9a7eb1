/** What a reference reads and writes, and the permissions that it needs for that. */
import type { Mandate, StandingAccess, StandingScope } from "@strongroom/logical";
import { compare, faultOf } from "./compare.ts";
import { placesOf, type Reference } from "./reference-rows.ts";

export function referenceAccess(scope: StandingScope, name: string, reference: Reference): StandingAccess {
  const { path: mount } = scope.mount;
  const reads = sourcePaths(scope, reference).map((path) => ({
    path,
    isFolder: false,
    capabilities: ["read"] as const,
  }));
  return {
    kind: "reference",
    path: `${mount}references/${name}`,
    name,
    destination: mount + name,
    uses: [...reads, { path: `${mount}data/${name}`, isFolder: false, capabilities: ["patch", "update"] }],
    delegation: reference.delegation,
    obstacle: (mandate) => whyStopped(scope, name, reference, mandate),
    fault: async () => faultOf(await compare(scope, name, reference.keys)),
  };
}

/** Returns the reason why the secret may not follow its sources, or undefined if it may. */
export function whyStopped(
  scope: StandingScope,
  name: string,
  reference: Reference,
  mandate: Mandate,
): string | undefined {
  if (mandate.stopped !== undefined) return mandate.stopped;
  const unreadable = sourcePaths(scope, reference).find((path) => mandate.permission(path, "read") !== "always");
  if (unreadable !== undefined) return `its owner may not read ${unreadable} without conditions`;
  const own = `${scope.mount.path}data/${name}`;
  const mayWrite = (["patch", "update"] as const).some((each) => mandate.permission(own, each) === "always");
  return mayWrite ? undefined : `its owner may not write ${own} without conditions`;
}

/** The API paths of the sources whose mounts exist. */
export function sourcePaths({ mountWith }: StandingScope, { keys }: Pick<Reference, "keys">): readonly string[] {
  return placesOf(keys).flatMap(({ mountUuid, name }) => {
    const home = mountWith(mountUuid);
    return home === undefined ? [] : `${home.mount.path}data/${name}`;
  });
}
