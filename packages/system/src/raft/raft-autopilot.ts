/** `sys/storage/raft/autopilot/…`: the health of the members, and the autopilot configuration. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import {
  type AutopilotSettings,
  type ClusterMember,
  type ClusterSummary,
  currentAutopilotSettings,
  memberName,
  readAutopilotSettings,
  writeAutopilotSettings,
} from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import {
  type FieldSchema,
  type FieldSchemas,
  type Fields,
  formatDuration,
  invalid,
  invalidField,
  noEffect,
} from "@strongroom/logical";

/** Minimum time of silence before a member counts as dead. */
const LEAST_DEAD_SECONDS = 60;

export const DR_OPERATION_TOKEN: FieldSchema = { ...noEffect("string", "There is no replication."), secret: true };

const FIELDS = {
  cleanup_dead_servers: { type: "bool", description: "Remove members that were silent for too long." },
  last_contact_threshold: { type: "duration", description: "Silence after which a member is unhealthy." },
  dead_server_last_contact_threshold: {
    type: "duration",
    description: "Silence after which a member can be removed; at least 1m.",
  },
  max_trailing_logs: { type: "int", description: "Log entries that a healthy member may lag behind." },
  min_quorum: { type: "int", description: "Minimum number of voters to keep when removing dead servers." },
  server_stabilization_time: {
    type: "duration",
    description: "Time that a learner must be healthy before it is promoted.",
  },
  disable_upgrade_migration: { type: "bool", lacking: "no-effect", description: "Members are upgraded in place." },
  dr_operation_token: DR_OPERATION_TOKEN,
} as const satisfies FieldSchemas;

export function raftAutopilotConfigurationPath({
  dependencies: { barrier },
}: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/autopilot/configuration",
    object: { noun: "autopilot settings" },
    access: "policy",
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the autopilot configuration.",
        handler: ({ transaction }) => {
          return { kind: "data", data: settingsBody(readAutopilotSettings(transaction, barrier)) };
        },
      },
      update: {
        summary: "Change the autopilot configuration; the other settings are kept.",
        handler: ({ transaction }, fields) => {
          const settings = changed(readAutopilotSettings(transaction, barrier), fields);
          writeAutopilotSettings(transaction, barrier, settings);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The autopilot configuration.",
    description: "Learners that have caught up become voters; members that are silent for very long can be removed.",
  });
}

export function raftAutopilotStatePath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { cluster, store, barrier } = dependencies;
  return defineSystemPath({
    pattern: "storage/raft/autopilot/state",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the members' health, as the leader sees it.",
        handler: async () => {
          const status = await cluster.leaderStatus();
          return { kind: "data", data: stateBody(status, currentAutopilotSettings(store, barrier)) };
        },
      },
    },
    synopsis: "The members' health.",
    description: "failure_tolerance is the number of healthy voters that can fail before the cluster loses its quorum.",
  });
}

function settingsBody(settings: AutopilotSettings): JsonMembers {
  return {
    cleanup_dead_servers: settings.cleanupDeadServers,
    dead_server_last_contact_threshold: duration(settings.deadServerMs),
    disable_upgrade_migration: false,
    last_contact_threshold: duration(settings.lastContactMs),
    max_trailing_logs: settings.maxTrailingLogs,
    min_quorum: settings.minQuorum,
    server_stabilization_time: duration(settings.stabilizationMs),
  };
}

function changed(settings: AutopilotSettings, fields: Fields<typeof FIELDS>): AutopilotSettings {
  const ms = (seconds: number | undefined, before: number): number => (seconds === undefined ? before : seconds * 1000);
  const deadSeconds = fields.get("dead_server_last_contact_threshold");
  if (deadSeconds !== undefined && deadSeconds < LEAST_DEAD_SECONDS) {
    throw invalidField("dead_server_last_contact_threshold should not be less than 1m");
  }
  const after: AutopilotSettings = {
    cleanupDeadServers: fields.get("cleanup_dead_servers") ?? settings.cleanupDeadServers,
    lastContactMs: ms(fields.get("last_contact_threshold"), settings.lastContactMs),
    deadServerMs: ms(deadSeconds, settings.deadServerMs),
    maxTrailingLogs: fields.get("max_trailing_logs") ?? settings.maxTrailingLogs,
    minQuorum: fields.get("min_quorum") ?? settings.minQuorum,
    stabilizationMs: ms(fields.get("server_stabilization_time"), settings.stabilizationMs),
  };
  if (after.maxTrailingLogs < 0 || after.minQuorum < 0) {
    throw invalidField("max_trailing_logs and min_quorum cannot be negative");
  }
  if (after.cleanupDeadServers && after.minQuorum < 3) {
    throw invalid("min_quorum must be set to at least 3 if cleanup_dead_servers is enabled");
  }
  return after;
}

function stateBody(status: ClusterSummary, settings: AutopilotSettings): JsonMembers {
  const healthy = (member: ClusterMember): boolean =>
    member.lastContactMs <= settings.lastContactMs &&
    (member.match === undefined || member.match + settings.maxTrailingLogs >= status.commitIndex);
  const voters = status.members.filter(({ voter }) => voter);
  const majority = Math.floor(voters.length / 2) + 1;
  const tolerance = Math.max(0, voters.filter(healthy).length - majority);
  const servers = status.members.map((member): [string, JsonMembers] => [
    memberName(member),
    {
      address: member.clusterAddress,
      healthy: healthy(member),
      id: memberName(member),
      last_contact: duration(member.lastContactMs),
      last_index: member.match ?? 0,
      last_term: status.term,
      name: memberName(member),
      node_status: member.online ? "alive" : "failed",
      node_type: member.voter ? "voter" : "non-voter",
      status: member.leader ? "leader" : member.voter ? "voter" : "non-voter",
      version: "",
    },
  ]);
  const nonVoters = status.members.filter(({ permanentNonVoter }) => permanentNonVoter);
  const leader = status.members.find((member) => member.leader);
  return {
    failure_tolerance: tolerance,
    healthy: status.members.every(healthy),
    leader: leader === undefined ? "" : memberName(leader),
    ...(nonVoters.length === 0 ? {} : { non_voters: nonVoters.map(memberName) }),
    optimistic_failure_tolerance: tolerance,
    servers: Object.fromEntries(servers),
    voters: voters.map(memberName),
  };
}

/** In Go's format, in milliseconds. */
function duration(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)}ms` : formatDuration(Math.round(ms / 1000));
}
