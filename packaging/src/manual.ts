/** Builds the manual's site in `apps/manual/build`, unless it is current. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { buildSite, isCurrent, SHIPPED_MODULES } from "@strongroom/manual";
import { buildOnce } from "./shared-build.ts";

/** Returns the folder of the site. */
export async function updateManual(root: string): Promise<string> {
  const directory = join(root, "apps/manual/build");
  // The build of another process may have begun before the last edit.
  while (!isCurrent(root, directory)) await buildOnce(directory, (staging) => buildSite(root, staging));
  return directory;
}

/** Writes the site to `directory`. Returns the paths of the modules and fonts that it contains. */
export async function copyManual(root: string, directory: string): Promise<readonly string[]> {
  cpSync(await updateManual(root), directory, { recursive: true });
  return SHIPPED_MODULES;
}
