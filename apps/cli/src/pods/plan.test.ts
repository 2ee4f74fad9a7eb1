import { KubernetesError, Release } from "@strongroom/kubernetes/release";
import { NetworkError } from "@strongroom/network";
import { describe, expect, it } from "vitest";
import { RemoteError } from "../errors.ts";
import { processTerminal } from "../input/terminal.ts";
import type { Routes } from "../testing/harness.ts";
import { EMPTY, SEALED, scriptedRelease, serving } from "../testing/scripted-release.ts";
import { carryOut, type Plan } from "./plan.ts";
import { Recovery, type RecoveryOptions } from "./recovery.ts";
import { planReplacement } from "./replace.ts";
import { planScale } from "./scale.ts";

const RAFT = "sys/storage/raft";
const terminal = { ...processTerminal(), out() {} };
const run = (plan: Plan, flags = {}) => carryOut(terminal, plan, { plan: false, yes: true, ...flags });
const granting = (answer: Routes[string]) =>
  scriptedRelease([{ ...serving(), "POST /v1/sys/capabilities-self": answer }, serving(), serving()]);

describe("a plan", () => {
  it("changes nothing if the token would be refused halfway, and names the missing rules", async () => {
    const data = { [`${RAFT}/autopilot/state`]: ["read"], [`${RAFT}/remove-peer`]: ["update"] };
    const { api, cluster } = await granting([200, { data }]);
    await expect(run(await planReplacement(cluster, "s-1"))).rejects.toThrow(
      `lack these rules:
  path "${RAFT}/join-token" { capabilities = ["update", "sudo"] }
  path "${RAFT}/remove-peer" { capabilities = ["update", "sudo"] }`,
    );
    await expect(run(await planScale(cluster, 1))).rejects.toThrow(/rules:\n.*remove-peer.*\n.*demote[^\n]*$/);
    await expect(run(await planScale(cluster, 1), { plan: true })).rejects.toThrow(/rules:\n.*remove-peer/);
    expect(api.changes).toEqual([]);
  });

  it.each<[string, Routes[string]]>([
    [
      "a root token",
      [
        200,
        {
          data: {
            [`${RAFT}/autopilot/state`]: ["root"],
            [`${RAFT}/remove-peer`]: ["root"],
            [`${RAFT}/demote`]: ["root"],
          },
        },
      ],
    ],
    ["a token that may not ask for its capabilities", [403, { errors: [] }]],
  ])("is not refused for %s", async (_, answer) => {
    const { authorize } = await planScale((await granting(answer)).cluster, 1);
    await expect(authorize?.()).resolves.toBeUndefined();
  });

  it.each<[Routes, string]>([
    [SEALED, "s-1 is sealed.\nUnseal them: strongroom kubernetes unseal -namespace=n"],
    [EMPTY, "s-1 has no data.\nStart them. If one has failed for good: strongroom kubernetes replace -namespace=n"],
  ])("is not made for a new size while a member that stays does not serve", async (routes, text) => {
    const { cluster } = await scriptedRelease([serving(), routes, serving()]);
    await expect(planScale(cluster, 2)).rejects.toThrow(text);
  });

  it.each([
    new RemoteError("refused", 400),
    new KubernetesError(401, "refused"),
    new NetworkError("refused", { unsent: true }),
  ])("says how to go on when a step ends with %s", async (error) => {
    const steps = [{ title: "Join", run: () => Promise.reject(error) }];
    await expect(run({ steps })).rejects.toThrow(/refused\n\n.*again to resume/);
  });

  it.each([
    [401, "Log in to Kubernetes again"],
    [403, "Check -namespace"],
  ])("is not begun after the API server's status %i, which gets a remedy", async (status, remedy) => {
    const { api, release } = await scriptedRelease([]);
    api.list = () => Promise.reject(new KubernetesError(status, "refused"));
    await expect(Release.find({}, release.parts, api)).rejects.toThrow(remedy);
  });

  it("stops no server if the API server would refuse a later step, and names the missing permissions", async () => {
    const { api, cluster } = await scriptedRelease([SEALED, EMPTY, EMPTY]);
    const plan = await Recovery.plan(cluster, { lost: [] as readonly string[] } as RecoveryOptions);
    api.forbidden = ["pods"];
    await expect(run(plan)).rejects.toThrow("namespace n:\n  delete pods\n  get pods/exec");
    expect(api.changes).toEqual([]);
  });
});
