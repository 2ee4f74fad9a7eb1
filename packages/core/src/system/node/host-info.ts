/** `sys/host-info`: the machine that this node runs on. */
import { formatTimestamp } from "@strongroom/logical";
import type { CoreServices } from "../services.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";

export function hostInfoPath({ dependencies }: CoreServices): SystemPath {
  return defineSystemPath({
    pattern: "host-info",
    access: "policy",
    run: "effect",
    reply: "envelope",
    fields: {},
    operations: {
      read: {
        summary: "Processors, memory and disk of this node.",
        handler: async () => ({
          kind: "data",
          data: { ...(await dependencies.process.hostInfo()), timestamp: formatTimestamp(dependencies.clock.wallMs()) },
        }),
      },
    },
    synopsis: "The machine that this node runs on.",
    description: "The disk is the file system of the data directory.",
  });
}
