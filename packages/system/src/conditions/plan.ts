/** `sys/plan`: what the operator wants the cluster to be. */

import { isIP } from "node:net";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { readPlan, writePlan } from "@strongroom/core/node";
import { invalid } from "@strongroom/logical";
import { namedTrash } from "../common/named-trash.ts";
import { planConditions } from "./plan-conditions.ts";

const MAX_VOTERS = 99;
const MAX_NAMES = 50;

export function planPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { barrier } = dependencies;
  const trash = namedTrash({
    noun: "plan of the cluster",
    path: () => "plan",
    find: (tx) => readPlan(tx, barrier),
    put: ({ transaction }, _name, plan) => writePlan(transaction, barrier, plan),
  });
  return defineSystemPath({
    pattern: "plan",
    object: { noun: "plan of the cluster", stays: "It describes the machines of its own cluster" },
    trash,
    access: "sudo",
    conditions: planConditions(dependencies),
    fields: {
      voters: { type: "int", description: `The number of voters, at most ${MAX_VOTERS}. 0 allows any.` },
      tls_names: {
        type: "comma-string-slice",
        description: `Up to ${MAX_NAMES} host names and IP addresses for which each member must have a certificate.`,
      },
      shared_backups: {
        type: "bool",
        description: "Backups must be scheduled, and each member must be able to read the newest of each schedule.",
      },
    },
    operations: {
      read: {
        summary: "Show the plan.",
        handler({ transaction }) {
          const plan = readPlan(transaction, barrier);
          if (plan === undefined) return { kind: "not-found" };
          const data = { voters: plan.voters, tls_names: plan.tlsNames, shared_backups: plan.sharedBackups };
          return { kind: "data", data };
        },
      },
      update: {
        summary: "Change the given fields of the plan.",
        handler({ transaction: tx }, fields) {
          const before = readPlan(tx, barrier) ?? { voters: 0, tlsNames: [], sharedBackups: false };
          const voters = fields.get("voters") ?? before.voters;
          if (voters < 0 || voters > MAX_VOTERS) throw invalid(`voters must be between 0 and ${MAX_VOTERS}`);
          const tlsNames = fields.get("tls_names") ?? before.tlsNames;
          if (tlsNames.length > MAX_NAMES || !tlsNames.every(isHost))
            throw invalid(
              `tls_names takes up to ${MAX_NAMES} host names or IP addresses, without a port or a wildcard`,
            );
          const sharedBackups = fields.get("shared_backups") ?? before.sharedBackups;
          writePlan(tx, barrier, { voters, tlsNames, sharedBackups });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete the plan, which ends its conditions.",
        handler(context) {
          trash.keep(context, "");
          writePlan(context.transaction, barrier, undefined);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "What the cluster should be.",
    description:
      "Each difference from the plan is a condition. Certificates of the cluster's own CA get its tls_names; it changes " +
      "nothing else. With any plan, all members must run one release, and the writer of a backup must still be able to read it.",
  });
}

/** A certificate cannot name the zone of an IPv6 address. */
function isHost(name: string): boolean {
  return isIP(name) ? !name.includes("%") : /^\w[\w.-]{0,252}$/.test(name);
}
