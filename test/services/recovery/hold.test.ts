/** A node restores a file at its start, and leaves the database alone until the operator releases the hold. */
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { expect, it } from "vitest";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt } from "../three-nodes.ts";

const postgres = new Postgres();
let cluster: LocalCluster;
let file: string;
joiningNodes(1, (created, directory) => {
  cluster = created;
  file = join(directory, "backup.snap");
});

const command = (line: string) => commandAt(cluster, 0, line);
const json = async (line: string) => JSON.parse(await command(line.replace("JSON", "-format=json")));
const dataDir = (): string => cluster.nodes[0]?.dataDir ?? "";
const metric = () => command("read -format=raw sys/metrics format=prometheus");
const seal = (id: string, byte: string) => ({
  seal: [{ static: { current_key: byte.repeat(32), current_key_id: id } }],
});
let leases: readonly { readonly lease_id: string; readonly data: { readonly username: string } }[];
let password: string;

it("refuses to start without the backup or its key, and keeps the directory empty", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  await mountDatabase({ cluster, postgres });
  await postgres.query("CREATE ROLE batch LOGIN");
  await command("write database/roles/reader default_ttl=8s");
  await command("write database/static-roles/batch db_name=main username=batch rotation_period=8s");
  leases = [await json("read JSON database/creds/reader"), await json("read JSON database/creds/reader")];
  await command(`operator raft snapshot save ${file}`);
  password = await command("read -field=password database/static-creds/batch");
  await destroy(cluster, [0]);

  configure(cluster, 0, { restore: { file: `${file}.missing` } });
  await expect(cluster.startNode(0)).rejects.toThrow(/Cannot restore .*missing: ENOENT/);
  configure(cluster, 0, { restore: { storage_type: "local", path_prefix: file } });
  await expect(cluster.startNode(0)).rejects.toThrow(/Cannot restore .*backup.snap/);
  configure(cluster, 0, { restore: { file } }, seal("two", "62"));
  await expect(cluster.startNode(0)).rejects.toThrow(/It needs the key "one" of seal "static"/);
  expect(readdirSync(dataDir()).filter((name) => /^(state|wal|restoring)/.test(name))).toEqual([]);
});

it("starts an interrupted restore over, and holds revocations and rotations", async () => {
  writeFileSync(join(dataDir(), "restoring"), "");
  mkdirSync(join(dataDir(), "state-9-0.building"));
  configure(cluster, 0, {}, seal("one", "61"));
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  await expect
    .poll(() => json("operator raft hold status JSON"))
    .toMatchObject({
      held: true,
      jobs: [{ mount: "database/", name: expect.stringContaining("batch") }],
      lease_count: 2,
    });
  expect(await command("operator raft hold status")).toContain(leases[0]?.lease_id);
  expect(await command("status")).toMatch(/Restore Hold +true/);
  const environment = { VAULT_ADDR: cluster.nodes[0]?.apiAddress ?? "", VAULT_CACERT: cluster.caCertificateFile };
  expect((await run(["operator", "diagnose"], { environment })).out).toMatch(/\[warning\] +The restored .* on hold/);
  await expect.poll(metric).toContain("strongroom_restore_hold 1");
  expect(await postgres.users()).toHaveLength(2);
  expect(await postgres.query("SELECT 1", { user: "batch", password })).toEqual([1]);
});

it("ends tokens during the hold, queues a revocation, and forgets a lease by force", async () => {
  const token = await command("token create -field=token -policy=default -ttl=1s");
  await expect.poll(async () => (await json("list JSON auth/token/accessors")).length).toBe(1);
  expect((await cluster.request(0, { method: "GET", path: "auth/token/lookup-self", token })).status).toBe(403);
  const revoked = await cluster.request(0, { method: "PUT", path: `sys/leases/revoke/${leases[0]?.lease_id}` });
  expect(revoked.json?.errors?.[0]).toContain("operator raft hold release");
  await command(`lease revoke -force -prefix ${leases[1]?.lease_id}`);
  expect(await postgres.users()).toHaveLength(2);
});

it("restores only once, keeps the hold across a restart, and does what is due after the release", async () => {
  await command("secrets enable -path=later kv");
  await cluster.kill(0);
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  expect(await command("secrets list")).toContain("later/");
  expect(await command("operator raft hold status -field=held")).toBe("true");
  const token = await command("token create -field=token -policy=default");
  expect((await cluster.request(0, { method: "DELETE", path: "sys/storage/raft/hold", token })).status).toBe(403);

  await command("operator raft hold release");
  await expect.poll(() => postgres.users()).toEqual([leases[1]?.data.username]);
  await expect.poll(() => command("read -field=password database/static-creds/batch")).not.toBe(password);
  await expect.poll(metric).toContain("strongroom_restore_hold 0");
  expect(await command("status")).not.toContain("Hold");
});
