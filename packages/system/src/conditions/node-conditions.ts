/**
 * The conditions that follow from a node's seal and from its view of the members. They are derived when a client asks, so they
 * are never out of date and cost an idle node nothing.
 */
import type { CoreDependencies } from "@strongroom/core/endpoint";
import { type ClusterMember, type ClusterSummary, memberName, type SealStatus } from "@strongroom/core/node";
import {
  asError,
  type ConditionKind,
  type ConditionState,
  type ConditionSubject,
  defineCondition,
  formatDuration,
} from "@strongroom/runtime";
import { DATA_DAMAGED } from "@strongroom/storage";

export const NOT_INITIALIZED: ConditionKind = defineCondition({
  name: "not_initialized",
  severity: "warning",
  scope: "node",
  isPublic: true,
  summary: "The node belongs to no cluster yet.",
  remedy:
    "If the cluster exists already, run `sudo strongroom setup -join`, or start the node with a join token from a member. Only for the first node of a new " +
    "cluster, run `strongroom operator init`.",
});

export const SEALED: ConditionKind = defineCondition({
  name: "sealed",
  severity: "critical",
  scope: "node",
  isPublic: true,
  summary: "The node is sealed.",
  remedy:
    "Run `strongroom operator unseal` for each share. If a key service has failed, repair it; the node keeps trying.",
});

export const NO_LEADER: ConditionKind = defineCondition({
  name: "no_leader",
  severity: "critical",
  scope: "node",
  isPublic: true,
  summary: "The node has no contact to a leader, so it serves no requests.",
  remedy:
    "Start the members that it cannot reach, and check the cluster port between all nodes. If a majority is lost for good, " +
    'see "Lost quorum" in docs/guides/operate/repair.md.',
});

export const REMOVED: ConditionKind = defineCondition({
  name: "removed",
  severity: "critical",
  scope: "node",
  isPublic: true,
  supersedes: ["sealed"],
  summary: "The node was removed from the cluster.",
  remedy:
    "Stop it. To use it again, empty its data directory. On a machine from setup, then run `sudo strongroom setup -join` with a line from `strongroom setup join-line`. Elsewhere, start it with a new join token from a member.",
});

export const CLOCK_WRONG: ConditionKind = defineCondition({
  name: "clock_wrong",
  severity: "critical",
  scope: "node",
  summary: "The node's clock differs from that of most voters, so writes through it are refused.",
  remedy:
    "Set the clock of its machine, for example with `timedatectl set-ntp true`. With chrony, run `chronyc makestep`, or a large error takes hours to correct.",
});

export const LOG_TIME_AHEAD: ConditionKind = defineCondition({
  name: "log_time_ahead",
  isAboutPeers: true,
  severity: "critical",
  scope: "node",
  summary: "Most clocks were set back, so the time by which tokens and leases expire is ahead of them.",
  remedy:
    "Check that the clocks of all members are right now. If they are, the difference ends by itself at the time shown. Until " +
    "then, lifetimes are a ninth longer, and tokens, leases and versions show dates that are too late. For a restore, take " +
    "the time from `audit search` or a clock, and not from those dates. Replace what has expired early, and certificates that were issued while the clocks were ahead.",
});

export const MEMBER_OFFLINE: ConditionKind = defineCondition({
  name: "member_offline",
  isAboutPeers: true,
  severity: "warning",
  scope: "node",
  summary: "Members of the cluster do not answer.",
  remedy:
    "Start them, and check the cluster port between the nodes. Remove a member that is lost for good with " +
    "`strongroom operator raft remove-peer SUBJECT`, and join a new one.",
});

export const MEMBER_SEALED: ConditionKind = defineCondition({
  name: "member_sealed",
  isAboutPeers: true,
  severity: "warning",
  scope: "node",
  summary: "Other members are sealed: they vote, but serve no requests.",
  remedy: "Run `strongroom operator unseal` for each share, with the address of a sealed member.",
});

export const MEMBER_TOO_DISTANT: ConditionKind = defineCondition({
  name: "member_too_distant",
  isAboutPeers: true,
  severity: "warning",
  scope: "node",
  isPublic: true,
  summary: "Round trips to other members take too long for the timing profile, so the next election may fail.",
  remedy:
    'Give all nodes the profile "far", which allows round trips of up to 1 s: set heartbeat_interval = "250ms" and ' +
    'election_timeout = "1500ms" in their storage, and restart them one at a time. Up to 200 ms, the profile "default" is ' +
    "enough. Beyond 1 s no profile fits: repair the network, or move the member.",
});

export const NO_FAILURE_TOLERANCE: ConditionKind = defineCondition({
  name: "no_failure_tolerance",
  isAboutPeers: true,
  severity: "critical",
  scope: "node",
  summary: "The cluster cannot afford to lose another voter.",
  remedy: "Start or replace the voters that do not answer. Stop no other node until they are back.",
});

/** A member that is silent for a shorter time may only be busy. */
const OFFLINE_MS = 5_000;
/** A smaller cluster tolerates no failure by design. */
const TOLERANT_VOTERS = 3;
/** The timing profiles that a remedy can name, with the longest round trip of each. */
const PROFILES = [
  { name: "default", roundTripMs: 200 },
  { name: "far", roundTripMs: 1_000 },
] as const;
const OF_CLUSTER_VIEW = [
  NO_LEADER,
  REMOVED,
  DATA_DAMAGED,
  CLOCK_WRONG,
  LOG_TIME_AHEAD,
  MEMBER_OFFLINE,
  MEMBER_SEALED,
  MEMBER_TOO_DISTANT,
  NO_FAILURE_TOLERANCE,
];

export class NodeSurvey {
  readonly #parts: Pick<CoreDependencies, "seal" | "cluster" | "clock">;
  /** Sealing replaces the workers, so a node is sealed since the start of this one. */
  #sealedSinceMs: number | undefined;

  constructor(parts: Pick<CoreDependencies, "seal" | "cluster" | "clock">) {
    this.#parts = parts;
    this.#sealedSinceMs = parts.clock.wallMs();
  }

  /** The view is undefined if the replica does not answer. */
  async look(): Promise<{ readonly states: readonly ConditionState[]; readonly view?: ClusterSummary }> {
    const { seal, cluster, clock } = this.#parts;
    const [status, view] = await Promise.all([seal.status().catch(() => undefined), cluster.status().catch(asError)]);
    const nowMs = clock.wallMs();
    this.#sealedSinceMs = status?.sealed ? (this.#sealedSinceMs ?? nowMs) : undefined;
    const own = status
      ? sealStates(status, this.#sealedSinceMs)
      : [NOT_INITIALIZED, SEALED].map((kind) => ({ kind, subjects: [], doubt: "the seal's record cannot be read" }));
    if (!(view instanceof Error))
      return { states: [...own, ...contactStates(view), ...memberStates(view, nowMs)], view };
    const doubt = "the replica does not answer";
    return { states: [...own, ...OF_CLUSTER_VIEW.map((kind) => ({ kind, subjects: [], doubt }))] };
  }
}

function sealStates({ initialized, sealed, problem }: SealStatus, sinceMs: number | undefined): ConditionState[] {
  return [
    stateOf(NOT_INITIALIZED, !initialized, { sinceMs }),
    stateOf(SEALED, initialized && sealed, { sinceMs, detail: problem && `it cannot unseal itself: ${problem}` }),
  ];
}

function contactStates(view: ClusterSummary): ConditionState[] {
  const { contact, contactSinceMs: sinceMs, dataDamaged, wrongClock, logAhead, members } = view;
  const silent = members.filter(({ online }) => !online);
  const reasons: ConditionSubject[] =
    silent.length === 0
      ? [{ name: "", detail: "it reaches all members, but none of them leads", sinceMs }]
      : silent.map((member) => ({ name: memberName(member), detail: "cannot be reached", sinceMs }));
  const doubt =
    contact === "ok" && view.leaderId === 0 && members.length > 1 ? "it is looking for the leader" : undefined;
  return [
    { kind: NO_LEADER, subjects: contact === "lost" ? reasons : [], doubt },
    stateOf(REMOVED, contact === "removed", { sinceMs }),
    stateOf(DATA_DAMAGED, dataDamaged === true || contact === "damaged", contact === "damaged" ? { sinceMs } : {}),
    {
      doubt,
      ...stateOf(CLOCK_WRONG, wrongClock !== undefined, {
        sinceMs: wrongClock?.sinceMs,
        detail: `it is off by ${Math.round((wrongClock?.offsetMs ?? 0) / 1000)} s`,
      }),
    },
    { kind: LOG_TIME_AHEAD, subjects: logAhead === undefined ? [] : [leadOf(logAhead)], doubt },
  ];
}

function leadOf({ aheadMs, untilMs, sinceMs }: NonNullable<ClusterSummary["logAhead"]>): ConditionSubject {
  const until = new Date(untilMs).toISOString().replace(/\.\d+/, "");
  return { name: "", sinceMs, detail: `it is ${formatDuration(Math.round(aheadMs / 1000))} ahead, until ${until}` };
}

function memberStates({ contact, nodeId: self, members }: ClusterSummary, nowMs: number): ConditionState[] {
  // The other members do not talk to a removed node.
  const known = contact === "removed" ? [] : members;
  const silence = (member: ClusterMember): ConditionSubject => ({
    name: memberName(member),
    sinceMs: nowMs - Math.round(member.lastContactMs),
  });
  const offline = known.filter(({ online, lastContactMs }) => !online && lastContactMs >= OFFLINE_MS);
  const sealed = known.filter(({ nodeId, online, sealed }) => nodeId !== self && online && sealed === true);
  const voters = known.filter(({ voter }) => voter).length;
  const lost = offline.filter(({ voter }) => voter);
  const isAtRisk = voters >= TOLERANT_VOTERS && voters - lost.length <= Math.floor(voters / 2) + 1;
  // A node that has just started cannot know for how long a member has been silent.
  const undecided = known.find((member) => !member.online && !offline.includes(member));
  const doubt = undecided && `${memberName(undecided)} has not answered for a few seconds`;
  return [
    { kind: MEMBER_OFFLINE, subjects: offline.map(silence), doubt },
    {
      kind: MEMBER_SEALED,
      subjects: sealed.map((each) => ({ name: memberName(each), sinceMs: each.sealedSinceMs })),
      doubt,
    },
    { kind: MEMBER_TOO_DISTANT, subjects: known.flatMap(excessDistance), doubt },
    { kind: NO_FAILURE_TOLERANCE, subjects: isAtRisk ? lost.map(silence) : [], doubt },
  ];
}

function excessDistance(member: ClusterMember): ConditionSubject[] {
  const { roundTripMs, tooDistantSinceMs: sinceMs } = member;
  if (roundTripMs === undefined || sinceMs === undefined) return [];
  const profile = PROFILES.find((each) => roundTripMs <= each.roundTripMs);
  const fitting = profile === undefined ? "no profile" : `the profile "${profile.name}"`;
  return [{ name: memberName(member), detail: `${Math.ceil(roundTripMs)} ms, which ${fitting} allows`, sinceMs }];
}

function stateOf(kind: ConditionKind, isOpen: boolean, subject: Omit<ConditionSubject, "name">): ConditionState {
  return { kind, subjects: isOpen ? [{ name: "", ...subject }] : [] };
}
