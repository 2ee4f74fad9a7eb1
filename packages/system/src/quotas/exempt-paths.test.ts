import { describe, expect, it } from "vitest";
import { addTenant, tenantScene } from "../testing/scenes/tenants.ts";

describe.each(["rate_limit_exempt_paths", "absolute_rate_limit_exempt_paths"])("%s", (field) => {
  it("exempts paths from the root namespace, and reads back", async () => {
    const world = await tenantScene();
    await addTenant(world, "team/");
    await world.write("sys/quotas/config", { [field]: "team/secret/free*" });
    await world.write("sys/quotas/rate-limit/one", { path: "team/secret/", rate: 1, interval: "1h" });
    const write = (key: string) => world.other.code("update", `team/secret/${key}`, { body: { a: "b" } });
    for (const key of ["a", "free", "free"]) expect(await write(key)).toBe("ok");
    expect(await write("a")).toContain("rate limit");
    expect(await world.read("sys/quotas/config")).toMatchObject({ [field]: ["team/secret/free*"] });
  });
});
