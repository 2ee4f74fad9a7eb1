import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { temporaryDirectory } from "@strongroom/network/testing";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { expect, it, vi } from "vitest";
import { Supervisor } from "../node/supervisor.ts";
import type { WaitingListener } from "../node/waiting-listener.ts";
import { SharedLog } from "../shared-log.ts";
import { configText, NODE_WORLD, settingsOf } from "../testing/node-config.ts";

it("ends a worker's thread from within, because a termination can abort the process", async () => {
  const exits: Promise<unknown>[] = [];
  const supervisor = await Supervisor.start(settingsOf(await configText(temporaryDirectory())), {
    ...NODE_WORLD,
    metrics: new MetricsRegistry(),
    logger: silentLogger,
    logBuffer: SharedLog.create("error").buffer,
    // The server's own function would change V8's flags for the other tests of this process.
    startThread(name, workerData, { transferList }) {
      const thread = new Worker(new URL(`${name}.ts`, import.meta.url), {
        workerData,
        transferList: [...transferList],
      });
      if (name !== "worker-thread") return thread;
      // Only the supervisor's timeout can then terminate it, which gives the exit code 1.
      vi.spyOn(thread, "terminate").mockResolvedValueOnce(0);
      exits.push(once(thread, "exit"));
      return thread;
    },
    waiting: { close: async () => {} } as WaitingListener,
    certificates: () => ({ listeners: [undefined], grpcListeners: [undefined] }),
    onFatal: (error) => expect.unreachable(error.message),
    onHttpsCertificate: () => {},
    reload: async () => true,
  });
  await supervisor.close();
  expect(await Promise.all(exits)).toEqual([[0]]);
});
