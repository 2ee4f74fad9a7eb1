import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it, vi } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { EventRecorder } from "./events.ts";
import { removeFinalizer } from "./finalizers.ts";
import { PODS } from "./objects.ts";

it.each([
  ["sends nothing for a finalizer that is not there", "other", 409, "done", []],
  ["takes an object that is gone for done", "ours", 404, "done", []],
  [
    "names a missing permission in an event",
    "ours",
    403,
    "done",
    [{ message: expect.stringContaining("patch on pods") }],
  ],
  ["fails if the object has changed", "ours", 409, "failed", []],
])("removeFinalizer %s", async (_, finalizer, status, outcome, events) => {
  const api = new MemoryApi();
  vi.spyOn(api, "patch").mockRejectedValue(new KubernetesError(status, "refused"));
  const term = { api, events: new EventRecorder({ api, clock: new VirtualTime(), logger: silentLogger }) };
  const removal = removeFinalizer(term, PODS, objectOf("Pod", { name: "a", finalizers: [finalizer] }), "ours");
  expect([
    await removal.then(
      () => "done",
      () => "failed",
    ),
    api.objects,
  ]).toMatchObject([outcome, events]);
});
