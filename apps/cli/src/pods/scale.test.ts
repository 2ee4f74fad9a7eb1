import { expect, it } from "vitest";
import type { PodView } from "./pod-cluster.ts";
import { checkJoining } from "./scale.ts";

function check(state: PodView["state"], clusterId: string | undefined, joining = ["p-1"]): void {
  const serving = { pod: "p-0", state: "serving", text: "", hasLeader: true, clusterId: "own" } as const;
  checkJoining(joining, [serving, { pod: "p-1", state, text: state, hasLeader: false, clusterId }], "replace POD");
}

it.each([
  ["sealed", undefined],
  ["damaged", undefined],
  ["leaderless", "other"],
] as const)("keeps the data of a pod that is %s and not a member", (state, clusterId) => {
  expect(() => check(state, clusterId)).toThrow(/another cluster: p-1 .*\n.*replace POD/);
  expect(() => check(state, clusterId, [])).not.toThrow();
});

it.each([
  ["empty", undefined],
  ["removed", undefined],
  ["leaderless", "own"],
] as const)("lets a pod join that is %s", (state, clusterId) => {
  expect(() => check(state, clusterId)).not.toThrow();
});
