/**
 * The process that a server in a clone starts to build the site that its argument names, `console` or `manual`. It ends when
 * its standard input closes.
 */
import { constants, getPriority, setPriority } from "node:os";
import { join, resolve } from "node:path";
import { buildConsole } from "./console.ts";
import { buildOnce } from "./shared-build.ts";

const root = resolve(import.meta.dirname, "../..");

// The server's working directory may be one that this process cannot read.
process.chdir(root);
// The bundler's threads start later and inherit this.
setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
// The server's mask would hide the files from other users of the clone.
process.umask(0o022);
const abandon = (): never => process.exit(1);
process.stdin.on("close", abandon).resume();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, abandon);

try {
  if (process.argv[2] === "manual") await (await import("./manual.ts")).updateManual(root);
  else await buildOnce(join(root, "apps/console/build"), (staging) => buildConsole(root, staging));
  process.exit(0);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`, abandon);
}
