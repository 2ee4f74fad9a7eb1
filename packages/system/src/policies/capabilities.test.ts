import { describe, expect, it } from "vitest";
import { addTenant, tenantScene } from "../testing/scenes/tenants.ts";

describe("sys/capabilities-self", () => {
  it("answers for the paths of the namespace in its body", async () => {
    const world = await tenantScene();
    await addTenant(world, "team/");
    await world.write("sys/policies/acl/team", { policy: 'path "team/secret/a" { capabilities = ["read"] }' });
    const token = (await world.logIn("auth/token/create", { policies: "team" })).token;
    const ask = (namespace: string) => world.write("sys/capabilities-self", { path: "secret/a", namespace }, { token });
    expect(await ask("team/")).toMatchObject({ "secret/a": ["read"] });
    expect(await ask("root")).toMatchObject({ "secret/a": ["deny"] });
  });
});
