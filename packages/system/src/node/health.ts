/**
 * `sys/health`, for load balancers. The codes are Vault's with two differences: an unsealed follower returns 200 with
 * `standby: true`, because it serves all requests, and a node without a leader, with damaged data or that cannot audit
 * returns 503. `standbycode` and `haunhealthycode` override them.
 */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { ClusterSummary, SealStatus } from "@strongroom/core/node";
import { coerceField, invalidField } from "@strongroom/logical";
import { CorruptRowError, TableReadError } from "@strongroom/storage";
import { API_VERSION } from "../common/api-version.ts";
import { membersDigest } from "./members.ts";

const CODES = {
  activecode: { type: "int", default: 200, description: "Status for the leader." },
  standbycode: { type: "int", default: 200, description: "Status for an unsealed follower." },
  sealedcode: { type: "int", default: 503, description: "Status for a sealed node." },
  uninitcode: { type: "int", default: 501, description: "Status for an uninitialised node." },
  haunhealthycode: {
    type: "int",
    default: 503,
    description:
      "Status for an unsealed node that cannot reach a leader, cannot write its audit records, or has damaged data.",
  },
  removedcode: { type: "int", default: 530, description: "Status for a node that was removed from the cluster." },
} as const;

export function healthPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { seal, barrier, store, cluster, clock, version, audit, auditDevices } = dependencies;
  return defineSystemPath({
    pattern: "health",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {
      ...CODES,
      standbyok: {
        type: "string",
        description: "Return the leader's status for an unsealed follower; the name without a value means true.",
        default: "false",
      },
      perfstandbyok: { type: "string", description: "This parameter is ignored." },
    },
    operations: {
      read: {
        summary: "Show the health of this node.",
        handler: async (_context, fields) => {
          for (const name of Object.keys(CODES) as CodeName[]) {
            const value = fields.get(name);
            if (value < 200 || value > 599) throw invalidField(`${name} must be a status code from 200 to 599`);
          }
          const standbyOk = isSet("standbyok", fields.get("standbyok"));
          const recorded = await seal.status().catch((error: unknown) => {
            if (!(error instanceof TableReadError || error instanceof CorruptRowError)) throw error;
            cluster.damageMet();
          });
          const status: SealState = recorded ?? { initialized: true, sealed: barrier.sealed };
          const leader = store.isLeaderNode();
          const { diskLow, contact, members, ...replica } = await cluster.status();
          const dataDamaged = replica.dataDamaged === true || recorded === undefined;
          const code = codeName(status, { contact, isFaulty: dataDamaged || audit.isUnavailable }, leader || standbyOk);
          const identity =
            status.sealed || status.clusterId === undefined
              ? {}
              : {
                  cluster_name: status.clusterName ?? "",
                  cluster_id: status.clusterId,
                  members_digest: membersDigest(status.clusterId, members),
                };
          return {
            kind: "data",
            status: fields.get(code),
            data: {
              initialized: status.initialized,
              sealed: status.sealed,
              standby: status.sealed || !leader,
              performance_standby: false,
              replication_performance_mode: "disabled",
              replication_dr_mode: "disabled",
              server_time_utc: Math.floor(clock.wallMs() / 1000),
              version: API_VERSION,
              strongroom_version: version,
              ha_connection_healthy: contact === "ok",
              removed_from_cluster: contact === "removed",
              data_damaged: dataDamaged,
              disk_low: diskLow === true,
              audit_devices_failing: auditDevices.statuses().filter(({ error }) => error !== "").length,
              ...(audit.isUnavailable && { audit_unavailable: true }),
              ...(status.problem === undefined ? {} : { unseal_problem: status.problem }),
              ...identity,
            },
          };
        },
      },
    },
    synopsis: "The health of this node.",
    description:
      "This path accepts GET and HEAD. The status code shows the node's state; parameters can override each code.",
  });
}

/** The condition that determines the status code: the first one that keeps this node from serving, or its role. */
function codeName(
  seal: SealState,
  { contact, isFaulty }: Pick<ClusterSummary, "contact"> & { readonly isFaulty: boolean },
  countsAsActive: boolean,
): CodeName {
  if (!seal.initialized) return "uninitcode";
  if (contact === "removed") return "removedcode";
  if (seal.sealed) return "sealedcode";
  if (contact !== "ok" || isFaulty) return "haunhealthycode";
  return countsAsActive ? "activecode" : "standbycode";
}

/** Load balancers send `?standbyok` without a value. Throws `LogicalError` for anything that is not a boolean. */
function isSet(name: string, given: string): boolean {
  return given === "" || coerceField("bool", name, given) === true;
}

type CodeName = keyof typeof CODES;
type SealState = Pick<SealStatus, "initialized" | "sealed" | "problem" | "clusterId" | "clusterName">;
