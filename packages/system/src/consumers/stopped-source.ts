/** Finds the rollouts that a failed or overdue turn holds up, for `sys/expiring` and its metric. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { openNamespaces, type Source } from "@strongroom/core/expiring";
import { allGroups, failureOf, turnStateOf } from "./groups.ts";

export function stoppedRolloutSource(
  services: Pick<CoreServices, "identities" | "namespaceKeys" | "namespaces">,
): Source {
  return {
    kinds: ["stopped_rollout"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx, nowMs, viewer } = survey;
      for (const { namespace, prefix } of openNamespaces(services, survey)) {
        if (!viewer.may("read", `${prefix}sys/rollouts`)) continue;
        for await (const { groups } of allGroups(inNamespace(tx, namespace, () => services.identities.rows.view(tx)))) {
          for (const { name, turns } of groups) {
            const turn = turns.find((each) => turnStateOf(each, nowMs) !== "running");
            if (turn === undefined) continue;
            const detail = `${turn.consumer}: ${failureOf(turn, nowMs) ?? "the turn is overdue"}`;
            survey.add({ kind: "stopped_rollout", name: prefix + name, timeMs: turn.startMs, detail });
          }
        }
      }
    },
  };
}
