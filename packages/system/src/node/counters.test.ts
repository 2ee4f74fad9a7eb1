import { expect, it } from "vitest";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";

it("counts the valid service tokens and the entities of one namespace", async () => {
  const node = new TestNode([]);
  await node.initialize();
  const create = async (type: string) =>
    authOf(await node.call("update", "auth/token/create", { body: { type, policies: ["default"] } }));
  const { token } = await create("service");
  await create("service");
  await create("batch");
  await node.call("update", "auth/token/revoke", { body: { token } });
  await node.call("update", "identity/entity", { body: { name: "ada" } });
  await node.call("update", "sys/namespaces/team");
  const read = async (path: string) => bodyOf(await node.call("read", path));
  expect(await read("sys/internal/counters/tokens")).toEqual({ counters: { service_tokens: { total: 2 } } });
  expect(await read("sys/internal/counters/entities")).toEqual({ counters: { entities: { total: 1 } } });
  expect(await read("team/sys/internal/counters/entities")).toEqual({ counters: { entities: { total: 0 } } });
  await node.core.close();
});
