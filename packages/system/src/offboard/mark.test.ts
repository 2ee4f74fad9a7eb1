import { expect, it, onTestFinished } from "vitest";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { bodyOf } from "../testing/test-node.ts";

it("a rule for one folder marks the secrets that the token reads there and their followers, but no sources", async () => {
  const world = await approvalScene();
  onTestFinished(() => world.close());
  await world.policy(
    "own",
    `path "sys/expiring/mark/secret/data/shop/*" { capabilities = ["update"] }
     path "secret/data/*" { capabilities = ["read"] }
     path "secret/data/shop/hidden" { capabilities = ["deny"] }`,
  );
  for (const password of ["first", "second"]) await world.write("secret/data/shop/key", { data: { password } });
  await world.write("secret/references/shop/copy", { keys: { password: "secret/db#password" } });
  await world.write("secret/references/web", { keys: { password: "secret/shop/key#password" } });
  await world.pass(1);
  const mark = async (name: string, body = {}) =>
    bodyOf(await world.callAs("ann", "update", `sys/expiring/mark/secret/data/${name}`, { body }));
  expect(await mark("shop/key", { versions: [1] })).toEqual({ due: [] });
  expect(await mark("shop/key", { versions: [1, 2] })).toEqual({ due: ["secret/data/shop/key"] });
  expect(await mark("shop/copy")).toEqual({ due: ["secret/data/shop/copy"] });
  for (const name of ["db", "shop/hidden"]) await expect(mark(name)).rejects.toThrow("permission denied");
  const listed = JSON.stringify(await world.read("sys/expiring"));
  expect(["shop/key", "data/web", "data/db"].filter((name) => listed.includes(name))).toEqual(["shop/key", "data/web"]);
  expect(await world.write("sys/expiring/mark/secret/data/shop/copy", {})).toEqual({
    due: ["secret/data/db", "secret/data/shop/copy"],
  });
});
