/** A secret that is a JSON number reaches no audit record. */
import { expect, it, onTestFinished } from "vitest";
import { RouteTable } from "./route-table.ts";

const PIN = 731_902_846;

async function opened(mount: string) {
  const table = await RouteTable.open(mount);
  onTestFinished(() => table.close());
  return { table, records: () => table.node.auditDisk.lines().join("\n") };
}

it.each([
  ["kv/", "kv/pin", { code: PIN, path: PIN, list: [{ ttl: PIN }] }],
  ["kv2/", "kv2/data/pin", { data: { code: PIN, cas: PIN } }],
  ["sys/", "cubbyhole/pin", { code: PIN }],
])("records no number of a secret in %s, at its write or its read: %s", async (mount, path, body) => {
  const { table, records } = await opened(mount);
  await table.call("update", path, body);
  expect(JSON.stringify(await table.send("read", path))).toContain(String(PIN));
  expect(records()).toContain('"code":"hmac-sha256:');
  expect(records()).not.toContain(String(PIN));
});

it("keeps the numbers of settings and versions readable", async () => {
  const { table, records } = await opened("kv2/");
  await table.call("update", "kv2/metadata/pin", { max_versions: 17 });
  await table.call("update", "kv2/data/pin", { data: { code: PIN }, options: { cas: 0 } });
  for (const member of ['"max_versions":17', '"cas":0', '"version":1']) expect(records()).toContain(member);
});
