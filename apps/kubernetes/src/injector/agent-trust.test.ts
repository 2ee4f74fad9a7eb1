import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { silentLogger, sleep } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import type { KubeApi } from "../cluster/kube-api.ts";
import { CA_ANNOTATION, passTrustOn, trustMetadata } from "./agent-trust.ts";

it("gives its own pods a new CA, also late ones and those behind a pod that refuses, and then lists rarely", async () => {
  const [time, stop] = [new VirtualTime(), new AbortController()];
  const pods = new Map(
    Object.entries({ refusing: "ours", web: "ours", foreign: "other" }).map(([name, by]) => [
      name,
      trustMetadata(by, "old"),
    ]),
  );
  let [ca, lists] = ["old", 0];
  const api = {
    async *pages(_: unknown, { labelSelector }: { labelSelector: string }) {
      lists++;
      const terms = labelSelector.split(",").map((term) => term.split(/(!?=)/));
      const selected = [...pods].filter(([, { labels }]) =>
        terms.every(([key = "", operator, value]) => (labels[key] === value) === (operator === "=")),
      );
      yield { items: selected.map(([name]) => ({ metadata: { name } })) };
    },
    async patch(_: unknown, { name }: { name: string }, { metadata }: { metadata: ReturnType<typeof trustMetadata> }) {
      if (name === "refusing") throw new KubernetesError(403, "denied by a policy");
      pods.set(name, metadata);
    },
  } as unknown as KubeApi;
  const parts = { api, clock: time, timers: time, logger: silentLogger, stop: stop.signal };
  const running = passTrustOn({ ...parts, injector: "ours", readCa: () => ca });
  const after = async (ms: number) => {
    await time.advanceUntil(sleep(time, ms));
    return Object.fromEntries([...pods].map(([name, { annotations }]) => [name, annotations[CA_ANNOTATION]]));
  };
  await after(120_000);
  expect(lists).toBeLessThan(7);
  ca = "new";
  expect(await after(3000)).toEqual({ refusing: "old", web: "new", foreign: "old" });
  pods.set("late", trustMetadata("ours", "old"));
  expect(await after(10_000)).toMatchObject({ late: "new" });
  stop.abort();
  await running;
});
