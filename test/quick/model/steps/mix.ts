/**
 * Chooses the kinds of steps of a run. A fault where features meet needs several steps in a certain order, and a run with
 * all kinds would seldom take them. So each run has the groups of one theme, and a few others by chance.
 */

import { SeededRandom } from "@strongroom/runtime/testing";
import { ADMINISTRATION_STEPS } from "./administration.ts";
import { APPROVAL_STEPS } from "./approvals.ts";
import { LOCK_STEPS, SEAL_STEPS } from "./closures.ts";
import { CLUSTER_STEPS, WAIT } from "./cluster.ts";
import { COPY_STEPS } from "./copies.ts";
import { CREATION_STEPS } from "./created-tokens.ts";
import { INVITATION_STEPS } from "./invitations.ts";
import { LEASE_STEPS } from "./leases.ts";
import { MEMBERSHIP_STEPS } from "./memberships.ts";
import { MERGE_STEPS } from "./merges.ts";
import { MOVE_STEPS } from "./moves.ts";
import { NOTICE_STEPS } from "./notices.ts";
import { OFFBOARD_WITH_TRASH, OFFBOARDING_STEPS } from "./offboarding.ts";
import { ENABLE_ENTITY, PEOPLE_STEPS } from "./people.ts";
import { POLICY_STEPS } from "./policies.ts";
import { READ_STEPS, WRITE } from "./reads.ts";
import { REFERENCE_STEPS } from "./references.ts";
import { SECRET_ID_STEPS } from "./secret-ids.ts";
import { SHARING_STEPS } from "./sharing.ts";
import { SNAPSHOT_STEPS } from "./snapshots.ts";
import { LINK_STEPS, STANDING_STEPS, WEBHOOK_STEPS } from "./standing.ts";
import type { StepKind } from "./step.ts";
import { LOG_IN, REVOCATION_STEPS } from "./tokens.ts";
import { TRASH_STEPS } from "./trash.ts";
import { WATCH_STEPS } from "./watches.ts";
import { WRAPPING_STEPS } from "./wrapping.ts";

type Group = readonly StepKind[];

export interface Mix {
  readonly theme: readonly Group[];
  /** The groups of the theme, and its guests. */
  readonly groups: readonly Group[];
  readonly kinds: readonly StepKind[];
}

/** The chance of a group to join a theme that lacks it. */
const GUEST_PERCENT = 10;
/** The chance of each kind of withdrawal to be part of a run. */
const WITHDRAWAL_PERCENT = 50;

const ALWAYS: Group = [LOG_IN, WRITE, ENABLE_ENTITY, ...CLUSTER_STEPS];
/** For themes with jobs, which run only during a wait. */
const MORE_TIME: Group = [WAIT];
const WITHDRAWALS = [POLICY_STEPS, PEOPLE_STEPS, REVOCATION_STEPS, LOCK_STEPS, SEAL_STEPS];
const DELEGATIONS = [WEBHOOK_STEPS, REFERENCE_STEPS];

/** The seeds that end in 8 take these in turn. */
const INVITING: readonly (readonly Group[])[] = [
  [INVITATION_STEPS, OFFBOARDING_STEPS, PEOPLE_STEPS, REVOCATION_STEPS, CREATION_STEPS],
  [INVITATION_STEPS, MEMBERSHIP_STEPS, CREATION_STEPS, LEASE_STEPS, MORE_TIME],
];

const THEMES: Readonly<Record<string, readonly Group[]>> = {
  reads: [...WITHDRAWALS, READ_STEPS, COPY_STEPS, SNAPSHOT_STEPS, WRAPPING_STEPS, WATCH_STEPS],
  delegations: [...WITHDRAWALS, ...DELEGATIONS, LINK_STEPS, STANDING_STEPS, MORE_TIME],
  "timed tokens": [MEMBERSHIP_STEPS, CREATION_STEPS, LEASE_STEPS, MERGE_STEPS, MORE_TIME],
  "timed leases": [MEMBERSHIP_STEPS, LEASE_STEPS, MERGE_STEPS, LOCK_STEPS],
  "timed delegations": [MEMBERSHIP_STEPS, CREATION_STEPS, ...DELEGATIONS, WRAPPING_STEPS, NOTICE_STEPS, MORE_TIME],
  gates: [APPROVAL_STEPS, CREATION_STEPS, MERGE_STEPS, ADMINISTRATION_STEPS],
  leavers: [OFFBOARDING_STEPS, SECRET_ID_STEPS, CREATION_STEPS, ...DELEGATIONS, WRAPPING_STEPS, NOTICE_STEPS],
};

/** The seeds that end in 5 take these in turn. */
const SHARING: readonly (readonly Group[])[] = [
  [SHARING_STEPS, POLICY_STEPS, PEOPLE_STEPS, READ_STEPS, COPY_STEPS, WATCH_STEPS],
  [SHARING_STEPS, PEOPLE_STEPS, OFFBOARDING_STEPS, READ_STEPS, MORE_TIME],
  [SHARING_STEPS, PEOPLE_STEPS, MERGE_STEPS, MEMBERSHIP_STEPS, READ_STEPS, MORE_TIME],
];

const UNDOING = [TRASH_STEPS, PEOPLE_STEPS, OFFBOARDING_STEPS, [OFFBOARD_WITH_TRASH]];
/** One seed in twenty takes these in turn. */
const RESTORING: readonly (readonly Group[])[] = [
  [...UNDOING, POLICY_STEPS, READ_STEPS],
  [...UNDOING, SECRET_ID_STEPS, READ_STEPS],
  [...UNDOING, ...DELEGATIONS, MORE_TIME],
  [...UNDOING, SHARING_STEPS, READ_STEPS],
];

/** Consecutive seeds take the themes in turn. Those that end in 5 share folders, and one in twenty moves secrets. */
export function mixOf(seed: number): Mix {
  if (seed % 20 === 17) return { theme: [MOVE_STEPS], groups: [MOVE_STEPS], kinds: [...CLUSTER_STEPS, ...MOVE_STEPS] };
  const sharing = seed % 10 === 5 ? SHARING[Math.floor(seed / 10) % SHARING.length] : undefined;
  if (sharing) return { theme: sharing, groups: sharing, kinds: [...ALWAYS, ...sharing.flat()] };
  const restoring = seed % 20 === 9 ? RESTORING[Math.floor(seed / 20) % RESTORING.length] : undefined;
  if (restoring) return { theme: restoring, groups: restoring, kinds: [...ALWAYS, ...restoring.flat()] };
  const random = new SeededRandom(seed);
  const themes = Object.values(THEMES);
  const inviting = seed % 10 === 8 ? INVITING[Math.floor(seed / 10) % INVITING.length] : undefined;
  if (inviting) return { theme: inviting, groups: inviting, kinds: [...ALWAYS, ...inviting.flat()] };
  const theme = themes[seed % themes.length] ?? [];
  const groups = [...new Set(themes.flat())].filter((group) => theme.includes(group) || random.chance(GUEST_PERCENT));
  const kinds = groups.flat().filter(({ withdraws }) => !withdraws || random.chance(WITHDRAWAL_PERCENT));
  return { theme, groups, kinds: [...ALWAYS, ...kinds] };
}
