/** The whole controller, with its API server behind HTTP and a model of Strongroom. */
import { ModelCluster } from "@strongroom/delivery/testing";
import { until } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { ModelController } from "../testing/model-controller.ts";
import { startInProcess } from "../testing/running-program.ts";
import { serveApi } from "../testing/served-api.ts";
import { type ControllerOptions, runController } from "./controller.ts";

const OPTIONS = { name: "controller", controllerClass: "", allowedAddresses: [], overlapMs: 5000, leaseSeconds: 7 };
const SPEC = { dataFrom: [{ extract: { key: "app" } }] };

async function world() {
  const model = new ModelController(new ModelCluster());
  const { api, cluster } = model;
  cluster.put("app", { user: "ann" });
  const [shop, access] = [await model.tenant("shop"), await serveApi(api)];
  await shop.addExternalSecret("web", SPEC);
  const start = (more: Partial<ControllerOptions> = {}) =>
    startInProcess(
      (own) => runController({ ...own, ...OPTIONS, ...access, parts: cluster.parts, ...more }),
      "starting",
    );
  const reach = (holds: () => Promise<boolean> | boolean) => until(() => cluster.pass(1).then(holds));
  const holder = () => api.objects.find(({ kind }) => kind === "Lease");
  return { api, shop, start, reach, holder };
}

describe("the controller", () => {
  it("is ready once it can read its Lease and its objects, writes as the leader, and releases the Lease", async () => {
    const { api, shop, start, reach, holder } = await world();
    api.forbidden = ["leases", "externalsecrets"];
    const program = await start();
    const warned = (about: string) => reach(() => program.log.some((line) => line.startsWith(`warn cannot ${about}`)));
    await warned("read or renew the Lease");
    expect(await program.health("/metrics")).toMatch(/controller_leader 0\n/);
    expect([await program.health("/readyz"), await program.health("/healthz?a")]).toEqual([
      "503 not ready\n",
      "200 ok\n",
    ]);
    api.forbidden = ["externalsecrets"];
    await warned("watch");
    expect(await program.health("/readyz")).toBe("503 not ready\n");
    api.forbidden = [];
    await reach(async () => (await shop.data("web")) !== undefined && (await program.health("/readyz")) === "200 ok\n");
    expect([await shop.data("web"), await program.health("/other")]).toEqual([{ user: "ann" }, "404 not found\n"]);
    await reach(async () => (await program.health("/metrics")).includes("controller_leader 1\n"));
    await program.stop();
    expect(holder()).toMatchObject({
      metadata: { namespace: "strongroom", name: "controller" },
      spec: { holderIdentity: "" },
    });
  });

  it("says in the status of a ClusterSecretStore which namespaces it serves", async () => {
    const { shop, start, reach } = await world();
    await shop.add("ClusterSecretStore", "shared", { spec: { provider: { vault: shop.provider } } });
    await start();
    const message = async () => (await shop.get("ClusterSecretStore", "shared"))?.status?.conditions?.[0]?.message;
    await reach(async () => (await message()) !== undefined);
    expect(await message()).toMatch(/; the store serves all namespaces, because it has no conditions$/);
  });

  it("writes nothing while it cannot renew its Lease", async () => {
    const { api, shop, start, reach } = await world();
    const program = await start();
    await reach(async () => (await shop.data("web")) !== undefined);
    api.forbidden = ["leases"];
    await reach(() => program.log.some((line) => line.startsWith("warn cannot read or renew")));
    await reach(async () => (await program.health("/metrics")).includes("controller_leader 0\n"));
    await shop.addExternalSecret("late", SPEC);
    await reach(() => program.log.some((line) => line.includes("has not renewed its Lease in time")));
    expect(await shop.data("late")).toBeUndefined();
    api.forbidden = [];
    await reach(async () => (await shop.data("late")) !== undefined);
  });

  it.each([
    [{ name: "Controller" }, "must be a DNS label"],
    [{ name: "controller-" }, "must be a DNS label"],
    [{ name: "a".repeat(64) }, "must be a DNS label"],
    [{ clusterExternalSecrets: true, watchNamespace: "shop" }, "needs all namespaces"],
    [{ allowedAddresses: ["strongroom"] }, "is not an http or https URL"],
  ])("does not start with %j", async (more, message) => {
    const { start } = await world();
    await expect(start(more).then((program) => program.stop())).rejects.toThrow(message);
  });
});
