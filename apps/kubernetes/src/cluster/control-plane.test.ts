/** The shared parts against a real API server. */
import { silentLogger, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { ControlPlane } from "../testing/control-plane.ts";
import { findAccess } from "./access.ts";
import { Informer } from "./informer.ts";
import { KubeApi } from "./kube-api.ts";
import { LeaderElection } from "./leader-election.ts";
import { type KubeObject, type KubeSecret, SECRETS } from "./objects.ts";
import { OwnedSecrets, type WantedSecret } from "./owned-secrets.ts";
import { aborted } from "./program.ts";

const MAPS = { apiVersion: "v1", kind: "ConfigMap", plural: "configmaps" };
const HERE = { namespace: "default" };
const stop = new AbortController();
let plane: ControlPlane;
const parts = (api = plane.api) => ({
  api,
  clock: nodeClock,
  random: nodeRandom,
  timers: nodeTimers,
  logger: silentLogger,
});

beforeAll(async () => {
  plane = await ControlPlane.start({ flags: ["--watch-cache=false", "--etcd-compaction-interval=500ms"] });
}, 320_000);
afterAll(async () => {
  stop.abort();
  await plane?.stop();
});

const createMap = (name: string, labels = {}) => plane.api.create(MAPS, HERE, { metadata: { name, labels } });

describe("KubeApi", () => {
  it.each(["", ".", "..", "a/b"])("refuses the name %j, which would address something else", (name) => {
    expect(() => plane.api.get(SECRETS, { ...HERE, name })).toThrow("is not a valid name of a Secret");
  });
});

describe("Informer", () => {
  it("lists in pages, follows changes, and catches up after its position has been compacted", async () => {
    await Promise.all(Array.from({ length: 260 }, (_, i) => createMap(`listed-${i}`, { test: "informer" })));
    const access = await findAccess({ environment: { KUBECONFIG: plane.kubeconfig } }, nodeClock);
    const resumed = Promise.withResolvers<void>();
    const broken = new AbortController();
    // The first watch breaks on demand, and the second waits until etcd has dropped the history.
    class Interrupted extends KubeApi {
      override async *watch<Item>(...[resource, selection, signal]: Parameters<KubeApi["watch"]>) {
        if (broken.signal.aborted) await resumed.promise;
        const ends = broken.signal.aborted ? signal : AbortSignal.any([signal, broken.signal]);
        yield* super.watch<Item>(resource, selection, ends);
      }
    }
    const selection = { labelSelector: "test=informer" };
    const informer = new Informer(parts(new Interrupted(access)), { resource: MAPS, ...selection });
    await informer.start(stop.signal);
    expect([...informer.values()]).toHaveLength(260);
    const changes: string[] = [];
    informer.onChange((key, current) => changes.push(`${current === undefined ? "-" : "+"}${key}`));
    await createMap("other");
    const { resourceVersion } = (await createMap("watched", { test: "informer" })).metadata;
    await until(() => changes.length === 1);

    broken.abort();
    await plane.api.delete(MAPS, { ...HERE, name: "listed-7" });
    await createMap("missed", { test: "informer" });
    const firstEvent = () => plane.api.watch(MAPS, { resourceVersion }, AbortSignal.timeout(500)).next();
    await expect.poll(() => firstEvent().catch(String), { interval: 300 }).toMatch("answered 410");
    resumed.resolve();
    await expect.poll(() => changes).toEqual(["+default/watched", "-default/listed-7", "+default/missed"]);
  });

  it("takes a kind that is not installed for empty", async () => {
    const informer = new Informer(parts(), { resource: { apiVersion: "a.test/v1", kind: "A", plural: "as" } });
    await informer.start(stop.signal);
    expect([...informer.values()]).toEqual([]);
  });
});

describe("LeaderElection", () => {
  function candidate(identity: string, checkWrite?: () => void) {
    const leave = new AbortController();
    const terms: AbortSignal[] = [];
    const started = findAccess({ environment: { KUBECONFIG: plane.kubeconfig } }, nodeClock).then((access) => {
      const api = new KubeApi(access, checkWrite);
      const election = new LeaderElection({
        ...parts(api),
        lease: { ...HERE, name: "l" },
        identity,
        durationSeconds: 2,
      });
      const ended = election.run((term) => aborted(terms[terms.push(term) - 1] ?? term), leave.signal);
      return { election, terms, leave: () => Promise.resolve(leave.abort()).then(() => ended) };
    });
    onTestFinished(async () => (await started).leave());
    return started;
  }

  it("passes the lead on when the leader falls silent or leaves, and never has two that may write", async () => {
    let isCutOff = false;
    const first = await candidate("first", () => {
      if (isCutOff) throw new Error("cut off");
    });
    await until(() => first.election.isHeld);
    const second = await candidate("second");
    isCutOff = true;
    await until(() => second.election.isHeld);
    expect(first.election.isHeld).toBe(false);
    isCutOff = false;
    await until(() => first.terms[0]?.aborted === true);
    await second.leave();
    expect(second.terms.at(-1)?.aborted).toBe(true);
    await until(() => first.election.isHeld && first.terms.length === 2);
  });
});

describe("OwnedSecrets", () => {
  let secrets: OwnedSecrets;
  let one: KubeObject;
  let two: KubeObject;
  const write = (writer: KubeObject, name: string, data: object, more: Partial<WantedSecret> = {}) => {
    const entries = Object.entries(data).map(([key, value]) => [key, utf8(String(value))] as const);
    const revision = JSON.stringify([name, data]);
    return secrets.write(writer, { name, mode: "owned", data: new Map(entries), revision, ...more });
  };
  const stored = (name: string) => plane.api.get<KubeSecret>(SECRETS, { ...HERE, name });
  const foreign = (name: string) => plane.api.create(SECRETS, HERE, { metadata: { name }, stringData: { own: "1" } });

  beforeAll(async () => {
    secrets = new OwnedSecrets(parts(), undefined);
    await secrets.informer.start(stop.signal);
    [one, two] = [await createMap("one"), await createMap("two")];
  });

  it("writes only a difference, removes its old keys and labels, and keeps the labels of others", async () => {
    expect((await write(one, "a", { x: 1, y: 2 }, { labels: { old: "1" } })).outcome).toBe("created");
    expect((await write(one, "a", { y: 2, x: 1 }, { labels: { old: "1" } })).outcome).toBe("unchanged");
    await plane.api.patch(SECRETS, { ...HERE, name: "a" }, { metadata: { labels: { theirs: "1" } } });
    expect((await write(one, "a", { x: 3 })).outcome).toBe("updated");
    const secret = await stored("a");
    expect(secret?.data).toEqual({ x: btoa("3") });
    expect(secret?.metadata.labels).toEqual({ theirs: "1", "strongroom.io/managed": "true" });
    expect(secrets.of(one).map(({ metadata }) => metadata.name)).toEqual(["a"]);
  });

  it("neither overwrites nor caches a Secret that it does not own", async () => {
    const { metadata } = await foreign("b");
    await expect(write(one, "b", { x: 1 })).rejects.toThrow("exists and is not ours");
    await write(one, "c", { x: 1 }, { mode: "orphan" });
    await expect(write(two, "c", { x: 2 })).rejects.toThrow("belongs to ConfigMap/one");
    expect((await stored("b"))?.metadata.resourceVersion).toBe(metadata.resourceVersion);
    expect(secrets.informer.get("default/b")).toBeUndefined();
  });

  it("merges keys into an existing Secret, and refuses a key that another writer has", async () => {
    const merged = { mode: "merged" } as const;
    expect((await write(one, "d", { x: 1 }, merged)).outcome).toBe("missing");
    await foreign("d");
    await write(one, "d", { x: 1 }, merged);
    await write(two, "d", { y: 1 }, merged);
    await write(one, "d", { z: 1 }, merged);
    await expect(write(one, "d", { y: 2 }, merged)).rejects.toThrow("ConfigMap/two already writes");
    const secret = await stored("d");
    expect(Object.keys(secret?.data ?? {})).toEqual(["own", "y", "z"]);
    expect(await secrets.delete(one, secret as KubeSecret)).toBe(false);
  });

  it("does not repeat what the API server quotes from a refused Secret", async () => {
    const refused = write(one, "e", { "hidden key": 1 }, { labels: { a: "hidden value" } });
    await expect(refused).rejects.toThrow(
      /^the API server refused the Secret "e" in the check of metadata.labels, data$/,
    );
  });
});
