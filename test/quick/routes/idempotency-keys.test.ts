/** The client repeats writes by a list of paths, which must agree with the server's endpoints. */
import { honorsKey } from "@strongroom/client/api";
import { expect, it, onTestFinished } from "vitest";
import { pathOf, RouteTable } from "./route-table.ts";

it("the client trusts an idempotency key at no endpoint that is an effect", async () => {
  const table = await RouteTable.open("sys/");
  onTestFinished(() => table.close());
  const effects = table.node.core.systems.flatMap((system) =>
    table
      .routes(system.mount.path)
      .filter(({ definition }) => system.declaration(definition).run === "effect")
      .map((route) => pathOf(route)),
  );
  expect(effects).toContain("sys/step-down");
  expect(effects.filter((path) => honorsKey(`/v1/${path}`) || honorsKey(`/v1/tenant/${path}`))).toEqual([]);
  expect(["/v1/secret/data/a?x=/sys/", "/v1/sys/policies/acl/a", "/v1/%73ys/seal"].map(honorsKey)).toEqual([
    true,
    true,
    false,
  ]);
});
