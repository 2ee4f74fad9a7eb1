/** Installs the Debian package on a throw-away copy of this machine: an overlay, whose changes are in memory. */
import assert from "node:assert/strict";
import { chmod, copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "./command.ts";
import type { Installation } from "./ways.ts";

export async function installDebianPackage(file: string, folder: string): Promise<Installation | string> {
  if (process.getuid?.() !== 0) return "only root can install a Debian package";
  const layers = join(folder, "layers");
  const machine = join(folder, "machine");
  const paths = { upperdir: join(layers, "upper"), workdir: join(layers, "work") };
  await mkdir(layers);
  await mkdir(machine);
  await run("mount", ["-t", "tmpfs", "tmpfs", layers]);
  const unmount = async (): Promise<void> => {
    await run("umount", [layers]);
  };
  for (const path of Object.values(paths)) await mkdir(path);
  try {
    const options = ["lowerdir=/", ...Object.entries(paths).map(([name, path]) => `${name}=${path}`)];
    await run("mount", ["-t", "overlay", "overlay", "-o", options.join(","), machine]);
  } catch {
    await unmount();
    return "this system allows no overlay of its root";
  }
  const inside = (program: string, ...args: readonly string[]): Promise<string> =>
    run("chroot", [machine, program, ...args]);
  await mkdir(join(machine, "tmp"), { recursive: true });
  await copyFile(file, join(machine, "tmp/strongroom.deb"));
  await inside("dpkg", "--install", "/tmp/strongroom.deb");
  await inside("sh", "-c", "[ -e /dev/null ] || mknod -m 666 /dev/null c 1 3; chmod 1777 /tmp");

  // Runs as the user of the service, whose home is the data directory.
  const command = join(folder, "strongroom");
  const user = "--reuid=strongroom --regid=strongroom --clear-groups";
  await writeFile(
    command,
    `#!/bin/sh\nexec chroot ${machine} setpriv ${user} env HOME=/tmp TMPDIR=/tmp strongroom "$@"\n`,
  );
  await chmod(command, 0o755);
  return {
    command,
    async remove() {
      await inside("dpkg", "--remove", "strongroom");
      const left = await inside("sh", "-c", "ls -d /usr/bin/strongroom /usr/lib/strongroom 2>/dev/null || true");
      await run("umount", [machine]);
      await unmount();
      assert.equal(left, "", "files that the removal leaves");
    },
  };
}
