/** All that a mount's backend declares. Importing this file loads the whole catalogue. */
import { type BackendEntry, CATALOGUE } from "@strongroom/catalogue";
import type { Mount } from "../../api/node.ts";
import { backendIn } from "./tasks.ts";

export function backendAt(mount: Mount): BackendEntry | undefined {
  return backendIn(CATALOGUE, mount);
}
