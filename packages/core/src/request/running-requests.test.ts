import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { RunningRequests } from "./running-requests.ts";

it("reuses the slot of a finished request, so that memory does not grow with the requests served", () => {
  const running = new RunningRequests();
  const request = { path: "a", query: new Map(), remoteAddress: "", namespace: "", deadlineMs: 0 };
  const add = (id: string) => running.add({ ...request, id, operation: "read" }, 0);
  const finished = add("finished");
  add("slow");
  running.remove(finished);
  expect(add("next")).toBe(finished);
  expect(running.describe(new VirtualTime()).map(({ id }) => id)).toEqual(["next", "slow"]);
});
