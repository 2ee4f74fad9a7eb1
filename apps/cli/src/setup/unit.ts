/** The text of the unit that `setup` writes where no package has installed one. */
import { existsSync, realpathSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { LocalError } from "../errors.ts";
import { installedPath } from "./node-config.ts";

/** The unit hides these folders from the server. */
export const HIDDEN: RegExp = /^\/(?:home|root|tmp|var\/tmp|run\/user)(?:\/|$)/;
/** The packaged command, the one that this file writes, and the first format's, which names Node and the folder of a release. */
const OWN_COMMAND = /^ExecStart=(?:\/usr\/bin\/strongroom|"[^"\n]+"(?: "--" "[^"\n]+\/strongroom\.js")?)(?= server )/m;
const SYSTEM_PATH = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/** Returns a path of this installation's command, if possible a link that an upgrade moves. Throws `LocalError`. */
export function lastingCommand(calledAs: string | undefined): string {
  const own = installedPath("bin/strongroom");
  if (own === undefined) throw new LocalError("This installation lacks bin/strongroom.");
  const links = [resolve(calledAs ?? own), ...SYSTEM_PATH.map((folder) => join(folder, "strongroom"))];
  return (
    links.find((path) => path !== own && !HIDDEN.test(path) && existsSync(path) && realpathSync(path) === own) ?? own
  );
}

/** Returns the unit with `command`, and without a limit for its start. It keeps whatever else an operator has edited. */
export function mendedUnit(unit: string, command: string): string {
  const limit = /^Timeout(?:Start)?Sec=/m.test(unit) ? "" : "TimeoutStartSec=infinity\n";
  return unit.replace(OWN_COMMAND, () => `${limit}${nodeSetting(unit)}ExecStart=${quoted(command)}`);
}

/** An installation without a Node of its own needs the one that runs this command. */
function nodeSetting(unit: string): string {
  const folder = dirname(process.execPath);
  const isFound = SYSTEM_PATH.includes(folder) || folder.endsWith("/lib");
  const line = `Environment=${quoted(`PATH=${[folder, ...SYSTEM_PATH].join(delimiter)}`)}\n`;
  return isFound || unit.includes(line) ? "" : line;
}

/** See systemd.syntax(7), and the specifiers of systemd.unit(5). */
export function quoted(word: string): string {
  return JSON.stringify(word).replaceAll("%", "%%");
}
