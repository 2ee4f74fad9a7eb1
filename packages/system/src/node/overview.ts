/** `sys/overview`: all members with their roles, versions, disks and counts of requests, once or as a stream. */

import { type CoreDependencies, type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type ClusterMember, memberName, memberProgress, vitalsOf } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { requireRequest } from "@strongroom/core/streams";
import { sleep } from "@strongroom/runtime";

const PAUSE_MS = 1_000;

export function overviewPath({ dependencies, streams }: Pick<CoreServices, "dependencies" | "streams">): SystemPath {
  return defineSystemPath({
    pattern: "overview",
    access: "policy",
    run: "effect",
    fields: { follow: { type: "bool", description: "Send a new overview each second.", default: false } },
    operations: {
      read: {
        summary: "Show the state and the load of all nodes.",
        handler: async (context, fields) => {
          if (!fields.get("follow")) return { kind: "data", data: await overviewOf(dependencies) };
          const withAccess = streams.admit(context);
          return streams.respond({
            account: context.account,
            authorize: () =>
              withAccess((acl) => requireRequest(acl, context.request, { sudo: false, fields: fields.schemas })),
            source: (signal) => overviews(dependencies, signal),
          });
        },
      },
    },
    synopsis: "The state and the load of all nodes.",
    description:
      "Roles and lag are the leader's view. vitals is each node's own report, or null if the node does not answer. " +
      "With follow, the response is a WebSocket, or has one JSON object a line.",
  });
}

async function* overviews(dependencies: CoreDependencies, signal: AbortSignal): AsyncGenerator<JsonMembers, void> {
  while (!signal.aborted) {
    // The leader cannot be asked during an election.
    yield await overviewOf(dependencies).then(
      (overview) => ({ type: "overview", ...overview }),
      () => ({ type: "no_leader" }),
    );
    await sleep(dependencies.timers, PAUSE_MS, signal);
  }
}

async function overviewOf(dependencies: CoreDependencies): Promise<JsonMembers> {
  const { cluster, process, clock } = dependencies;
  const { members, commitIndex, term } = await cluster.leaderStatus();
  const ask = process.vitalsOf ?? (() => vitalsOf({ ...dependencies, hostInfo: () => process.hostInfo() }));
  const nodeOf = async (member: ClusterMember): Promise<JsonMembers> => ({
    name: memberName(member),
    api_address: member.apiAddress,
    leader: member.leader,
    voter: member.voter,
    ...memberProgress(member, commitIndex),
    vitals: (member.online ? await ask(member.nodeId) : undefined) ?? null,
  });
  const voters = members.filter(({ voter }) => voter);
  const majority = Math.floor(voters.length / 2) + 1;
  return {
    term,
    failure_tolerance: Math.max(0, voters.filter(({ online }) => online).length - majority),
    time_ms: clock.wallMs(),
    nodes: await Promise.all(members.map(nodeOf)),
  };
}
