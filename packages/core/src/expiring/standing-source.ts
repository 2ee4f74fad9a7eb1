/** Finds the standing access that is stopped or has no owner, and the references that have lost a source. */
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { StandingService } from "../standing/standing-service.ts";
import { openNamespaces, type Source } from "./entry.ts";

export function standingSource(standing: StandingService, namespaces: NamespaceStore, keys: NamespaceKeys): Source {
  return {
    kinds: ["stopped_access", "unowned_access", "broken_reference"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx, nowMs, viewer } = survey;
      for (const { namespace, prefix } of openNamespaces({ namespaces, namespaceKeys: keys }, survey)) {
        for await (const each of standing.list(tx, namespace, (mount) => viewer.reaches(prefix + mount))) {
          const isStopped = each.state === "stopped";
          if (!viewer.may("read", prefix + each.path)) continue;
          const fault = isStopped ? undefined : await each.fault?.();
          if (fault !== undefined)
            survey.add({ kind: "broken_reference", name: prefix + each.path, timeMs: nowMs, detail: fault });
          if (!isStopped && each.owner !== undefined) continue;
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
