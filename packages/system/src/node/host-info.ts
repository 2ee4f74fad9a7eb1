/** `sys/host-info`: the machine that this node runs on. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp } from "@strongroom/logical";

export function hostInfoPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "host-info",
    access: "policy",
    run: "effect",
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
