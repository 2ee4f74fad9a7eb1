/** `sys/conditions`: what is wrong with this node and with the cluster, each with its remedy. */
import { defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { viewerOf } from "../access/viewer.ts";
import type { ConditionList } from "./condition-list.ts";
import type { WalkServices } from "./open-objects.ts";
import { openSettingConditions } from "./open-setting-conditions.ts";

export function conditionsPath(
  services: WalkServices,
  systems: () => readonly SystemBackend[],
  list: ConditionList,
): SystemPath {
  return defineSystemPath({
    pattern: "conditions",
    access: "authenticated",
    conditions: openSettingConditions(services, systems),
    publicPart: {
      withoutToken: true,
      read: async ({ token }) => ({ kind: "data", data: await list.forAnyone({ hasToken: token !== undefined }) }),
    },
    operations: {
      read: {
        summary: "List the open conditions.",
        async handler({ transaction: tx, token, namespace, nowMs }) {
          const viewer = viewerOf(services, systems(), tx, token);
          return { kind: "data", data: await list.forToken({ tx, namespace, nowMs, viewer }) };
        },
      },
    },
    synopsis: "What is wrong with this node and with the cluster, and the remedies.",
    description:
      "A client without a token gets the kinds of the node's own conditions. So does every client of a node that is sealed or " +
      "has no leader. Any token gets the conditions of the objects that it may read, and one that may read this path gets all, " +
      "also those of the other members, which have the field member. " +
      "A namespace has only the conditions of its own objects and of those below it. unseen says what the list leaves out.",
  });
}
