/** Builds the archive for a system: the files of the npm package, and the Node that runs them. */
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { writeTarball, writeZip } from "./archive-formats.ts";
import { addNode, type Platform } from "./node-binary.ts";
import { removeReleasePack } from "./release-pack.ts";
import { writeWindowsLauncher } from "./windows-launcher.ts";

interface System {
  /** The part of `npm run package` that builds its archive. */
  readonly part: string;
  /** The end of the archive's name. */
  readonly name: string;
  readonly platform: Platform;
  /** The folder of LevelDB's native binding. */
  readonly binding: string;
  /** Debian's name of the architecture, if there is a Debian package. */
  readonly debian?: string;
}

export const SYSTEMS: readonly System[] = [
  { part: "x64", name: "linux-x64", platform: "linux-x64", binding: "linux-x64", debian: "amd64" },
  { part: "arm64", name: "linux-arm64", platform: "linux-arm64", binding: "linux-arm64", debian: "arm64" },
  { part: "macos", name: "macos-arm64", platform: "darwin-arm64", binding: "darwin-x64+arm64" },
  { part: "macos", name: "macos-x64", platform: "darwin-x64", binding: "darwin-x64+arm64" },
  { part: "windows", name: "windows-x64", platform: "win32-x64", binding: "win32-x64" },
];

/** Creates the archive in `release`. Returns the folder with its files. */
export function archive(root: string, release: string, files: string, system: System): string {
  const name = `strongroom-${VERSION}-${system.name}`;
  const directory = join(release, "staging", name);
  rmSync(directory, { recursive: true, force: true });
  cpSync(files, directory, { recursive: true });
  const bindings = join(directory, "lib/src/chunks/prebuilds");
  for (const binding of readdirSync(bindings)) {
    if (binding !== system.binding) rmSync(join(bindings, binding), { recursive: true });
  }
  if (!system.platform.startsWith("linux")) removeReleasePack(join(directory, "lib"));
  const node = addNode(join(directory, "lib"), system.platform);
  // bin is for the PATH, and has only the launcher.
  const commands = join(directory, "bin");
  const isWindows = system.platform === "win32-x64";
  for (const file of readdirSync(commands)) if (isWindows || file !== "strongroom") rmSync(join(commands, file));
  if (isWindows) writeWindowsLauncher({ node, output: join(commands, "strongroom.exe") });
  (isWindows ? writeZip : writeTarball)(root, release, name);
  return directory;
}
