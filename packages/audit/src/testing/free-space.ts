/** The free space of the machine's disks, which no test may depend on. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { onTestFinished, vi } from "vitest";

/** Makes every file system report a terabyte, with the result's `freeBytes` free, until the test ends. */
export function controlFreeSpace(): { freeBytes: number } {
  const [space, real] = [{ freeBytes: 0 }, fs.statfsSync];
  const spy = vi
    .spyOn(fs, "statfsSync")
    .mockImplementation((path) =>
      Object.assign(real(path), { bsize: 1, frsize: 1, blocks: 2 ** 40, bavail: space.freeBytes }),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return space;
}
