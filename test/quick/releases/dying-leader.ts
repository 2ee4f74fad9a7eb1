/** A leader that dies after each command of the migrations, and whose successor continues on the same data. */
import type { WorkerToReplica } from "@strongroom/cluster";
import { BackgroundWork } from "@strongroom/core/background";
import { fromHex } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { PROGRESS_UUID } from "@strongroom/system/testing";
import { vi } from "vitest";
import type { MigrationStatus, ThawedNode } from "./thawed-node.ts";

/** Every command of a migration writes a row of progress, whose key contains this. */
const PROGRESS = fromHex(PROGRESS_UUID.replaceAll("-", ""));

/**
 * Starts and stops the node until `isDone`. In each life its log gets one command of the migrations, and nothing from
 * the second one on. Returns the number of commands.
 */
export async function migrateByDeaths(
  thawed: ThawedNode,
  isDone: (status: MigrationStatus) => boolean,
  afterStart?: () => Promise<void>,
): Promise<number> {
  // A new leader would begin within a second, which adds up over all lives.
  using started = vi.spyOn(BackgroundWork.prototype, "start");
  const migrate = () => (started.mock.contexts.at(-1) as BackgroundWork).run("migrations");
  for (let commands = 0; ; ) {
    const life = new Life();
    thawed.node.intercept = (message) => life.pass(message);
    await thawed.start();
    await afterStart?.();
    await until(async () => {
      void migrate();
      return life.isOver || isDone(await thawed.migrations());
    });
    await thawed.node.stop();
    thawed.node.intercept = undefined;
    if (life.hasMigrated) commands++;
    if (!life.isOver) return commands;
  }
}

class Life {
  hasMigrated = false;
  isOver = false;

  /** Returns the part of a message that reaches the replica. */
  pass(message: WorkerToReplica): WorkerToReplica | undefined {
    if (message.type !== "propose") return message;
    const { sequences, timeoutsMs, sizes, packed } = message;
    let [count, bytes] = [0, 0];
    for (const size of sizes) {
      if (Buffer.from(packed.subarray(bytes, bytes + size)).includes(PROGRESS)) {
        this.isOver ||= this.hasMigrated;
        this.hasMigrated = true;
      }
      if (this.isOver) break;
      count++;
      bytes += size;
    }
    if (count === 0) return undefined;
    return {
      ...message,
      sequences: sequences.slice(0, count),
      timeoutsMs: timeoutsMs.slice(0, count),
      sizes: sizes.slice(0, count),
      packed: packed.subarray(0, bytes),
    };
  }
}
