import { mkdirSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { EMPTY, SEALED, scriptedRelease, serving } from "../testing/scripted-release.ts";
import { Recovery, type RecoveryOptions } from "./recovery.ts";

const DISCARD = "Delete the data claim of s-1";

async function interrupted(progress: object) {
  const scripted = await scriptedRelease([SEALED, EMPTY, EMPTY]);
  await scripted.release.setNotes({ recovery: JSON.stringify({ replicas: 3, empty: [], lost: [], ...progress }) });
  return scripted;
}

async function stepsAfter(progress: object, options: Partial<RecoveryOptions>) {
  const { cluster } = await interrupted(progress);
  const { steps } = await Recovery.plan(cluster, { lost: [], ...options } as RecoveryOptions);
  return steps.map(({ title }) => title);
}

describe("a repeated recovery", () => {
  const prepared = { first: "s-0", isPrepared: true };

  it("gives up a pod that this run or an earlier one has named", async () => {
    expect(await stepsAfter(prepared, { lost: ["s-1"] })).toContain(DISCARD);
    expect(await stepsAfter({ ...prepared, lost: ["s-1"] }, {})).toContain(DISCARD);
  });

  it("needs consent to give up an unseen claim that may have the only recovery key", async () => {
    const { api, cluster, release } = await interrupted({ first: "s-1", isPrepared: true });
    release.podConfig = async () => 'initialize "admin" {}';
    api.objects = api.objects.filter(({ metadata }) => metadata.name !== "s-0");
    const plan = await Recovery.plan(cluster, { lost: ["s-0"] as readonly string[] } as RecoveryOptions);
    expect(plan).toMatchObject({ needsConsent: true, notice: expect.stringContaining("ONLY RECOVERY KEY") });
  });

  it("keeps the new claim of a pod that was given up, once the others join", async () => {
    expect(await stepsAfter({ ...prepared, isJoining: true }, { lost: ["s-1"] })).toEqual([
      "Unseal the first node",
      "Start the other pods, and let them join",
    ]);
  });

  it("gives that pod up again when it begins anew with another backup", async () => {
    const options = { lost: ["s-1"], snapshot: { file: "b.snap", id: "b" } };
    expect(await stepsAfter({ ...prepared, isJoining: true, backup: "a" }, options)).toContain(DISCARD);
  });

  it("copies the audit records before it changes a volume", async () => {
    expect((await stepsAfter({}, { folder: "f" })).join("\n")).toContain("audit records to f\nMake a new cluster");
  });

  it("takes no node without a cluster for a survivor, although its pod did not answer at the start", async () => {
    const { cluster, release, volume } = await interrupted({});
    for (const pod of release.podNames(3)) {
      mkdirSync(`${volume(pod)}/data/wal`, { recursive: true });
      writeFileSync(`${volume(pod)}/data/wal/1.wal`, "");
      const status = { initContainerStatuses: [{ name: "gate", state: { running: {} } }] };
      Object.assign((await release.pod(pod)) ?? {}, { status });
    }
    const save: RecoveryOptions["save"] = async () => ({ header: { clusterId: new Uint8Array() } });
    const options = { lost: [] as readonly string[], folder: volume("saved"), save } as RecoveryOptions;
    const { steps } = await Recovery.plan(cluster, options);
    await steps[1]?.run();
    await expect(steps[2]?.run()).rejects.toThrow("No volume has data");
  });

  it("never gives up the first node, and cannot be aborted once there is one", async () => {
    await expect(stepsAfter(prepared, { lost: ["s-0"] })).rejects.toThrow("s-0 is the first node");
    await expect(Recovery.planAbort((await interrupted(prepared)).cluster)).rejects.toThrow("changed the volumes");
  });
});

describe("a recovery beside a sync", () => {
  const options = { lost: [] as readonly string[] } as RecoveryOptions;

  it("holds the pods back by a note, changes nothing that the chart renders, and stops at fewer pods", async () => {
    const { api, cluster, release, deleted } = await scriptedRelease([SEALED, EMPTY, EMPTY]);
    const { steps } = await Recovery.plan(cluster, options);
    await steps[0]?.run();
    expect([await release.note("only-pod"), deleted("Pod")]).toEqual(["none", ["s-0", "s-1", "s-2"]]);
    expect(api.changes.map(({ object }) => object.kind)).toEqual(["Secret", "Pod", "Pod", "Pod"]);
    await release.resize(2);
    await expect(steps[1]?.run()).rejects.toThrow("now has 2 pods, not 3");
    await (await Recovery.planAbort(cluster)).steps[0]?.run();
    expect((await release.secret("s-state"))?.texts).toEqual({});
  });

  it("lets only the first node start, and does not end while a voter has no pod", async () => {
    const { cluster, release, server } = await interrupted({ first: "s-2", isPrepared: true });
    const { steps } = await Recovery.plan(cluster, options);
    await steps[0]?.run();
    expect(await release.note("only-pod")).toBe("s-2");
    for (const pod of release.podNames(3)) server(pod).routes = serving(release.podNames(4));
    await expect(steps.at(-1)?.run()).rejects.toThrow("The voters are s-0, s-1, s-2, s-3, but");
    expect(await release.note("only-pod")).toBeUndefined();
  });
});

describe("the login of a recovery", () => {
  const refusing = { ...serving(), "GET /v1/sys/storage/raft/configuration": [403, { errors: [] }] } as const;
  const capabilities = (granted: readonly string[]) =>
    ({
      ...serving(),
      "POST /v1/sys/capabilities-self": [200, { data: { "sys/storage/raft/join-token": granted } }],
    }) as const;
  const restore = { lost: [] as readonly string[], snapshot: { file: "b.snap", id: "b" } } as RecoveryOptions;

  it.each([
    ["that the cluster refuses", refusing, "Nothing was changed, because the cluster refuses your login"],
    ["that may not let pods join", capabilities(["read"]), "Nothing was changed, because the token's policies lack"],
  ])("is refused before the first step while a pod serves, for a token %s", async (_, routes, reason) => {
    const { cluster } = await scriptedRelease([routes, routes, routes]);
    await expect((await Recovery.plan(cluster, restore)).authorize?.()).rejects.toThrow(reason);
  });

  it("is accepted if it may let pods join", async () => {
    const { cluster } = await scriptedRelease([capabilities(["update", "sudo"]), EMPTY, EMPTY]);
    await expect((await Recovery.plan(cluster, restore)).authorize?.()).resolves.toBeUndefined();
  });

  it("is otherwise checked as soon as the first node is unsealed, which the plan says", async () => {
    const { cluster, server } = await interrupted({ first: "s-0", isPrepared: true, isJoining: true });
    const unsealer = { one: async () => Object.assign(server("s-0"), { routes: refusing }) };
    const options = { lost: [], unsealer } as unknown as RecoveryOptions;
    const { steps, notice } = await Recovery.plan(cluster, options);
    expect(notice).toContain("No pod can check your login");
    await expect(steps[0]?.run()).rejects.toThrow(/the recovery has stopped.*-username=NAME/);
  });
});
