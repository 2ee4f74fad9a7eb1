/** A backup of three processes is drilled, loaded through one node, and read and recovered from through another. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createReadStream, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as httpsRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { withMac } from "@strongroom/cluster/testing";
import { afterAll, describe, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

const LOAD = "sys/storage/raft/snapshot-load";
const WAIT = { timeout: 60_000, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "strongroom-recover-"));
const backup = join(folder, "backup.snap");
const foreign = join(folder, "foreign.snap");
const otherPort = portBlock({ nodes: 1 });
let cluster: LocalCluster;
let [holder, follower] = [0, 0];
let id = "";

const command = (line: string): Promise<string> => commandAt(cluster, follower, line);
const value = (path: string) => command(`kv get -field=v ${path}`);
const code = async (
  method: "GET" | "LIST" | "PUT" | "DELETE",
  path: string,
  query: Record<string, string>,
  token = cluster.rootToken,
) => (await cluster.request(follower, { method, path, query, token })).status;
const upload = (file: string) =>
  cluster.request(holder, { method: "POST", path: LOAD, upload: () => createReadStream(file) });

async function tokenWith(rules: Record<string, string[]>, namespace = ""): Promise<string> {
  const name = `p${randomBytes(4).toString("hex")}`;
  const policy = Object.entries(rules).map(
    ([path, granted]) => `path "${path}" { capabilities = ${JSON.stringify(granted)} }`,
  );
  await cluster.request(follower, {
    method: "PUT",
    path: `${namespace}sys/policies/acl/${name}`,
    body: JSON.stringify({ policy: policy.join("\n") }),
  });
  return command(`write -field=token ${namespace}auth/token/create policies=${name}`);
}

threeNodes(
  async (up) => {
    cluster = up;
    const leader = await up.leader();
    [holder, follower] = [(leader + 1) % 3, (leader + 2) % 3];
    for (const name of ["team", "left"]) await command(`namespace create ${name}`);
    const share = /(?<=Unseal Key 1: )\w+/.exec(await command("namespace create -key-shares=1 -key-threshold=1 bank"));
    await command(`namespace unseal bank ${share?.[0]}`);
    for (const name of ["team", "left", "bank"]) {
      await command(`secrets enable -namespace=${name} kv-v2`);
      await command(`kv put -namespace=${name} kv-v2/app v=${name}`);
    }
    const token = await tokenWith({}, "bank/");
    await up.request(follower, { method: "PUT", path: "bank/cubbyhole/note", body: '{"a":"b"}', token });
    for (const mount of ["plain", "upgraded", "disabled", "moved"]) {
      await command(`secrets enable -path=${mount} kv`);
      await command(`kv put ${mount}/app v=${mount}`);
    }
    for (const name of ["one", "hr/pay", "app/a", "app/deep/b", "app/deleted"])
      await command(`kv put secret/${name} v=${name}`);
    for (const name of ["gone", "newer", "same"]) {
      for (const mount of ["secret", "plain"]) await command(`kv put ${mount}/shop/${name} v=${name}`);
    }
    await command("kv delete secret/app/deleted");
    await command("kv metadata put -custom-metadata=owner=ada secret/app/a");
    // More than the 32 MiB of an ordinary request.
    for (let index = 0; index < 44; index++) {
      const body = JSON.stringify({ data: { v: randomBytes(600_000).toString("base64") } });
      await up.request(leader, { method: "PUT", path: `secret/data/large/${index}`, body });
    }
    await command("operator rotate");
    await command(`operator raft snapshot save ${backup}`);
    await command("operator rotate");
  },
  { workers: 2 },
);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("a drill", { timeout: 120_000 }, () => {
  const drill = (args: string[], input = "") =>
    run(["operator", "raft", "snapshot", "drill", "-format=json", ...args], { input });

  it("decrypts every row with the backup's own threshold of shares, and lists sealed namespaces as unopened", async () => {
    const { code: exit, out, err } = await drill([backup], cluster.unsealKeys.slice(1, 4).join("\n"));
    expect(exit, err).toBe(0);
    const report = JSON.parse(out);
    expect(report).toMatchObject({ signed: true, rows_failed: 0, secrets: 61, unopened_namespaces: ["bank/"] });
    expect(report.rows_decrypted + report.rows_clear + report.rows_unopened).toBe(report.rows);
    expect(report.rows_unopened).toBeGreaterThan(0);
    expect(report.mounts).toContainEqual(expect.objectContaining({ path: "team/kv-v2/", secrets: 1 }));
    expect((await drill([backup], cluster.unsealKeys.slice(0, 2).join("\n"))).err).toContain(
      "needs 3 different key shares, and got 2. After a rekey",
    );
  });

  it("opens a backup with its key service, and names the key if it is missing", async () => {
    const seal = (key: string) => ({ seal: { static: { current_key_id: key, current_key: key.repeat(64) } } });
    const other = await createCluster({
      directory: join(folder, "other"),
      nodes: 1,
      basePort: await otherPort(),
      config: seal("1"),
    });
    try {
      await other.startNode(0);
      await other.initialize();
      await other.waitUntilServing(0);
      await commandAt(other, 0, `operator raft snapshot save ${foreign}`);
      const config = other.nodes[0]?.configFile ?? "";
      expect(await drill([`-config=${config}`, foreign])).toMatchObject({ code: 0, err: "" });
      expect(await drill([foreign])).toMatchObject({ code: 1, err: expect.stringContaining("static (1)") });
      writeFileSync(
        join(folder, "wrong.json"),
        JSON.stringify({ ...JSON.parse(readFileSync(config, "utf8")), ...seal("2") }),
      );
      expect((await drill([`-config=${join(folder, "wrong.json")}`, foreign])).code).not.toBe(0);
      expect((await drill([backup], other.unsealKeys.join("\n"))).code).not.toBe(0);
    } finally {
      await other.close();
    }
  });
});

describe("a loaded snapshot", { timeout: 120_000 }, () => {
  it("is refused if it is foreign, forged or cut off, and leaves nothing behind", async () => {
    expect(await upload(foreign)).toMatchObject({ status: 400, text: expect.stringContaining("signature is wrong") });
    const state = execFileSync("tar", ["-xzOf", backup, "state.bin"], { maxBuffer: 2 ** 27 });
    const file = join(folder, "changed.snap");
    writeFileSync(file, state.subarray(0, 100_000));
    expect(await upload(file)).toMatchObject({ status: 400, text: expect.stringContaining("ends too early") });
    writeFileSync(file, await withMac(state, new Uint8Array(32)));
    expect(await upload(file)).toMatchObject({ status: 400, text: expect.stringContaining("signature is wrong") });
    const drilled = await run(["operator", "raft", "snapshot", "drill", file, ...cluster.unsealKeys]);
    expect(drilled.err).toContain("signature is wrong");
    expect(readdirSync(join(cluster.nodes[holder]?.dataDir ?? "", "loaded"))).toEqual([]);
    expect(await code("LIST", LOAD, {})).toBe(404);
  });

  it("is accepted after key rotations, and is the only one", async () => {
    id = await commandAt(cluster, holder, `operator raft snapshot load -field=snapshot_id ${backup}`);
    expect(await command(`read -field=status ${LOAD}/${id}`)).toBe("ready");
    expect(await command(`list ${LOAD}`)).toContain(id);
    expect((await upload(foreign)).text).toContain("loaded already");
  });

  it("gives a destroyed secret back as a new version, which is audited", async () => {
    await command(`audit enable file file_path=${join(folder, "audit.log")}`);
    await command("kv destroy -versions=1 secret/one");
    expect(await command(`read -format=json -snapshot-id=${id} secret/data/one`)).toContain('"v": "one"');
    expect(await code("GET", "secret/data/one", {})).toBe(404);
    await command(`recover -snapshot-id=${id} secret/data/one`);
    expect(await command("kv get -version=2 -field=v secret/one")).toBe("one");
    await expect
      .poll(() => readFileSync(join(folder, "audit.log"), "utf8"), WAIT)
      .toMatch(/"operation":"recover".*secret\/data\/one/);
  });

  it("gives a folder back, in place or as a copy", async () => {
    for (const name of ["a", "deep/b", "deleted"]) await command(`kv metadata delete secret/app/${name}`);
    expect(await command(`list -snapshot-id=${id} secret/metadata/app`)).toMatch(/a\ndeep\/\ndeleted/);
    expect(JSON.parse(await command(`recover -format=json -snapshot-id=${id} secret/app/`))).toEqual({
      recovered: ["secret/app/a", "secret/app/deep/b"],
      replaced: [],
      equal: [],
      kept: [],
      skipped: ["secret/app/deleted"],
      denied: [],
      needs_approval: [],
      held: [],
    });
    expect(await command("kv metadata get secret/app/a")).toContain("owner:ada");
    await command(`recover -snapshot-id=${id} -from=secret/app/ secret/copy/`);
    expect([await value("secret/app/deep/b"), await value("secret/copy/a")]).toEqual(["app/deep/b", "app/a"]);
  });

  it.each(["secret", "plain"])(
    "skips the equal secrets of %s/, and replaces a newer one only if it may",
    async (mount) => {
      const environment = {
        VAULT_ADDR: cluster.nodes[follower]?.apiAddress ?? "",
        VAULT_CACERT: cluster.caCertificateFile,
        VAULT_TOKEN: await tokenWith({ [`${mount}/*`]: ["recover", "list"] }),
      };
      const recover = (flags: readonly string[], answer?: string) =>
        run(["recover", `-snapshot-id=${id}`, ...flags, `${mount}/shop/`], { environment, ...(answer && { answer }) });
      const [gone, newer] = [`${mount}/shop/gone`, `${mount}/shop/newer`];
      await command(`kv delete ${gone}`);
      await command(`kv put ${newer} v=rotated`);
      const equal = "Equal to the snapshot, and not written: 1\n";
      const plan = `Would recover: ${gone}\nWould keep a newer value: ${newer}\n${equal}`;
      expect(await recover(["-plan"])).toEqual({ code: 0, out: plan, err: "" });
      expect(await recover([], "no")).toEqual({
        code: 3,
        out: `Success! Recovered: ${gone}\nKept a newer value: ${newer}\n${equal}`,
        err: expect.stringContaining("Replace 1 newer value?"),
      });
      expect([await value(gone), await value(newer)]).toEqual(["gone", "rotated"]);
      expect(JSON.parse((await recover(["-format=json"], "yes")).out)).toMatchObject({
        recovered: [newer],
        replaced: [newer],
      });
      expect(await value(newer)).toBe("newer");
      expect(await recover([], "no")).toEqual({ code: 0, out: equal.replace("1", "3"), err: "" });
      expect(await command("read -field=current_version secret/metadata/shop/same")).toBe("1");
    },
  );

  it("needs only the capability recover for a secret, and says that a folder also needs list", async () => {
    const environment = {
      VAULT_ADDR: cluster.nodes[0]?.apiAddress ?? "",
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: await tokenWith({ "secret/data/app/*": ["recover"] }),
    };
    const recover = (path: string) => run(["recover", `-snapshot-id=${id}`, path], { environment });
    expect(await recover("secret/app/a")).toMatchObject({ code: 0 });
    expect(await recover("secret/app/")).toMatchObject({ code: 2, out: expect.stringContaining("also needs list") });
  });

  it("serves Vault's method and headers, on a mount without versions", async () => {
    const headers = {
      "X-Vault-Token": cluster.rootToken,
      "X-Vault-Recover-Snapshot-Id": id,
      "X-Vault-Recover-Source-Path": "plain/app",
    };
    const status = await new Promise((resolve, reject) => {
      const options = { method: "RECOVER", headers, ca: readFileSync(cluster.caCertificateFile), agent: false };
      httpsRequest(`${cluster.nodes[follower]?.apiAddress}/v1/plain/again`, options, (response) =>
        resolve(response.resume().statusCode),
      )
        .on("error", reject)
        .end();
    });
    expect([status, await value("plain/again")]).toEqual([204, "plain"]);
  });

  it("follows mounts that were upgraded, moved, or disabled and enabled again", async () => {
    await command("kv enable-versioning upgraded");
    await command("secrets disable disabled");
    await command("secrets enable -path=disabled kv-v2");
    await command("secrets move moved archive");
    await command("secrets enable -path=moved kv");
    for (const [mount, saved] of [
      ["upgraded", "upgraded"],
      ["disabled", "disabled"],
      ["archive", "moved"],
    ]) {
      await command(`recover -snapshot-id=${id} -from=${mount}/app ${mount}/back`);
      expect(await value(`${mount}/back`)).toBe(saved);
    }
    // Today the policies of archive/ protect that secret.
    expect(await code("GET", "moved/app", { read_snapshot_id: id })).toBe(404);
  });

  it("works in namespaces, and hides a deleted one from the next tenant of its name", async () => {
    for (const name of ["team", "bank"]) {
      await command(`kv metadata delete -namespace=${name} kv-v2/app`);
      const token = await tokenWith({ "kv-v2/*": ["recover"] }, `${name}/`);
      expect(await code("PUT", `${name}/kv-v2/data/app`, { recover_snapshot_id: id }, token)).toBe(200);
      expect(await value(`-namespace=${name} kv-v2/app`)).toBe(name);
    }
    await command("namespace seal bank");
    expect(await code("GET", "bank/kv-v2/data/app", { read_snapshot_id: id })).toBe(503);
    await command("namespace delete left");
    await expect.poll(() => command("namespace create left"), WAIT).toContain("left/");
    await command("secrets enable -namespace=left kv-v2");
    const tenant = await tokenWith({ "*": ["read", "recover"] }, "left/");
    expect(await code("GET", "left/kv-v2/data/app", { read_snapshot_id: id }, tenant)).toBe(404);
    await command(`recover -namespace=left -snapshot-id=${id} kv-v2/app`);
    expect(await value("-namespace=left kv-v2/app")).toBe("left");
  });

  it("shows a token nothing that its policies deny today", async () => {
    const token = await tokenWith({
      "secret/*": ["read", "list", "recover"],
      "secret/data/hr/*": ["deny"],
      "secret/metadata/hr/*": ["deny"],
    });
    const writer = await tokenWith({ "secret/*": ["create", "update", "read"] });
    const [read, recover] = [{ read_snapshot_id: id }, { recover_snapshot_id: id }];
    expect(await code("GET", "secret/data/one", read, token)).toBe(200);
    expect(await code("GET", "secret/data/hr/pay", read, token)).toBe(403);
    expect(await code("LIST", "secret/metadata/hr/", read, token)).toBe(403);
    expect(await code("PUT", "secret/data/hr/pay", recover, token)).toBe(403);
    expect(
      await code("PUT", "secret/data/mine", { ...recover, recover_source_path: "secret/data/hr/pay" }, token),
    ).toBe(403);
    for (const source of [
      "/secret/data/hr/pay",
      "secret/data//hr/pay",
      "secret/data/x/../hr/pay",
      "secret/metadata/one",
    ]) {
      expect(
        await code("PUT", "secret/data/mine", { ...recover, recover_source_path: source }, token),
      ).toBeGreaterThanOrEqual(400);
    }
    expect(await code("PUT", "secret/data/one", recover, writer)).toBe(403);
    expect(await code("PUT", LOAD, {}, writer)).toBe(403);
  });

  it("is never ignored by a request that cannot use it", async () => {
    expect(await code("GET", "sys/policies/acl/default", { read_snapshot_id: id })).toBe(400);
    expect(await code("DELETE", "secret/data/one", { read_snapshot_id: id })).toBe(400);
    expect(await code("PUT", "secret/metadata/one", { recover_snapshot_id: id })).toBe(400);
    expect(await code("GET", "secret/data/one", { read_snapshot_id: "other" })).toBe(400);
  });

  it("outlasts a restart of its node, and leaves its disk when it is unloaded", async () => {
    await cluster.kill(holder);
    const read = () =>
      cluster.request(follower, { method: "GET", path: "secret/data/one", query: { read_snapshot_id: id } });
    expect((await read()).text).toContain("unload it and load it again");
    await cluster.restart(holder);
    await cluster.openNode(holder);
    await expect.poll(async () => (await read()).status, WAIT).toBe(200);
    await command(`operator raft snapshot unload ${id}`);
    expect((await read()).status).toBe(400);
    expect(readdirSync(join(cluster.nodes[holder]?.dataDir ?? "", "loaded"))).toEqual([]);
  });

  it("can come from the store of a schedule", async () => {
    const auto = "sys/storage/raft/snapshot-auto";
    await command(`write ${auto}/config/hourly storage_type=local interval=1h path_prefix=${join(folder, "hourly")}`);
    await expect.poll(() => command(`read -field=last_snapshot_url ${auto}/status/hourly`), WAIT).toContain(".snap");
    await expect(
      command(`operator raft snapshot load -auto-snapshot-name=hourly -url=file://${backup}`),
    ).rejects.toThrow("url must name");
    id = await command("operator raft snapshot load -field=snapshot_id -auto-snapshot-name=hourly");
    expect(await code("GET", "secret/data/copy/a", { read_snapshot_id: id })).toBe(200);
  });
});
