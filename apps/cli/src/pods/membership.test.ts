import { describe, expect, it, onTestFinished, vi } from "vitest";
import { EMPTY, scriptedRelease, serving } from "../testing/scripted-release.ts";
import { joinPods } from "./membership.ts";

/** Two pods wait for their tokens, and never use them. */
async function joining() {
  const scripted = await scriptedRelease([serving(["s-0"]), EMPTY, EMPTY]);
  const tokens = async () => Object.keys((await scripted.release.secret("s-join"))?.texts ?? {});
  const ended = Promise.withResolvers<[unknown, Promise<string[]>]>();
  const kill = vi.spyOn(process, "kill").mockImplementation((_, signal) => {
    ended.resolve([signal, tokens()]);
    return true;
  });
  onTestFinished(() => kill.mockRestore());
  const join = () => expect(joinPods(scripted.cluster, ["s-1", "s-2"])).rejects.toThrow("Timed out");
  return { ...scripted, tokens, join, ended: ended.promise };
}

/** Calls only the command's handler, because the test runner may have its own. */
const interrupt = (signal: string) => process.listeners(signal).at(-1)?.(signal);

describe("joinPods", () => {
  it.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)("withdraws the tokens before it ends by %s", async (signal) => {
    const { release, tokens, join, ended } = await joining();
    let before: string[] = [];
    release.nudge = async ({ name }) => {
      if (name !== "s-2") return;
      before = await tokens();
      interrupt(signal);
      await ended.then(() => undefined);
    };
    await join();
    const [sent, left] = await ended;
    expect([before, sent, await left]).toEqual([["s-1", "s-2"], signal, []]);
  });

  it("stores no token that arrives after the interruption", async () => {
    const { api, cluster, join, ended } = await joining();
    const call = cluster.call.bind(cluster);
    cluster.call = async (request, accepted) => {
      if (request.path.endsWith("join-token")) interrupt("SIGINT");
      return call(request, accepted);
    };
    await Promise.all([join(), ended]);
    expect(api.changes).not.toContainEqual(expect.objectContaining({ type: "ADDED" }));
  });

  it("withdraws a token that was on its way to the Secret", async () => {
    const { release, join, ended } = await joining();
    const set = release.setJoinToken.bind(release);
    const order: (string | null)[] = [];
    release.setJoinToken = async (pod, token) => {
      if (token !== null) {
        setImmediate(() => interrupt("SIGINT"));
        await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
      }
      order.push(token);
      await set(pod, token);
    };
    await join();
    expect([order[0], await (await ended)[1]]).toEqual(["t", []]);
  });

  it("marks the claims of the pods that have joined, for an installation after helm uninstall", async () => {
    const { api, cluster } = await scriptedRelease([serving(["s-0"]), EMPTY, EMPTY]);
    await expect(joinPods(cluster, ["s-0", "s-1"])).rejects.toThrow("Timed out");
    const marked = api.objects.filter(({ metadata }) => metadata.annotations?.["strongroom.io/was-ready"]);
    expect(marked.map(({ metadata }) => metadata.name)).toEqual(["data-s-0"]);
  });

  it("withdraws the tokens and its handlers when it times out", async () => {
    const { deleted, tokens, join } = await joining();
    const handlers = process.listenerCount("SIGINT");
    await join();
    expect([deleted("Secret"), await tokens(), process.listenerCount("SIGINT")]).toEqual([["s-join"], [], handlers]);
  });
});
