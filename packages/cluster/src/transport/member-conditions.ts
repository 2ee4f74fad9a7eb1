/** The condition of a node that meets members which it cannot work with. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import { PREVIOUS_RELEASE } from "@strongroom/storage";

export const MEMBER_TOO_OLD: ConditionKind = defineCondition({
  name: "member_too_old",
  isAboutPeers: true,
  severity: "critical",
  scope: "node",
  isPublic: true,
  supersedes: ["no_leader", "member_offline", "no_failure_tolerance"],
  summary: `Members run a release before ${PREVIOUS_RELEASE.name}, so this node does not talk to them.`,
  remedy:
    "Stop all nodes, install this node's release on each, and start them on the same data. If a majority runs this release " +
    "already, do that only on the members named. Otherwise this node has changed no data, and you can also put its old release " +
    'back. See "Upgrade by a full stop" in docs/guides/operate/upgrade.md.',
});
