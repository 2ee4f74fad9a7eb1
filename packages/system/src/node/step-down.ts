/** `sys/step-down`: transfers leadership to another voter. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function stepDownPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "step-down",
    effect: "session",
    access: "sudo",
    run: "effect",
    operations: {
      update: {
        summary: "Transfer leadership to another node.",
        handler: async (context) => {
          await dependencies.cluster.stepDown(context.request.deadlineMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Transfer leadership to another node.",
    description: "The most advanced voter takes over. Has no effect on a node that does not lead.",
  });
}
