/**
 * Runs after npm has installed the package, and makes its command a link to the launcher. The launcher starts only one Node,
 * and sees which signals its caller ignores. Without this script the command works too.
 */
import { existsSync, renameSync, rmSync, symlinkSync } from "node:fs";

const beside = (path) => new URL(path, import.meta.url);
const isClone = existsSync(beside("../apps/cli"));
// Other package managers write a wrapper that passes the command to Node.
const isLinked = process.platform !== "win32" && process.env.npm_config_user_agent?.startsWith("npm/");

if (isLinked && !isClone) {
  const link = beside("npm-command.new");
  rmSync(link, { force: true });
  symlinkSync("strongroom", link);
  renameSync(link, beside("npm-command.js"));
}
