import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { MetricsRegistry } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it, vi } from "vitest";
import { watchRecoveryKey } from "./self-initialization.ts";

it.each([
  ["recovery-key", true],
  ["recovery-key", false],
  ["before-recovery-1/recovery-key", false],
])("has a condition while %s exists (written after the start: %s)", (name, isNew) => {
  const [dataDirectory, time, metrics] = [temporaryDirectory(), new VirtualTime(), new MetricsRegistry()];
  const [file, created] = [join(dataDirectory, name), vi.spyOn(metrics, "condition")];
  const subjects = () => {
    time.advance(2000);
    return created.mock.results[0]?.value.state().subjects;
  };
  mkdirSync(dirname(file), { recursive: true });
  if (!isNew) writeFileSync(file, "key");
  const request = { block: "a", name: "b", operation: "read", path: "sys/mounts", allowFailure: false } as const;
  watchRecoveryKey({ dataDirectory, initialRequests: isNew ? [request] : [] }, { metrics, clock: time, timers: time });
  writeFileSync(file, "key");
  expect(subjects()).toMatchObject([{ name: file }]);
  rmSync(file);
  expect(subjects()).toEqual([]);
});
