import { expect, it } from "vitest";
import type { PodView } from "./pod-cluster.ts";
import { checkOthers } from "./replace.ts";

type State = PodView["state"];

function check(own: State, others: readonly State[]): void {
  const views = others.map((state, i) => ({ pod: `p-${i}`, state, text: state, hasLeader: true, clusterId: "" }));
  const voters = views.map(({ pod, state }) => ({
    name: pod,
    id: pod,
    isVoter: true,
    isLeader: false,
    isOnline: state !== "silent",
  }));
  checkOthers({ pod: "own", state: own }, { views, voters });
}

it.each<[State, State[]]>([
  ["serving", ["serving", "serving"]],
  ["silent", ["serving", "serving"]],
  ["empty", ["serving", "serving", "serving", "silent"]],
])("lets a node go that is %s, beside %j", (own, others) => {
  expect(() => check(own, others)).not.toThrow();
});

it.each<[State, State[], string]>([
  ["serving", [], "the only voter"],
  ["serving", ["serving", "serving", "serving", "silent"], "p-3 silent"],
  ["sealed", ["serving", "serving", "serving", "sealed"], "p-3 sealed"],
  ["silent", ["serving", "damaged"], "p-1 damaged"],
  ["damaged", ["serving", "serving", "silent", "empty"], "p-2 silent; p-3 empty"],
])("keeps a node that is %s, beside %j", (own, others, reason) => {
  expect(() => check(own, others)).toThrow(reason);
});
