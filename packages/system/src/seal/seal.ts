/** `sys/seal`: seals this node by removing its keys from memory. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function sealPath({ dependencies, keyKeeper }: Pick<CoreServices, "dependencies" | "keyKeeper">): SystemPath {
  return defineSystemPath({
    pattern: "seal",
    effect: "session",
    access: "sudo",
    run: "effect",
    operations: {
      update: {
        summary: "Seal this node.",
        handler: async () => {
          await dependencies.seal.seal();
          keyKeeper.clear();
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Seal this node.",
    description:
      "Removes the keys from this node's memory; it still votes and replicates. The other nodes stay unsealed.",
  });
}
