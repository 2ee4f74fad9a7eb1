import { databaseFactory } from "@strongroom/secrets";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { sendAccessor, setApprovers } from "../testing/scenes/approvals.ts";
import { wrapOf } from "../testing/test-node.ts";

const ALL = 'capabilities = ["create", "read", "update", "delete", "list", "sudo"]';
const GATE = 'control_group = { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
const FOLDER = { destination: "secret/prod", recursive: true };
const CONNECTION = { plugin_name: "postgresql-database-plugin", verify_connection: false };
const connection = (rest: string) => ({
  ...CONNECTION,
  connection_url: `postgresql://admin:hunter2@127.0.0.1:1/${rest}`,
});

let cluster: MemoryCluster;
beforeEach(async () => {
  cluster = await openCluster({ role: "leader", backends: [databaseFactory] });
  await cluster.fill({
    "sys/mounts/secret": { type: "kv-v2" },
    "sys/mounts/db": { type: "database" },
    "db/config/shop": connection("shop"),
    "secret/data/stage/db": { data: { password: "first" } },
    "secret/rotation/stage/db": { period: "720h", key: "password" },
  });
  await cluster.policy("bob", { "sys/control-group/*": "update" });
  for (const name of ["ann", "bob"]) await cluster.person(name, [name]);
  await setApprovers(cluster, "bob");
});
afterEach(() => cluster.close());

async function hold(gated: string, path: string, body: object = {}): Promise<string> {
  await cluster.policy("ann", `path "*" { ${ALL} }\npath "${gated}" { ${ALL} ${GATE} }`);
  return wrapOf(await cluster.callAs("ann", "update", path, { body })).accessor;
}
const approve = (id: string) => sendAccessor(cluster, "bob", "control-group/authorize", id);
const run = (id: string) => sendAccessor(cluster, "ann", "approvals/run", id);
const shown = async (id: string) => (await sendAccessor(cluster, "bob", "control-group/request", id))["request_data"];

describe("an approval", () => {
  it.each([
    ["copy/stage", "data/stage/db", FOLDER, { data: { password: "second" } }],
    ["copy/stage", "data/stage/deep/new", FOLDER, { data: { a: "b" } }],
    ["move/stage/db", "destroy/stage/db", { destination: "secret/prod/db" }, { versions: [1] }],
    ["rotate/stage/db", "rotation/stage/db", {}, { period: "720h", key: "other" }],
  ])("of %s does not outlast a write of %s, but one elsewhere", async (path, changed, body, change) => {
    const id = await hold("secret/data/*", `secret/${path}`, body);
    await cluster.write(`secret/${changed}`, change);
    const ended = { reason: expect.stringContaining("was changed after this request was made") };
    expect(await approve(id)).toMatchObject({ state: "withdrawn", ended });
    const repeated = await hold("secret/data/*", `secret/${path}`, body);
    await cluster.put("stage-two/db");
    expect(await approve(repeated)).toMatchObject({ state: "done" });
  });

  it("of a root rotation does not outlast a change of the connection", async () => {
    const id = await hold("db/*", "db/rotate-root/shop");
    await approve(id);
    await cluster.write("db/config/shop", connection("other"));
    await expect(run(id)).rejects.toMatchObject({ subcode: "object_changed" });
  });
});

describe("an approver", () => {
  it("sees the host of a URL whose rest is hidden", async () => {
    const id = await hold("db/*", "db/config/shop", connection("shop?application_name=a@b"));
    expect(await shown(id)).toMatchObject({
      connection_url: expect.stringMatching(/^xxxxx@(?:localhost|127\.0\.0\.1):1$/),
    });
  });

  it.each([
    ["tokens", "auth/token/create", { policies: ["admin"] }, "id"],
    ["tokens", "auth/userpass/*", { path: "auth/userpass/login/bob" }, "id"],
    ["secret-ids", "auth/approle/role/ci/custom-secret-id", { mount: "auth/approle", role: "CI" }, "hmac"],
    ["aliases", "identity/group/id/g", { entity_id: "e", group_ids: ["g"] }, "undeclared"],
    ["leases", "db/creds/app", { id: "db/creds/app/1" }, "undeclared"],
    ["cubbyholes", "cubbyhole/*", { path: "a" }, "value"],
  ])(
    "is asked for the %s of a move by a gate on %s, and sees all but their secrets",
    async (kind, gated, item, secret) => {
      await cluster.fill({
        "sys/auth/approle": { type: "approle" },
        "sys/move": { source: "old/", addresses: ["http://127.0.0.1:1"] },
      });
      const id = await hold(gated, `sys/move/${kind}`, { items: [{ name: "a", ...item, [secret]: "{}" }] });
      expect(await shown(id)).toEqual({ items: [{ name: "a", ...item, [secret]: "(hidden)" }] });
    },
  );
});
