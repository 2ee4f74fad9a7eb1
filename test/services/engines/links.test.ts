/** Links to AWS Secrets Manager, as moto answers it, on a cluster of processes and through the command line. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type LocalCluster, watchSecrets } from "@strongroom/cli";
import { temporaryDirectory } from "@strongroom/network/testing";
import { faultContract, HttpProxy, Moto } from "@strongroom/secrets/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { linkOperations } from "../../quick/engines/links/link-faults.ts";
import { ALL_DATA, jobRecords, linkScene, runLink, writeLink } from "../../quick/engines/links/link-scene.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { commandAt, environmentAt, threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;
let follower = 0;
let connection = "";
const moto = new Moto();

const command = (line: string): Promise<string> => commandAt(cluster, follower, line);
const soon = (look: () => Promise<unknown>) => expect.poll(look, { timeout: 90_000, interval: 250 });
const aws = (action: string, request: object) => moto.secretsManager(action, request);
const textIn = async (SecretId: string) => (await aws("GetSecretValue", { SecretId }))["SecretString"];
const versionsOf = async (SecretId: string) => (await aws("ListSecretVersionIds", { SecretId }))["Versions"];

async function createLink(name: string, flags: string): Promise<void> {
  const [policy, key] = ["policy.hcl", "key"].map((file) => join(temporaryDirectory(), file)) as [string, string];
  const { accessKey, secretKey } = await moto.createUser(name);
  writeFileSync(policy, ALL_DATA);
  writeFileSync(key, `${secretKey}\n`);
  await command(`policy write link ${policy}`);
  const access = `${connection} -access-key=${accessKey} -secret-key-file=${key}`;
  await soon(() =>
    command(`kv link create ${access} -policies=link -folder=${name} -prefix=${name}/ ${flags} secret/${name}`),
  ).toContain("syncing");
}

threeNodes(async (up) => {
  cluster = up;
  follower = ((await cluster.leader()) + 1) % 3;
  connection = `-service=aws -region=eu-west-1 -endpoint=http://127.0.0.1:${moto.port}`;
});

describe("a link to AWS", () => {
  it("brings a secret that is rotated there to a watcher, and follows its deletion", async () => {
    await aws("CreateSecret", { Name: "in/db/main", SecretString: '{"password":"first"}' });
    await aws("CreateSecret", { Name: "in/key", SecretBinary: "/wA=" });
    await createLink("in", "-direction=mirror -interval=5s -delete=true");
    await moto.strictly(async () => expect(await command("kv link sync secret/in")).toMatch(/state +synced/));
    expect(await command("kv get -field=value_base64 secret/in/key")).toBe("/wA=");
    const watch = watchSecrets(cluster.connection((follower + 1) % 3), { path: "secret/in/db/main", values: true });
    await watch.next();
    const version = { SecretId: "in/db/main", ClientRequestToken: "2".repeat(32) };
    const current = Object.keys((await aws("DescribeSecret", version))["VersionIdsToStages"] as object)[0];
    await aws("PutSecretValue", { ...version, SecretString: '{"password":"second"}', VersionStages: ["AWSPENDING"] });
    await command("kv link sync secret/in");
    expect(await command("kv get -field=password secret/in/db/main")).toBe("first");
    const move = {
      VersionStage: "AWSCURRENT",
      MoveToVersionId: version.ClientRequestToken,
      RemoveFromVersionId: current,
    };
    await aws("UpdateSecretVersionStage", { SecretId: version.SecretId, ...move });
    for await (const message of watch) {
      if (message.type !== "change" || message.version !== 2) continue;
      expect(message.data).toEqual({ password: "second" });
      break;
    }
    const tail = await commandAt(cluster, await cluster.leader(), "audit tail -path=secret/data/in/db/main");
    expect(tail).toMatch(/update.*link-in|link-in.*update/);
    await aws("DeleteSecret", { SecretId: "in/key" });
    await soon(() => command("kv metadata get -format=json secret/in/key")).toMatch(/"deletion_time": "\d/);
    expect(await command("kv link list secret")).toContain("in");
    expect(await command("kv link delete secret/in")).toContain("Success!");
  }, 180_000);

  it("mirrors a folder with the commands of the guide", async () => {
    await aws("CreateSecret", { Name: "prod/db", SecretString: '{"password":"of AWS"}' });
    const { accessKey, secretKey } = await moto.createUser("guide");
    const script = exampleOf("engines/kv-links.md", {
      "-service=aws -region=eu-west-1": connection,
      "AKIA…": accessKey,
    });
    const options = { environment: environmentAt(cluster, follower), files: { "key.txt": secretKey } };
    expect(await runScript(script, options)).toMatch(/password +of AWS/);
  });

  it("pushes writes and deletions, and restores a secret that returns", async () => {
    await createLink("out", "-direction=push -delete=true");
    await command("kv put secret/out/web user=web password=first");
    await soon(() => textIn("out/web")).toContain("first");
    await command("kv link sync secret/out");
    expect(await versionsOf("out/web")).toHaveLength(1);
    await command("kv delete secret/out/web");
    await soon(async () => (await aws("DescribeSecret", { SecretId: "out/web" }))["DeletedDate"]).toBeTruthy();
    await command("kv put secret/out/web value=second");
    await soon(() => textIn("out/web")).toBe("second");
  }, 180_000);

  it("finishes a push whose leader was killed, with one version of each secret", async () => {
    const names = Array.from({ length: 80 }, (_, i) => `many/${100 + i}`);
    const put = (value: string) =>
      cluster.request(follower, {
        method: "POST",
        path: `secret/data/${value}`,
        body: JSON.stringify({ data: { value } }),
      });
    await Promise.all(names.map(put));
    const leader = await cluster.leader();
    follower = (leader + 1) % 3;
    await createLink("many", "-direction=push");
    await expect.poll(() => textIn("many/100"), { timeout: 90_000, interval: 20 }).toBeDefined();
    await cluster.kill(leader);
    await soon(() => command("kv link status -field=state secret/many")).toBe("synced");
    for (const name of names) expect(await versionsOf(name), name).toHaveLength(1);
  }, 240_000);
});

describe("a mirror of AWS", () => {
  const fields = () => ({
    direction: "mirror",
    service: "aws",
    region: "eu-west-1",
    endpoint: `http://127.0.0.1:${moto.port}`,
  });

  it("reads all pages, and deletes nothing when AWS refuses its calls or its key changes", async () => {
    const names = Array.from({ length: 105 }, (_, i) => String(100 + i));
    for (const name of names) await aws("CreateSecret", { Name: `paged/${name}`, SecretString: name });
    const world = await linkScene();
    const keysOf = async (user: string) => {
      const { accessKey, secretKey } = await moto.createUser(user);
      return { access_key: accessKey, secret_key: secretKey };
    };
    expect(
      await writeLink(world, { ...fields(), ...(await keysOf("paged")), prefix: "paged/", delete: true }),
    ).toMatchObject({
      state: "synced",
      secrets: { written: 105 },
    });
    const records = jobRecords(world).length;
    expect(await runLink(world)).toMatchObject({ secrets: { unchanged: 105 } });
    expect(jobRecords(world).slice(records)).toMatchObject([{ request: { path: "secret/links/cloud/sync" } }]);
    await aws("DeleteSecret", { SecretId: "paged/204" });
    await moto.iam((iam) => iam.deleteUserPolicy({ UserName: "paged", PolicyName: "all" }));
    await moto.strictly(async () =>
      expect(await runLink(world)).toMatchObject({ state: "failing", last_error: expect.stringContaining("403") }),
    );
    expect(await writeLink(world, await keysOf("other"))).toMatchObject({ state: "synced", secrets: { deleted: 0 } });
    await aws("DeleteSecret", { SecretId: "paged/203", ForceDeleteWithoutRecovery: true });
    expect(await runLink(world)).toMatchObject({ state: "synced", secrets: { deleted: 1 } });
    expect([await world.get("app/203"), await world.get("app/204")]).toEqual([undefined, { value: "204" }]);
  });

  it("drops a slash after its prefix, takes the prefix of AWS's own secrets, and gives no key two sources", async () => {
    for (const Name of ["usual/a", "usual/b", "usualb", "rds!db-1", "rdsother"])
      await aws("CreateSecret", { Name, SecretString: Name });
    const { accessKey, secretKey } = await moto.createUser("usual");
    const access = { ...fields(), access_key: accessKey, secret_key: secretKey, overwrite: true };
    const [world, other] = [await linkScene(), await linkScene()];
    expect(await writeLink(world, { ...access, prefix: "usual" })).toMatchObject({
      secrets: { written: 2, failed: 1 },
    });
    expect([await world.get("app/a"), await world.get("app/b")]).toEqual([{ value: "usual/a" }, { value: "usualb" }]);
    await expect(writeLink(other, { ...access, prefix: "rds!", direction: "push" })).rejects.toThrow(
      "can begin with the prefix",
    );
    expect(await writeLink(other, { ...access, prefix: "rds!" })).toMatchObject({
      state: "synced",
      secrets: { written: 1 },
    });
    expect(await other.get("app/db-1")).toEqual({ value: "rds!db-1" });
  });

  it("signs with the node's credentials only in the root namespace", async () => {
    const { accessKey, secretKey } = await moto.createUser("node");
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("AWS_ACCESS_KEY_ID", accessKey);
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", secretKey);
    await aws("CreateSecret", { Name: "node/a", SecretString: "text" });
    const world = await linkScene();
    const link = { ...fields(), prefix: "node/", use_node_credentials: true };
    await moto.strictly(async () => expect(await writeLink(world, link)).toMatchObject({ secrets: { written: 1 } }));
    const team = { namespace: "team" };
    await world.write("sys/namespaces/team");
    await world.write("sys/mounts/secret", { type: "kv-v2" }, team);
    await world.policy("link", ALL_DATA, team);
    await expect(writeLink(world, link, team)).rejects.toThrow("root namespace");
    await expect(writeLink(world, fields(), team)).rejects.toThrow("is required");
  });
});

describe("a link to AWS behind a proxy", () => {
  const proxy = new HttpProxy({ url: () => `http://127.0.0.1:${moto.port}`, hasStaleReads: true });
  const operations = linkOperations({
    fields: () => ({ service: "aws", region: "eu-west-1", endpoint: proxy.url, access_key: "a", secret_key: "s" }),
    put: async (name, SecretString) =>
      (await textIn(name)) === undefined
        ? aws("CreateSecret", { Name: name, SecretString })
        : aws("PutSecretValue", { SecretId: name, SecretString }),
    value: textIn,
  });
  faultContract({ covers: "kv/links/vaults/aws", proxy, operations, sample: 2 });
});
