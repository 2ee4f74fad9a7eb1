/** Two members in memory with the schedule `daily`, which writes real files to a folder. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { tryStore } from "@strongroom/backup";
import type { BackupHost } from "@strongroom/core/node";
import type { ReplicatedStore } from "@strongroom/storage";
import { expect, onTestFinished } from "vitest";
import { NO_BACKUP_HOST } from "../test-backup-host.ts";
import { TwoMembers } from "./two-members.ts";

const ROOT = "sys/storage/raft/snapshot-auto";
const QUIET_TURNS = 10;

export interface BackupScene {
  readonly members: TwoMembers;
  readonly folder: string;
  /** Returns the paths of the files in the folder but the records of timelines, the oldest first. */
  files(): string[];
  readonly status: () => Promise<Record<string, unknown>>;
  /** Returns the path of the newest verified backup. */
  readonly newest: () => Promise<string>;
  /** Lets both members begin a look at the backups, if one is due. */
  watch(): Promise<void>;
  /** Polls `look`. Before each try, five seconds pass and both members look at the backups. */
  later<T>(look: () => Promise<T>): ReturnType<typeof expect.poll<T>>;
}

/** Resolves when the first backup is verified. Each member has a host of its own, whose methods a test may replace. */
export async function backupScene(settings: object = {}): Promise<BackupScene> {
  const members = await TwoMembers.open({ backups: folderHost });
  const { world } = members;
  const follower = world.other.openCore({ store: following(world.store) });
  const folder = mkdtempSync(join(tmpdir(), "strongroom-backups-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const status = () => world.read(`${ROOT}/status/daily`);
  const scene: BackupScene = {
    members,
    folder,
    files: () =>
      readdirSync(folder)
        .filter((name) => !name.endsWith(".timeline"))
        .sort()
        .map((name) => join(folder, name)),
    status,
    async watch() {
      for (const core of [world.leader.core, follower]) await core.background.run("backup-keeper");
    },
    newest: async () => String((await status())["last_snapshot_url"]).replace("file://", ""),
    later: (look) =>
      expect.poll(
        async () => {
          await filesAtRest();
          await world.pass(5);
          await scene.watch();
          await filesAtRest();
          return look();
        },
        { interval: 10, timeout: 20_000 },
      ),
  };
  await world.write(`${ROOT}/config/daily`, {
    interval: "24h",
    storage_type: "local",
    path_prefix: folder,
    ...settings,
  });
  await scene.later(scene.newest).not.toBe("");
  return scene;
}

/** Resolves once no call to the file system has been open for some turns. Virtual time must not outrun the real files. */
async function filesAtRest(): Promise<void> {
  for (let quietTurns = 0; quietTurns < QUIET_TURNS; ) {
    const isBusy = process.getActiveResourcesInfo().some((kind) => /^(?:FSReq|CloseReq|FileHandle)/.test(kind));
    quietTurns = isBusy ? 0 : quietTurns + 1;
    await (isBusy ? sleep(1) : nextTurn());
  }
}

/** The nodes of a cluster in memory share one store, which tells each that it leads. */
function following(store: ReplicatedStore): ReplicatedStore {
  return new Proxy(store, {
    get(target, name) {
      const member: unknown = name === "isLeaderNode" ? () => false : Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}

function folderHost(): BackupHost {
  return {
    ...NO_BACKUP_HOST,
    reader: { ...NO_BACKUP_HOST.reader },
    drill: async () => {},
    checkPath() {},
    tryStore: (store, signal) => tryStore(store, "test", signal),
    roomIn: async () => Number.POSITIVE_INFINITY,
    verify: async (file) => ({ clusterId: "", index: (await buffer(file)).length, logTimeMs: 0 }),
  };
}
