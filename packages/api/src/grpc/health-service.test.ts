import { KvService, ServingStatus, SysService } from "@strongroom/proto";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import type { Call, CoreCaller } from "./core-caller.ts";
import { healthHandlers } from "./health-service.ts";

const { SERVING, NOT_SERVING } = ServingStatus;

/** `sys/health` returns the given statuses one after the other. The client leaves with the last one. */
function open(statuses: number[]) {
  const [time, leaving] = [new VirtualTime(), new AbortController()];
  const core = {
    deadlineFrom: () => 0,
    async callWithoutToken() {
      if (statuses.length === 1) leaving.abort();
      else setImmediate(() => time.advance(1000));
      return { kind: "plain", status: statuses.shift() };
    },
  };
  const handlers = healthHandlers(core as unknown as CoreCaller, [KvService], time);
  return { handlers, call: { signal: leaving.signal } as Call };
}

const about = (service: string) => ({ $typeName: "grpc.health.v1.HealthCheckRequest", service }) as const;

describe("the health service", () => {
  it.each([
    ["", 200, SERVING],
    ["", 503, NOT_SERVING],
    [KvService.typeName, 200, SERVING],
    [KvService.typeName, 429, NOT_SERVING],
    [SysService.typeName, 503, SERVING],
  ])("answers a check of %j by the status %i of sys/health", async (service, health, status) => {
    const { handlers, call } = open([health]);
    expect(await handlers.check(about(service), call)).toEqual({ status });
  });

  it("refuses a check of an unknown service", async () => {
    const { handlers, call } = open([200]);
    await expect(handlers.check(about("other"), call)).rejects.toThrow("no such service");
  });

  it("sends a watcher only the changes, until it leaves", async () => {
    const { handlers, call } = open([200, 200, 503, 429, 200]);
    const sent: unknown[] = [];
    for await (const reply of handlers.watch(about(""), call)) sent.push(reply);
    expect(sent).toEqual([SERVING, NOT_SERVING, SERVING].map((status) => ({ status })));
  });
});
