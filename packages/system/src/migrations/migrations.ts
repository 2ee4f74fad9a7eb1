/** `sys/migrations`: the namespaces whose stored data is not converted yet. */
import { isBehindSeal, isOpen, type Namespace } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { clusterVersionOf } from "@strongroom/storage";
import { lastStepAt } from "./migration.ts";
import { ProgressRows } from "./progress-rows.ts";
import { MIGRATIONS } from "./steps.ts";

const MOST_LISTED = 100;

export function migrationsPath(services: Pick<CoreServices, "dependencies" | "namespaces">): SystemPath {
  const rows = new ProgressRows(services.dependencies.barrier);
  return defineSystemPath({
    pattern: "migrations",
    access: "policy",
    operations: {
      read: {
        summary: "Show how far the conversion of the stored data has come.",
        async handler({ transaction: tx }) {
          const goal = lastStepAt(MIGRATIONS, clusterVersionOf(tx));
          const behind = [...(await rows.behind(tx, services.namespaces.tree(tx, "read"), goal))];
          const { pending = [], waiting = [] } = Object.groupBy(behind, ([each]) =>
            isOpen(each) ? "pending" : "waiting",
          );
          const namespaces = [...pending, ...waiting].slice(0, MOST_LISTED).map(([namespace, step]) => ({
            path: namespace.path,
            step,
            next: MIGRATIONS[step]?.name ?? "",
            state: stateOf(namespace),
          }));
          return { kind: "data", data: { step: goal, pending: pending.length, waiting: waiting.length, namespaces } };
        },
      },
    },
    synopsis: "The conversion of stored data after an upgrade or a restore.",
    description:
      "The leader brings each namespace to step. pending counts the open namespaces that are behind it, and waiting those that " +
      `are sealed or locked. namespaces lists the first ${MOST_LISTED}, each with its last finished step, the name of the next, ` +
      "and its state: running, sealed or locked.",
  });
}

function stateOf(namespace: Namespace): "running" | "sealed" | "locked" {
  if (isOpen(namespace)) return "running";
  return isBehindSeal(namespace) ? "sealed" : "locked";
}
