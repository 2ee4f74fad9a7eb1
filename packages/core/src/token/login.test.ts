import { openCluster } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";

describe("a login", () => {
  it("gets no batch token if its uses are limited", async () => {
    const world = await openCluster();
    await world.write("sys/auth/userpass", { type: "userpass" });
    await world.write("auth/userpass/users/ann", { password: "pw", token_num_uses: 2 });
    expect(await world.logInAs("ann")).toMatchObject({ numUses: 2 });
    await world.write("sys/auth/userpass/tune", { token_type: "batch" });
    await expect(world.logInAs("ann")).rejects.toThrow("neither a period nor a number of uses");
  });
});
