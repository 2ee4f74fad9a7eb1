import { VERSION_OF } from "@strongroom/storage";
import { expect, it } from "vitest";
import { openCluster } from "../testing/memory-cluster.ts";
import { forgetMigrations } from "../testing/unmigrated.ts";

const PROD = "sys/protections/secret/prod";

it("lets policies write a protected folder of the last release until their names are taken out", async () => {
  const world = await openCluster();
  await world.lowerVersion();
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  const ci = await world.token("ci", { "secret/data/prod/*": "create update" });
  await world.policy("elsewhere", { "secret/data/prod/*": "read", "secret/data/dev/*": "update" });
  await world.policy("own", { "secret/data/prod/{{identity.entity.name}}/*": "create update" });
  const [{ token: ann }] = [await world.person("ann", ["own"]), await world.person("bob")];
  for (const share of ["editor:ann", "approver:bob"]) await world.write(`sys/shares/secret/prod/${share}`);
  const headers = { "strongroom-gate": ["refuse"] };
  const writes = async (token: string, name = "db") =>
    (await world.code("update", `secret/data/prod/${name}`, { token, body: { data: {} }, headers })) === "ok";
  const writers = async () => [
    await writes(world.node.rootToken),
    await writes(ci),
    await writes(ann, "ann/key"),
    await writes(ann),
  ];
  expect(await writers()).toEqual([true, true, true, false]);
  expect(await world.code("update", PROD, { body: { approvals: 1 } })).toContain("upgraded");

  await world.raiseVersion(VERSION_OF.protections);
  expect(await writers()).toEqual([true, true, true, false]);
  await forgetMigrations(world.node);
  await world.runTasks("migrations");
  expect(await world.read(PROD)).toMatchObject({
    direct: ["policy:ci", "policy:own", "policy:root"],
    direct_unreviewed: true,
  });
  expect(await writers()).toEqual([true, true, true, false]);
  expect(await writes(await world.token("later", { "secret/*": "update" }))).toBe(false);

  await world.write(PROD, { direct: ["policy:ci"] });
  expect(await writers()).toEqual([false, true, false, false]);
  expect(await world.read(PROD)).toMatchObject({ direct_unreviewed: false });
});
