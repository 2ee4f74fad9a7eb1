import { ModelCluster } from "@strongroom/delivery/testing";
import { describe, expect, it } from "vitest";
import { ModelController } from "../testing/model-controller.ts";

describe("the controller as a consumer", () => {
  it("reports the version in each refreshed Secret, and withdraws it only with the ExternalSecret", async () => {
    const model = new ModelController(new ModelCluster());
    const { cluster } = model;
    const shop = await model.tenant("shop");
    const dataFrom = [{ extract: { key: "app" } }];
    const said = () =>
      cluster.reports.splice(0).map(({ host, secrets }) => `${host} ${secrets[0]?.version ?? "released"}`);
    cluster.put("app", { user: "ann" });
    await shop.addExternalSecret("web", { refreshInterval: "1h", dataFrom });
    await shop.addExternalSecret("once", { refreshPolicy: "CreatedOnce", dataFrom });
    await model.start();
    await cluster.pass(2);
    expect(said()).toEqual(["shop/web 1"]);
    cluster.put("app", { user: "bob" });
    await cluster.pass(2);
    expect([said(), await shop.data("web")]).toEqual([["shop/web 2"], { user: "bob" }]);
    await model.stop();
    expect(said()).toEqual([]);
    await model.start();
    await cluster.pass(2);
    await shop.delete("ExternalSecret", "web");
    await cluster.pass(2);
    expect(said()).toEqual(["shop/web 2", "shop/web released"]);
    await model.stop();
  });
});
