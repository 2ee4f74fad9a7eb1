/** `grpc.health.v1.Health`: a node serves if `sys/health` returns 200. */
import { type DescService, type Health, ServingStatus, SysService } from "@strongroom/proto";
import { sleep, type Timers } from "@strongroom/runtime";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { GrpcRefusal } from "./errors.ts";

const POLL_MS = 1000;

export function healthHandlers(
  core: CoreCaller,
  services: readonly DescService[],
  timers: Timers,
): Handlers<typeof Health> {
  async function statusOf(service: string, call: Call): Promise<ServingStatus> {
    if (service === SysService.typeName) return ServingStatus.SERVING;
    if (service !== "" && !services.some(({ typeName }) => typeName === service)) return ServingStatus.SERVICE_UNKNOWN;
    const result = await core.callWithoutToken(call, { operation: "read", path: "sys/health" });
    return result.kind === "plain" && result.status === 200 ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  return {
    async check({ service }, call) {
      const status = await statusOf(service, call);
      if (status === ServingStatus.SERVICE_UNKNOWN) throw new GrpcRefusal("not_found", "there is no such service");
      return { status };
    },

    async *watch({ service }, call) {
      let sent: ServingStatus | undefined;
      while (!call.signal.aborted) {
        const status = await statusOf(service, { ...call, deadlineMs: core.deadlineFrom(Number.POSITIVE_INFINITY) });
        if (status !== sent) yield { status };
        sent = status;
        await sleep(timers, POLL_MS, call.signal);
      }
    },
  };
}
