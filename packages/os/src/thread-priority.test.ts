import { once } from "node:events";
import { getPriority } from "node:os";
import { Worker } from "node:worker_threads";
import { describe, expect, it } from "vitest";
import { SYSTEM } from "./name.ts";

describe("lowerThreadPriority", () => {
  it("lowers the priority of its own thread on Linux, and never that of the others", async () => {
    const before = getPriority();
    const code = `
      import(${JSON.stringify(new URL("./thread-priority.ts", import.meta.url))}).then(({ lowerThreadPriority }) => {
        lowerThreadPriority();
        require("node:worker_threads").parentPort.postMessage(require("node:os").getPriority());
      });`;
    const [own] = await once(new Worker(code, { eval: true, execArgv: ["--conditions=source"] }), "message");
    expect([own, getPriority()]).toEqual([SYSTEM === "linux" ? Math.max(before, 10) : before, before]);
  });
});
