/** `sys/mounts` and `sys/auth`: lists of all mounts. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import type { MountCategory } from "../common/mount-change.ts";
import { mountEntries } from "./mount.ts";
import { mountBodies } from "./mount-body.ts";

export function mountsPath({ mounts }: Pick<CoreServices, "mounts">, category: MountCategory): SystemPath {
  const auth = category === "auth";
  return defineSystemPath({
    pattern: auth ? "auth" : "mounts",
    access: "policy",
    reply: "top-level",
    operations: {
      read: {
        summary: auth ? "All auth methods." : "All secrets engines.",
        handler: (context) => {
          const entries = mountEntries(mounts, context.transaction, category).map((entry) => mounts.asWritten(entry));
          return { kind: "data", data: mountBodies(entries, auth ? AUTH_PREFIX : "") };
        },
      },
    },
    synopsis: auth ? "All auth methods." : "All secrets engines.",
    description: "The response maps the path of each mount to its settings.",
  });
}
