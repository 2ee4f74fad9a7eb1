/** `sys/config/state/sanitized`: this node's configuration without its secrets. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function sanitizedStatePath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "config/state/sanitized",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the configuration of this node.",
        handler: () => ({ kind: "data", data: dependencies.process.configuration() }),
      },
    },
    synopsis: "The configuration of this node.",
    description: "Includes defaults and settings from the environment. Omits keys, tokens and the settings of seals.",
  });
}
