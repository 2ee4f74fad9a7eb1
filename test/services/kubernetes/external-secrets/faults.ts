/** Tests of the controller as a whole, with the objects that the other tests have left. */
import { expect, it } from "vitest";
import { APP, caughtUp, cluster, controller, HIDDEN, plane, put, shop, soon, startController, users } from "./shop.ts";

/** A replica with this flag looks at the Lease about once a second. */
const SHORT_LEASE = "-lease-seconds=6";

export function testFaults(): void {
  async function versions(): Promise<string[]> {
    return (await shop.list("Secret")).flatMap(({ metadata: { name, resourceVersion } }) =>
      name === "mark" ? [] : `${name} ${resourceVersion}`,
    );
  }

  /** Returns the ExternalSecrets of the shop that are ready, and the controller's count. The bank has none of them. */
  async function readiness(): Promise<{ names: string[]; gauge: number }> {
    const gauge = await controller.metric('external_secrets{ready="true"}');
    const found = await shop.list("ExternalSecret");
    const ready = found.filter(({ status }) => status?.conditions?.[0]?.status === "True");
    return { names: ready.map(({ metadata }) => metadata.name), gauge };
  }

  it("leaves the Secrets of deleted ExternalSecrets to the garbage collector", async () => {
    const names = ["db-once", "restless", "finalized", "held"];
    await soon(async () => (await shop.list("Secret")).filter(({ metadata }) => names.includes(metadata.name))).toEqual(
      [],
    );
  });

  it("shows no value in its log, conditions or events", async () => {
    const seen = await plane.kubectl(["get", "-A", "-ojson", "es,ss,css,events"]);
    expect(seen).toMatch("UpdateFailed");
    expect(seen + controller.log).not.toMatch(HIDDEN);
  });

  it("is replaced after SIGKILL by a replica that rewrites no Secret and issues no credential", async () => {
    await caughtUp();
    const [before, usersBefore] = [await versions(), await users()];
    const { names } = await readiness();
    const allReady = { names, gauge: names.length };
    await soon(readiness).toEqual(allReady);
    const leader = controller;
    await startController(SHORT_LEASE);
    expect(await controller.metric("leader")).toBe(0);
    await leader.stop("SIGKILL");
    // The Lease of the dead leader expires sooner than it would by itself.
    const shorter = JSON.stringify({ spec: { leaseDurationSeconds: 1 } });
    await plane.kubectl(["patch", "-nstrongroom", "lease/strongroom-controller", "--type=merge", "-p", shorter]);
    await caughtUp();
    await soon(readiness).toEqual(allReady);
    await caughtUp();
    expect([await versions(), await users()]).toEqual([before, usersBefore]);
    expect(await controller.metric('requests{kind="issue"}')).toBe(0);
  });

  it("empties no Secret while Strongroom is away or sealed, and converges when it and the API server are back", async () => {
    const before = await versions();
    const nodes = [0, 1, 2];
    await Promise.all(nodes.map((node) => cluster.kill(node)));
    await soon(() => shop.ready("narrow")).toMatch("cannot be reached");
    expect(await controller.stop()).toBe(0);
    await Promise.all(nodes.map((node) => cluster.startNode(node)));
    await startController(SHORT_LEASE);
    await soon(() => shop.ready("parts")).toMatch(/^False/);
    expect(await versions()).toEqual(before);
    await plane.killApiServer(async () => {
      for (const node of nodes) await cluster.openNode(node);
      await put("app", { ...APP, user: "bob" });
    });
    // The controller's pauses have grown with the time that three nodes took to start.
    await expect.poll(() => shop.data("orphan"), { interval: 200, timeout: 150_000 }).toMatchObject({ user: "bob" });
    await soon(() => shop.ready("parts")).toMatch(/^True/);
  });
}
