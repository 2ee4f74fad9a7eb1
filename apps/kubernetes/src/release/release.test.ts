import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { NetworkError } from "@strongroom/network";
import { describe, expect, it, vi } from "vitest";
import { PODS } from "../cluster/objects.ts";
import { objectOf } from "../testing/memory-api.ts";
import { memoryRelease, RELEASE_LABELS } from "../testing/memory-release.ts";
import { deletePod } from "./claims.ts";
import { protectData } from "./protection.ts";
import { BUDGETS, Release } from "./release.ts";
import { INSTANCE_LABEL, RELEASE_LABEL } from "./stateful-sets.ts";
import { type LivePod, STATEFUL_SETS, whyNotRunning } from "./workloads.ts";

const access = { namespace: "secrets", server: async () => ({ host: "", caCert: "", token: "" }), forget() {} };
const start = () => memoryRelease({ access, template: { containers: [] } });
const NAME = { namespace: "secrets", name: "vault" };

describe("Release", () => {
  it("is found only if the namespace and the name leave one", async () => {
    const { api, release } = await start();
    const labels = { ...RELEASE_LABELS, [RELEASE_LABEL]: "other" };
    api.objects.push(objectOf("StatefulSet", { ...NAME, name: "second", labels }, { spec: { template: {} } }));
    const find = (wanted: object) => Release.find(wanted, release.parts, api);
    expect((await find({ instance: "other" })).name).toBe("second");
    await expect(find({})).rejects.toThrow("Give -release with a release of the namespace secrets: vault, other.");
    await expect(find({ namespace: "shop" })).rejects.toThrow("The namespace shop has no release");
  });

  it("is found under an alias and another application's name, also twice in one parent chart", async () => {
    const { api, release } = await start();
    const labels = { "app.kubernetes.io/name": "alias", [INSTANCE_LABEL]: "application", [RELEASE_LABEL]: "shop" };
    const add = (name: string, more: object) =>
      api.objects.push(objectOf("StatefulSet", { namespace: "shop", name, ...more }, { spec: { template: {} } }));
    const find = (wanted: object) => Release.find({ namespace: "shop", ...wanted }, release.parts, api);
    add("database", {});
    add("shop-a", { labels });
    expect(await find({})).toMatchObject({ name: "shop-a", instance: "shop" });
    add("shop-b", { labels });
    await expect(find({ instance: "shop" })).rejects.toThrow("namespace shop: shop-a, shop-b.");
    for (const wanted of [{ instance: "shop", name: "shop-b" }, { instance: "shop-b" }])
      expect((await find(wanted)).name).toBe("shop-b");
  });

  it("marks its own claims against pruning, and frees its notes from their owners", async () => {
    const { api, release } = await start();
    const OPTIONS = "argocd.argoproj.io/sync-options";
    const annotations = { [OPTIONS]: "Validate=false, Prune=confirm" };
    for (const name of ["data-vault-0", "audit-vault-7", "data-other-0"])
      api.objects.push(objectOf("PersistentVolumeClaim", { ...NAME, name, annotations }));
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "vault", uid: "1" }];
    api.objects.push(
      objectOf("Secret", { ...NAME, name: "vault-state", ownerReferences }, { data: { setup: "YQ==" } }),
    );
    await protectData(release);
    await protectData(release);
    expect(api.changes.map(({ object: { metadata } }) => [metadata.name, metadata.annotations?.[OPTIONS]])).toEqual([
      ["data-vault-0", "Validate=false,Prune=false,Delete=false"],
      ["audit-vault-7", "Validate=false,Prune=false,Delete=false"],
      ["vault-state", undefined],
    ]);
    const { metadata, texts } = (await release.secret("vault-state")) ?? {};
    expect([metadata?.ownerReferences, texts]).toEqual([undefined, { setup: "a" }]);
  });

  it("leaves no permission to shrink", async () => {
    const { release } = await start();
    await release.resize(1);
    expect([await release.wantedPods(), (await release.statefulSet()).metadata.annotations]).toEqual([["vault-0"], {}]);
  });

  it("reads the notes in annotations, and keeps its own in a Secret that outlives the claims", async () => {
    const { api, release } = await start();
    const before = await api.patch(STATEFUL_SETS, NAME, {
      metadata: { annotations: { "strongroom.io/setup": "begun" } },
    });
    expect(await release.note("setup")).toBe("begun");
    await Promise.all([
      release.setNotes({ setup: "finished", "only-pod": null }),
      release.setNotes({ recovery: "{}" }),
    ]);
    const { texts, metadata } = (await release.secret("vault-state")) ?? {};
    expect([await release.note("setup"), texts]).toEqual(["finished", { setup: "finished", recovery: "{}" }]);
    expect(metadata?.ownerReferences).toBeFalsy();
    expect(await release.statefulSet()).toEqual(before);
  });

  it.each([
    [1, true, 1],
    [2, true, 0],
    [4, true, 1],
    [5, true, 2],
    [5, false, 9],
  ])(
    "with %i pods and a budget that follows them (%s) lets evictions take %i",
    async (replicas, follows, maxUnavailable) => {
      const { api, release } = await start();
      const annotations = follows ? { "strongroom.io/follows-replicas": "true" } : {};
      api.objects.push(objectOf("PodDisruptionBudget", { ...NAME, annotations }, { spec: { maxUnavailable: 9 } }));
      await release.fitBudget(replicas);
      expect(await api.get(BUDGETS, NAME)).toMatchObject({ spec: { maxUnavailable } });
    },
  );

  it("owns no field of Helm's after a change, even if another writer comes in between", async () => {
    const { api, release } = await start();
    const managedFields = [{ manager: "helm" }, { manager: "strongroom-operator" }];
    await api.create(PODS, { namespace: "secrets" }, { metadata: { ...NAME, managedFields } });
    const patch = api.patch.bind(api);
    vi.spyOn(api, "patch").mockImplementationOnce(async (...given) => {
      const result = await patch(...given);
      await patch(PODS, NAME, { spec: { b: 2 } });
      return result;
    });
    await release.change(PODS, NAME, { spec: { a: 1 } });
    expect(await release.pod("vault")).toMatchObject({
      metadata: { managedFields: [{ manager: "helm" }] },
      spec: { a: 1, b: 2 },
    });
  });

  it("waits through an outage of the API server, reports a lasting reason once, and stops at a refusal", async () => {
    const { release, waits } = await start();
    const failures = [
      new NetworkError("away", { unsent: true }),
      new KubernetesError(500, "busy"),
      new KubernetesError(429, "later"),
    ];
    const pending = async () => {
      const failure = failures.shift();
      if (failure) throw failure;
      return "a pod";
    };
    await expect(release.until(pending)).rejects.toThrow("Timed out waiting for a pod\n");
    expect(waits).toEqual(["a pod"]);
    failures.push(new KubernetesError(403, "forbidden"));
    await expect(release.until(pending)).rejects.toThrow("forbidden");
  });
});

it.each([
  ["asks for the deletion of a live pod", undefined, true, [undefined]],
  ["waits for a kubelet that is not overdue", 15, true, []],
  ["removes a pod whose kubelet is overdue", 16, true, [0]],
  ["uses no force unless it may", 16, false, []],
])("deletePod %s", async (_, lateSeconds, mayForce, gracePeriods) => {
  const { api, release, time } = await start();
  const calls = vi.spyOn(api, "delete").mockRejectedValue(new KubernetesError(409, "another pod has the name"));
  const deletion = lateSeconds !== undefined && {
    deletionTimestamp: new Date(time.wallMs() - lateSeconds * 1000).toISOString(),
  };
  await deletePod(release, objectOf("Pod", { ...NAME, ...deletion }) as LivePod, { mayForce });
  expect(calls.mock.calls.map(([, target]) => target)).toEqual(
    gracePeriods.map((gracePeriodSeconds) => ({ ...NAME, uid: "secrets/vault", gracePeriodSeconds })),
  );
});

it.each([
  ["ImagePullBackOff", "ImagePullBackOff"],
  ["PodInitializing", "it waits for a volume, its network or its image; see kubectl -n secrets describe pod vault"],
])("whyNotRunning gives the reason of an init container that waits with %s", (initReason, text) => {
  const waiting = (name: string, reason: string) => [{ name, state: { waiting: { reason } } }];
  const status = {
    initContainerStatuses: waiting("gate", initReason),
    containerStatuses: waiting("strongroom", "PodInitializing"),
  };
  expect(whyNotRunning(objectOf("Pod", NAME, { spec: { containers: [] }, status }))).toBe(text);
});
