/** The machine of a node, with the member names that Vault's `sys/host-info` has. */
import { statfs } from "node:fs/promises";
import { cpus, freemem, hostname, machine, platform, release, totalmem, uptime } from "node:os";
import type { JsonMembers } from "@strongroom/core";
import type { Clock } from "@strongroom/runtime";

export async function hostInfo(dataDirectory: string, clock: Clock): Promise<JsonMembers> {
  const processors = cpus();
  const { frsize, blocks, bavail } = await statfs(dataDirectory);
  return {
    cpu: processors.map(({ model, speed }, cpu) => ({ cpu, modelName: model, mhz: speed })),
    cpu_times: processors.map(({ times }, cpu) => ({
      cpu: `cpu${cpu}`,
      user: times.user / 1000,
      system: times.sys / 1000,
      idle: times.idle / 1000,
      nice: times.nice / 1000,
      irq: times.irq / 1000,
    })),
    disk: [{ path: dataDirectory, ...usage({ total: blocks * frsize, free: bavail * frsize }) }],
    host: {
      hostname: hostname(),
      uptime: Math.round(uptime()),
      bootTime: Math.round(clock.wallMs() / 1000 - uptime()),
      os: platform(),
      kernelVersion: release(),
      kernelArch: machine(),
    },
    memory: { available: freemem(), ...usage({ total: totalmem(), free: freemem() }) },
  };
}

function usage({ total, free }: { readonly total: number; readonly free: number }): JsonMembers {
  const used = total - free;
  return { total, free, used, usedPercent: total === 0 ? 0 : (100 * used) / total };
}
