/** What an offboarding leaves to do when the restored cluster lacks the records of the leaver. */
import { PacedApi } from "@strongroom/transfer";
import { expect, it, vi } from "vitest";
import { restored } from "./restored-site.ts";
import { Site } from "./site.ts";

it("asks once to replace the secrets that a leaver has read", async () => {
  const old = await Site.open();
  await old.person("max");
  const { reconcile, tasks } = await restored(old, () => old.write("sys/offboard/max"));
  expect(await reconcile()).toContain("offboard it again, which searches the archived records");
  await reconcile();
  expect(await tasks()).toEqual(["password sys/offboard/max"]);
});

it("leaves a task about access if the repeated offboarding has not ended everything", async () => {
  const old = await Site.open();
  await old.person("max");
  const { reconcile, tasks } = await restored(old, () => old.write("sys/offboard/max"));
  const call = Reflect.get(PacedApi.prototype, "call");
  using _ = vi.spyOn(PacedApi.prototype, "call").mockImplementation(async function (this: PacedApi, request, accepted) {
    const reply = await call.call(this, request, accepted);
    if (request.path === "sys/offboard/max")
      Object.assign(reply.json?.data ?? {}, { problems: ["a token still works"] });
    return reply;
  });
  expect(await reconcile()).toContain("strongroom offboard -since=2030-01-01T00:30:00.000Z 'max'");
  expect(await tasks()).toContain("withdrawn sys/offboard/max");
});

it("lists an alias that a leaver has got after the backup", async () => {
  const old = await Site.open();
  const { id } = await old.person("wes");
  await old.write("sys/auth/other", { type: "userpass" });
  const { accessor } = await old.read("sys/auth/other");
  const { reconcile, tasks } = await restored(old, async () => {
    await old.write("identity/entity-alias", { name: "wesley", mount_accessor: accessor, canonical_id: id });
    old.time.jumpWall(1000);
    await old.write("sys/offboard/wes");
  });
  await reconcile();
  expect(await tasks()).toEqual(["access identity/entity-alias", "password sys/offboard/wes"]);
});
