/** `sys/config/reload/:subsystem`: one part of SIGHUP's work, for operators who cannot signal the process. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { SUBSYSTEMS } from "@strongroom/core/node";
import { invalid, LogicalError } from "@strongroom/logical";

export function reloadPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const names = SUBSYSTEMS.join(", ");
  return defineSystemPath({
    pattern: "config/reload/:subsystem",
    effect: "session",
    access: "policy",
    run: "effect",
    fields: { subsystem: { type: "string", description: `The subsystem to reload: one of ${names}.` } },
    operations: {
      update: {
        summary: "Reload a subsystem of this node.",
        handler: async (_context, fields) => {
          const subsystem = SUBSYSTEMS.find((name) => name === fields.get("subsystem"));
          if (subsystem === undefined)
            throw new LogicalError("unsupported_path", `unsupported path: the subsystems are ${names}`);
          if (await dependencies.process.reload(subsystem)) return { kind: "empty" };
          throw invalid(`cannot reload ${subsystem}: the node's log has the reason`);
        },
      },
    },
    synopsis: "Reload a subsystem of this node.",
    description: "audit reopens the audit devices, tls reads the certificate files, and log-level reads log_level.",
  });
}
