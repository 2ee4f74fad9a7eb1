/** The schedule that archives the log of the one node whose data is frozen. */
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { FolderStore, listSegments } from "@strongroom/backup";
import { present } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { ARCHIVE_SCHEDULE } from "../../quick/releases/frozen-release.ts";
import type { Writer } from "./writer.ts";

const HOLD = "sys/storage/raft/hold";

export class Archive {
  readonly #writer: Writer;
  readonly #folder: string;
  /** The folder of the present timeline's segments. */
  #log = "";

  constructor(writer: Writer) {
    this.#writer = writer;
    this.#folder = join(writer.cluster.folder, "backups");
  }

  async begin(): Promise<void> {
    const schedule = { storage_type: "local", interval: "24h", retain: 9, log_window: "24h" };
    await this.#writer.call(ARCHIVE_SCHEDULE, { ...schedule, path_prefix: this.#folder });
    await this.#findNewLog();
  }

  /** Replaces the cluster by its successor, which has the rows of a restore and a second timeline in the archive. */
  async restore(dataDir: string): Promise<void> {
    const writer = this.#writer;
    const { cluster } = writer;
    await cluster.local.kill(0, "SIGTERM");
    rmSync(dataDir, { recursive: true });
    await cluster.command(["operator", "raft", "snapshot", "restore", `-data-dir=${dataDir}`, this.#folder]);
    await cluster.local.startNode(0);
    await cluster.local.openNode(0);
    await writer.delete(HOLD);
    await this.#findNewLog();
    const { complete_time, restore_time } = (await writer.call(HOLD)).data;
    const data = { held: false, closed: true, complete_time, restore_time };
    writer.expect("lasting", { path: HOLD, only: "directory", returns: { data } });
  }

  /** Ends the schedule. The copy has only the first backup of each timeline, so that a restore must replay the log. */
  async copyTo(target: string): Promise<void> {
    const lastIndex = await this.#writer.cluster.local.appliedIndex(0);
    const log = new FolderStore(join(this.#folder, this.#log));
    await until(async () => {
      const segments = await Array.fromAsync(listSegments(log, 0, new AbortController().signal));
      return segments.some((segment) => segment.lastIndex >= lastIndex);
    });
    cpSync(this.#folder, target, { recursive: true });
    await this.#writer.delete(ARCHIVE_SCHEDULE);
    const backups = readdirSync(target).filter((name) => name.endsWith(".snap"));
    for (const ofOwner of Map.groupBy(backups.sort(), (name) => name.split("-").at(-1)).values()) {
      for (const name of ofOwner.slice(1)) rmSync(join(target, name));
    }
  }

  async #findNewLog(): Promise<void> {
    const find = () => readdirSync(this.#folder).find((name) => name.startsWith("log-") && name !== this.#log);
    await until(() => existsSync(this.#folder) && find() !== undefined);
    this.#log = present(find(), "the log has a folder");
  }
}
