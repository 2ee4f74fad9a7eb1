/** Decides who may see the names of a secret's keys. */
import type { CompiledAcl } from "@strongroom/policy";
import { keysRoute, pathOnRoute, type SharedFolder, valuesRoute } from "./shared-folder.ts";

/** True if a client may read a secret, or its keys as a proposer does, without an approval. `name` is below the mount. */
export function maySeeKeys(acl: CompiledAcl, mount: SharedFolder["mount"], name: string): boolean {
  const place = { mount, folder: name };
  return [valuesRoute(place), keysRoute(place)].some((route) => {
    if (route === undefined) return false;
    const required = Object.entries(route.withoutValues?.parameters ?? {});
    const query = new Map(required.map(([parameter, value]) => [parameter, [value]]));
    const asked = { path: pathOnRoute(place, route), operation: "read", route } as const;
    // A policy may allow the read only without parameters.
    return [undefined, query].some((each) => acl.checkParameters(asked, each).outcome === "allowed");
  });
}
