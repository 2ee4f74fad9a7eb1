/**
 * Builds `strongroom.exe`, a single executable application of Node that starts the bundle. A batch file would let cmd.exe
 * interpret `&` and `%` in a secret, and PowerShell runs no script by default.
 */
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addNode, nodeVersion, type Platform } from "./node-binary.ts";

/** The application takes no flags of Node and no script, so the processes that it starts use the plain Node in `lib`. */
const MAIN = `const { join } = require("node:path");
const lib = join(require("node:fs").realpathSync(process.execPath), "../../lib");
const script = join(lib, "bin/strongroom.js");
process.execPath = join(lib, "node.exe");
process.execArgv = [];
process.argv.splice(0, 2, process.execPath, script);
require("node:module").createRequire(script)("./import-command.cjs");
`;

/** Writes the launcher to `output`. `node` is the Node for Windows, in the folder `lib` of the archive. */
export function writeWindowsLauncher({ node, output }: Readonly<Record<"node" | "output", string>>): void {
  using temporary = mkdtempDisposableSync(join(tmpdir(), "strongroom-launcher-"));
  const cwd = temporary.path;
  // The embedded script can import only Node's own modules.
  writeFileSync(join(node, "../bin/import-command.cjs"), 'import("./strongroom.js");\n');
  writeFileSync(join(cwd, "strongroom.cjs"), MAIN);
  const settings = {
    main: "strongroom.cjs",
    executable: node,
    output,
    disableExperimentalSEAWarning: true,
    // Without "--", Node would take an argument --env-file for its own.
    execArgv: ["--"],
  };
  writeFileSync(join(cwd, "settings.json"), JSON.stringify(settings));
  // Only the same version of Node writes what that one reads.
  const version = nodeVersion("win32-x64");
  const builder =
    process.versions.node === version
      ? process.execPath
      : addNode(cwd, `${process.platform}-${process.arch}` as Platform, version);
  execFileSync(builder, ["--build-sea", "settings.json"], { cwd, stdio: ["ignore", "ignore", "inherit"] });
}
