/** The user to whom a node's data belongs. A server of root would leave files there that this user cannot open. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { SettingsError } from "./settings-error.ts";

/**
 * Returns the user who has created the node, or for whom its private directory was made, and otherwise root. The directory
 * alone does not tell, because a container's volume may belong to any user. The caller is root.
 */
export function dataOwner(directory: string): number {
  const folder = statSync(directory, { throwIfNoEntry: false });
  if (!folder?.isDirectory()) return 0;
  const key = statSync(join(directory, "identity.key"), { throwIfNoEntry: false });
  return key?.uid ?? ((folder.mode & 0o077) === 0 ? folder.uid : 0);
}

/** Throws `SettingsError` if root starts a server on the data of another user. */
export function refuseOthersData(directory: string): void {
  const owner = process.getuid?.() === 0 ? dataOwner(directory) : 0;
  if (owner === 0) return;
  throw new SettingsError(
    `The data in ${directory} belongs to user ${owner}, who could not open the files of a server that root runs. Start the server as that user, such as with: systemctl start strongroom`,
  );
}
