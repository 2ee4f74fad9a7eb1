/** Finds the links and webhooks that are stopped, or that have no owner. */
import { isBehindSeal } from "../common/namespace.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { StandingService } from "../standing/standing-service.ts";
import { pathTo, type Source } from "./entry.ts";

export function standingSource(standing: StandingService, namespaces: NamespaceStore, keys: NamespaceKeys): Source {
  return {
    kinds: ["stopped_access", "unowned_access"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx, nowMs, viewer } = survey;
      for (const namespace of [survey.namespace, ...namespaces.tree(tx, "read").descendants(survey.namespace)]) {
        const prefix = pathTo(survey, namespace);
        if (prefix === undefined || isBehindSeal(namespace) || !keys.isOpen(namespace)) continue;
        for await (const each of standing.list(tx, namespace, (mount) => viewer.reaches(prefix + mount))) {
          const isStopped = each.state === "stopped";
          if ((!isStopped && each.owner !== undefined) || !viewer.may("read", prefix + each.path)) continue;
          survey.add({
            kind: isStopped ? "stopped_access" : "unowned_access",
            name: prefix + each.path,
            timeMs: nowMs,
            detail: `the ${each.kind} to ${each.destination} ${isStopped ? `is stopped: ${each.reason}` : "has no owner"}`,
          });
        }
      }
    },
  };
}
