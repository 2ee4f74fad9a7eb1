import { mkdtempSync, readdirSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { NodeAuditDisk } from "./node-disk.ts";

/** Counts the files of `directory` that this process has open. */
function openFiles(directory: string): number {
  return readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(directory);
    } catch {
      // The descriptor of the listing itself is closed by now.
      return false;
    }
  }).length;
}

it("removes the names of segments at once, and frees their space after the caller's turn", async () => {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-audit-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const disk = new NodeAuditDisk(directory);
  for (const name of ["a", "b", "c"]) writeFileSync(join(directory, name), "records");
  for (const name of ["a", "b", "absent"]) disk.remove(name, { aside: true });
  disk.remove("c");
  expect(disk.list()).toEqual([]);
  expect(openFiles(directory)).toBe(2);
  await expect.poll(() => openFiles(directory)).toBe(0);
});

it("syncs a file that it has created", async () => {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-audit-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = new NodeAuditDisk(directory).create("a");
  onTestFinished(() => file.close());
  file.append(Buffer.from("record"));
  await expect(file.sync()).resolves.toBeUndefined();
});
