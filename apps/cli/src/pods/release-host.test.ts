import { describe, expect, it } from "vitest";
import { ServerApi } from "../http/server-api.ts";
import { processTerminal } from "../input/terminal.ts";
import { Steps } from "../output/steps.ts";
import type { Routes } from "../testing/harness.ts";
import { EMPTY, SEALED, scriptedRelease, serving } from "../testing/scripted-release.ts";
import { earlierClusterText, releaseHost } from "./release-host.ts";

const withStatus = (empty: boolean): Routes => ({ ...serving(), "GET /v1/sys/setup-status": [200, { empty }] });

async function interrupted(routes: readonly Routes[]) {
  const scripted = await scriptedRelease(routes);
  await scripted.release.setNotes({ setup: "begun" });
  const options = {
    steps: new Steps({ ...processTerminal(), out() {} }),
    publicAddress: new URL("https://a"),
    memberUnseal: false,
  };
  return { ...scripted, host: releaseHost(scripted.cluster, { ...options, token: undefined }) };
}

describe("after an init that was interrupted before the hand-over", () => {
  it("turns to a pod with data if pod 0 has lost its volume", async () => {
    const { host, server } = await interrupted([EMPTY, EMPTY, SEALED]);
    expect((await host.connect()).address.origin).toBe(server("s-2").address);
  });

  it.each<[string, Routes]>([
    ["has been used", withStatus(false)],
    ["is sealed", { ...SEALED, "GET /v1/sys/setup-status": [503, { errors: [] }] }],
    ["does not know the question", serving()],
  ])("deletes no claim on the word of pod 0 if another pod %s", async (_, routes) => {
    const { host, deleted } = await interrupted([withStatus(true), withStatus(true), routes]);
    await expect(host.discardCluster()).rejects.toThrow("s-2 does not confirm that its cluster is empty");
    expect(deleted("PersistentVolumeClaim")).toEqual([]);
  });

  it("deletes the claims of an empty cluster, and that of pod 0 last", async () => {
    const { host, deleted } = await interrupted([withStatus(true), EMPTY, withStatus(true)]);
    await host.discardCluster();
    expect(deleted("PersistentVolumeClaim")).toEqual(["data-s-2", "data-s-0"]);
  });
});

describe("on the claims of an earlier installation", () => {
  it("takes empty volumes for lost data, by the claims' marks alone", async () => {
    const { host, release } = await interrupted([EMPTY, EMPTY, EMPTY]);
    await release.setNotes({ setup: null });
    await host.connect();
    await release.markClaim("s-1");
    await expect(host.connect()).rejects.toThrow("its data is lost");
  });

  it("says how to unseal sound ones, and how to begin anew", async () => {
    const { cluster } = await scriptedRelease([SEALED, SEALED, SEALED]);
    expect(await earlierClusterText(cluster)).toMatch(/kubernetes unseal.*\nTo begin anew/);
  });
});

it("stores the cluster's plan once the pods have joined", async () => {
  const { host, server } = await interrupted([serving(), serving(), serving()]);
  await host.addMembers(new ServerApi(await host.connect()));
  expect(server("s-0").seen.at(-1)).toMatchObject({
    url: "/v1/sys/plan",
    body: '{"voters":3,"tls_names":[],"shared_backups":true}',
  });
});
