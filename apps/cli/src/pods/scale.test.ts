import { expect, it } from "vitest";
import { scriptedRelease, serving } from "../testing/scripted-release.ts";
import type { PodView } from "./pod-cluster.ts";
import { checkJoining, planScale } from "./scale.ts";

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

it("deletes a leftover claim only if its member was seen to leave this cluster", async () => {
  const { cluster, release } = await scriptedRelease([serving(["s-0"])]);
  await release.resize(1);
  await release.markClaim("s-1", "another cluster");
  await expect(planScale(cluster, 3)).rejects.toThrow(/delete pvc data-s-1 data-s-2$/);
  await release.markClaim("s-1", "c");
  const { steps, notice } = await planScale(cluster, 2);
  expect(steps.map(({ title }) => title).filter((title) => title.includes("claim"))).toEqual([
    "Delete the data claim of s-1",
  ]);
  expect(notice).toContain("The claims of s-2 stay");
});

it("ends by storing the number of voters, unless a sync has changed the pods", async () => {
  const { cluster, release, server } = await scriptedRelease([serving(), serving(), serving()]);
  const { finish } = await planScale(cluster, 3);
  await finish?.();
  expect(server("s-0").seen.at(-1)).toMatchObject({ url: "/v1/sys/plan", body: '{"voters":3}' });
  server("s-0").routes = { ...serving(), "POST /v1/sys/plan": [403, { errors: [] }] };
  await expect(finish?.()).rejects.toThrow("strongroom write sys/plan voters=3");
  await release.resize(2);
  await expect(finish?.()).rejects.toThrow("now has 2 pods, not 3");
});
