import { type Folder, folderOf } from "@strongroom/workflows/shares";
import type { Entry } from "../store.ts";

/** The path of a secret stays without a slash at its end. */
export function folderAt({ mount, name, path, hasVersions }: Entry): Folder {
  return { ...folderOf({ mount: mount.path, hasVersions }, name), path };
}
