/** The stores that `initialize` requests schedule. `test/services/recovery/configured-backups.test.ts` has the `backups` block. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { backupFileName } from "@strongroom/backup";
import { temporaryDirectory } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { refuseEarlierBackups } from "./earlier-backups.ts";

function scene(fields: object = {}) {
  const folder = temporaryDirectory();
  const request = {
    block: "a",
    name: "b",
    operation: "update",
    path: "sys/storage/raft/snapshot-auto/config/hourly",
    data: { storage_type: "local", path_prefix: { eval_source: "env", eval_type: "string", env_var: "AT" }, ...fields },
    allowFailure: false,
  } as const;
  return {
    folder,
    backUp: (timeMs: number) =>
      writeFileSync(join(folder, backupFileName({ filePrefix: "old", timeMs, owner: "0".repeat(16) })), ""),
    init: (beginAnewMs?: number, at = folder) =>
      refuseEarlierBackups({ initialRequests: [request], beginAnewMs }, { AT: at }),
  };
}

it("refuses beside backups, unless begin_anew names the newest one", async () => {
  const { backUp, init } = scene();
  await init();
  backUp(1000);
  await expect(init()).rejects.toThrow('set begin_anew = "1970-01-01T00:00:01.000Z"');
  await init(1000);
  backUp(2000);
  for (const beginAnewMs of [1000, 3000]) await expect(init(beginAnewMs)).rejects.toThrow("an earlier cluster");
});

it("passes over the backups with another prefix", async () => {
  const { backUp, init } = scene({ file_prefix: "new" });
  backUp(1000);
  await expect(init()).resolves.toBeUndefined();
});

it("refuses if the store cannot be listed", async () => {
  const { folder, init } = scene();
  writeFileSync(join(folder, "file"), "");
  await expect(init(undefined, join(folder, "file"))).rejects.toThrow("ENOTDIR");
});
