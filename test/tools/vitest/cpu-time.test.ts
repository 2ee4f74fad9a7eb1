import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { cpuSeconds } from "./cpu-time.ts";

/** Uses 0.3 seconds of CPU time, reports that, and waits for the end of its input. */
const WORK = `
  process.title = "a) b";
  while (process.cpuUsage().user < 300_000) for (let i = 0; i < 1e6; i++);
  console.log("done");
  process.stdin.resume();
`;

it("counts the work of a child's child, while that runs and after it has ended", async () => {
  const before = cpuSeconds();
  const child = spawn("sh", ["-c", '"$0" -e "$1"; true', process.execPath, WORK]);
  onTestFinished(() => void child.stdin.end());
  await once(child.stdout, "data");
  expect(cpuSeconds() - before).toBeGreaterThan(0.25);
  child.stdin.end();
  await once(child, "exit");
  expect(cpuSeconds() - before).toBeGreaterThan(0.25);
});
