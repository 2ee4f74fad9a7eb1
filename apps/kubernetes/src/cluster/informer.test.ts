import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { SinkLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { objectOf } from "../testing/memory-api.ts";
import { Informer } from "./informer.ts";
import type { KubeApi } from "./kube-api.ts";
import type { Resource } from "./objects.ts";

const item = (name: string, resourceVersion: string, uid = name) => objectOf("Thing", { name, resourceVersion, uid });

/** The API server lists `items` in the version `served`, and the test writes the events of each watch. */
async function start(served = "a/v2") {
  const [time, stopping] = [new VirtualTime(), new AbortController()];
  const state = { items: [item("a", "8"), item("b", "8"), item("c", "8")], served, lists: 0, isBlind: false };
  const [changes, warnings, positions]: [string[], string[], string[]] = [[], [], []];
  let events = new PassThrough();
  const api = {
    async *pages({ apiVersion }: Resource) {
      if (apiVersion !== state.served) throw new KubernetesError(404, "not found");
      state.lists++;
      yield { items: state.items, resourceVersion: "9" };
    },
    watch(_resource: Resource, { resourceVersion }: { resourceVersion: string }, signal: AbortSignal) {
      positions.push(resourceVersion);
      events = new PassThrough({ objectMode: true, signal });
      return events;
    },
  } as unknown as KubeApi;
  const logger = new SinkLogger((_level, message) => warnings.push(message), {});
  const onBlind = (_informer: object, isBlind: boolean) => Object.assign(state, { isBlind });
  const resource = { apiVersion: "a/v2", kind: "Thing", plural: "things" };
  const informer = new Informer(
    { api, timers: time, random: new SeededRandom(1), logger, onBlind },
    { resource, olderApiVersions: ["a/v1"] },
  );
  onTestFinished(() => stopping.abort());
  await informer.start(stopping.signal);
  informer.onChange((key, current) => changes.push(`${key} ${current?.metadata.resourceVersion ?? "gone"}`));
  const pass = async () => {
    await turn();
    time.advance(5000);
    await turn();
  };
  const send = (type: string, object: object) =>
    pass()
      .then(() => events.write({ type, object }))
      .then(pass);
  const fail = (error: Error) =>
    pass()
      .then(() => events.destroy(error))
      .then(pass);
  return { informer, state, changes, warnings, positions, send, fail, pass };
}

describe("Informer", () => {
  it("never goes back behind a write that it remembers, and resumes after the last bookmark", async () => {
    const { informer, state, changes, positions, send, fail } = await start();
    informer.remember(item("old", "9"));
    informer.remember(item("a", "11"));
    for (const version of ["10", "11"]) await send("MODIFIED", item("a", version));
    await send("DELETED", item("b", "12"));
    await send("BOOKMARK", item("", "13"));
    await fail(new Error("the connection broke"));
    await fail(new KubernetesError(429, "busy"));
    expect([changes, positions, state.lists]).toEqual([["/a 11", "/b gone"], ["9", "13", "13"], 1]);
  });

  it("lists again without a warning when its position is gone, and reports only the differences", async () => {
    const { state, changes, warnings, fail } = await start();
    state.items = [item("a", "8"), item("b", "8", "another"), item("d", "3")];
    await fail(new KubernetesError(410, "too old"));
    expect([changes, warnings, state.isBlind]).toEqual([["/c gone", "/b 8", "/d 3"], [], false]);
  });

  it("stays blind after a refused watch until a watch brings an event", async () => {
    const { state, warnings, send, fail } = await start();
    for (const _ of [1, 2]) await fail(new KubernetesError(403, "forbidden"));
    expect([state.isBlind, warnings]).toEqual([true, ["cannot watch"]]);
    await send("BOOKMARK", item("", "10"));
    expect(state.isBlind).toBe(false);
  });

  it("takes a kind that is not installed for empty, and then uses the version that is served", async () => {
    const { informer, state, warnings, pass } = await start("none");
    expect([[...informer.values()], state.isBlind, warnings]).toEqual([
      [],
      false,
      [expect.stringContaining("not installed")],
    ]);
    state.served = "a/v1";
    await pass();
    expect([informer.resource.apiVersion, informer.get("/a")?.apiVersion]).toEqual(["a/v1", "a/v1"]);
  });
});
