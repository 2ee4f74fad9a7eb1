/** `sys/storage/raft/join-token`: creates a token that lets one node join. */

import { textJson } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { putJoinOrigin } from "@strongroom/core/token";
import { invalidField } from "@strongroom/logical";

const DEFAULT_TTL_SECONDS = 600;
const MAX_TTL_SECONDS = 86_400;

export function raftJoinTokenPath(services: Pick<CoreServices, "dependencies" | "tokens">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/join-token",
    effect: { class: "credential", withoutObject: "no other route lets a token admit a node" },
    access: "sudo",
    run: "effect",
    fields: {
      ttl: {
        type: "duration",
        description: "Lifetime. One above ten minutes is shortened to that.",
        default: DEFAULT_TTL_SECONDS,
      },
      name: { type: "string", description: "Restricts the token to this node name." },
      cidr: { type: "string", description: "Restricts the token to this network." },
      open: { type: "bool", description: "Unseal the node when it joins.", default: false },
    },
    operations: {
      update: {
        summary: "Create a join token.",
        handler: async (context, fields) => {
          const ttlSeconds = fields.get("ttl");
          if (ttlSeconds < 1 || ttlSeconds > MAX_TTL_SECONDS) {
            throw invalidField(`ttl must be between 1 s and ${MAX_TTL_SECONDS} s`);
          }
          const nodeName = fields.get("name");
          const cidr = fields.get("cidr");
          const { token, expiresAtMs } = await services.dependencies.cluster.createJoinToken({
            ttlSeconds,
            ...(nodeName === undefined ? {} : { nodeName }),
            ...(cidr === undefined ? {} : { cidr }),
            open: fields.get("open"),
            alongside: (tx, { key, ...end }) =>
              putJoinOrigin(services, tx, key, {
                ...end,
                origin: context.origin(),
                sinceMs: context.token.creationTimeMs,
              }),
            deadlineMs: context.request.deadlineMs,
          });
          const data = { token: textJson(token.expose()), expiration: new Date(expiresAtMs).toISOString() };
          token.wipe();
          return { kind: "data", data };
        },
      },
    },
    synopsis: "Create a join token.",
    description:
      "Valid for one node, and until its creator is offboarded or loses the timed access that allowed it. Only its HMAC is stored.",
  });
}
