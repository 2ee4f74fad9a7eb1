/** Watches the rows that the routes and jobs of a KV engine write for a secret, and compares them with the declarations. */
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { findMount } from "@strongroom/core/mounts";
import { requestCommands } from "@strongroom/core/pipeline";
import { present } from "@strongroom/runtime";
import { BELONGINGS, OWN_ROWS } from "@strongroom/secrets/testing";
import { UNPACED } from "@strongroom/storage";
import { authOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, pathOf, RouteTable } from "./route-table.ts";
import { SAMPLE_NAME } from "./samples.ts";
import { prepared, writesOf } from "./writes.ts";

const MOUNT = "kv2/";
const DECLARED = [...OWN_ROWS, ...BELONGINGS.flatMap(({ rows }) => rows)];
const STAYING = BELONGINGS.flatMap(({ stays }) => Object.keys(stays ?? {}));

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

/** Returns the paths of the mount's rows that have the name in their path or their value. */
function rowsNaming({ node }: RouteTable, name: string): Promise<readonly string[]> {
  const { mounts } = node.services;
  const wait = { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED };
  return requestCommands(node.store, ROOT_NAMESPACE, wait).read(async (tx) => {
    const mount = present(findMount(mounts.table(tx, "read"), MOUNT), "the engine is mounted");
    const rows = await mounts.storage(tx, mount).walk("", { limit: 10_000 });
    return rows
      .filter((row) => (row.path + Buffer.from(row.value()).toString()).includes(name))
      .map(({ path }) => path);
  });
}

const outside = (paths: Iterable<string>, starts: readonly string[]): readonly string[] =>
  [...paths].filter((path) => !starts.some((start) => path.startsWith(start)));

/** Writes the rows that routes of the server itself keep in the mount: a consumer's report, and the marks of a leaver. */
async function useFromOutside(table: RouteTable, name: string): Promise<void> {
  const path = `${MOUNT}data/${name}`;
  await table.call("update", "sys/consumer-reports", { host: "a", instance: "b", secrets: [{ path, version: 1 }] });
  await table.call("update", "sys/policies/acl/reader", { policy: `path "${path}" { capabilities = ["read"] }` });
  await table.call("update", "sys/auth/userpass", { type: "userpass" });
  await table.call("update", "auth/userpass/users/lea", { password: "pw", token_policies: "reader" });
  const { token } = authOf(await table.call("update", "auth/userpass/login/lea", { password: "pw" }));
  await table.call("read", path, {}, token);
  await table.call("update", "sys/offboard/lea");
}

it("each row that a route stores for a secret is declared as belonging to it", async () => {
  const table = await RouteTable.open(MOUNT);
  await useFromOutside(table, SAMPLE_NAME);
  const seen = new Set(await rowsNaming(table, SAMPLE_NAME));
  for (const each of writesOf(table, MOUNT)) {
    const { operation, path, body } = await prepared(table, each);
    await table.send(operation, path, body);
    for (const row of await rowsNaming(table, SAMPLE_NAME)) seen.add(row);
  }
  await table.close();
  expect(outside(seen, DECLARED)).toEqual([]);
  expect(BELONGINGS.filter(({ rows }) => outside(seen, rows).length === seen.size).map(({ rows }) => rows)).toEqual([]);
});

it("a move leaves only those rows under the old name that are declared to stay", async () => {
  const table = await RouteTable.open(MOUNT);
  const name = "old-folder/db";
  await table.call("update", `${MOUNT}data/${name}`, { data: { a: "1", password: "one" } });
  await useFromOutside(table, name);
  const settings = table.routes(MOUNT).filter((route) => route.definition.object && capturesOf(route).includes("path"));
  for (const route of settings) await table.call("update", pathOf(route, { path: name }), route.sample);
  await table.call("update", `${MOUNT}references/follower`, { keys: { a: `${MOUNT}${name}#a` } });
  await table.call("update", `${MOUNT}data/old-folder/deleted`, { data: { a: "1" } });
  await table.call("delete", `${MOUNT}metadata/old-folder/deleted`);
  await table.call("update", `${MOUNT}move/old-folder`, { destination: `${MOUNT}new`, recursive: true, force: true });
  const left = await rowsNaming(table, "old-folder");
  await table.close();
  expect(outside(left, STAYING)).toEqual([]);
});
