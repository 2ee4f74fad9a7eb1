/** The options of `export` and `import`, and `kv copy` and `kv move`, between the namespaces of one server. */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunOptions, run, startHarness } from "@strongroom/cli/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { newAgeKeys } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-transfer-"));
const KV = { type: "kv", options: { version: "2" } };
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(home);
  await post("sys/namespaces/bank");
  for (const mount of ["sys/mounts/kv", "bank/sys/mounts/kv", "bank/sys/mounts/team/kv"]) await post(mount, KV);
  for (const name of ["app", "open/a", "closed/b"]) await post(`bank/kv/data/${name}`, { data: { value: name } });
  await post("bank/sys/policies/acl/reader", { policy: 'path "kv/*" { capabilities = ["read"] }' });
});

afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

const post = (path: string, body: Readonly<Record<string, unknown>> = {}) => server.ask("POST", path, body);
const valueAt = (path: string) =>
  server.ask<{ readonly data: { readonly value: string } }>("GET", path).then(
    ({ data }) => data.value,
    () => undefined,
  );

function command(line: string, { environment, ...options }: RunOptions = {}) {
  const own = { VAULT_ADDR: server.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root", ...environment };
  return run(line.split(" "), { ...options, environment: own });
}

let count = 0;
async function newNamespace(): Promise<string> {
  const name = `copy${++count}`;
  await post(`sys/namespaces/${name}`);
  return name;
}

const SUCCESS = { code: 0, out: expect.stringContaining("are equal at both ends") };

describe("an import into a cluster that has people of its own", () => {
  const importInto = (from: string, to: string) =>
    command(`import -rate=0 -remote-namespace=${from} -namespace=${to} ${server.address}`);

  it("tunes their auth method like the source's, and leaves it on the login page", async () => {
    const [from, to] = [await newNamespace(), await newNamespace()];
    await post(`${from}/sys/auth/userpass`, { type: "userpass", config: { max_lease_ttl: "2h" } });
    expect((await command(`invite -namespace=${to} ana`)).code).toBe(0);
    expect(await importInto(from, to)).toMatchObject({ code: 0 });
    const tuning = await server.ask("GET", `${to}/sys/auth/userpass/tune`);
    expect(tuning).toMatchObject({ max_lease_ttl: 7200, listing_visibility: "unauth" });
  });

  it("warns before it advises to delete what gives them access", async () => {
    const [from, to] = [await newNamespace(), await newNamespace()];
    for (const name of [from, to]) {
      await post(`${name}/sys/policies/acl/admin`, { policy: `path "${name}" { capabilities = ["read"] }` });
      await post(`${name}/identity/group/name/admins`, { metadata: { name } });
    }
    const advice = (await importInto(from, to)).out.split("\n").filter((line) => line.includes("strongroom delete"));
    expect(advice).toEqual(Array(2).fill(expect.stringContaining("which may be your own")));
  });
});

describe("export and import", () => {
  it("use a file for several public keys, which each secret key reads", async () => {
    const keys = [await newAgeKeys(), await newAgeKeys(), await newAgeKeys()];
    const recipients = keys.slice(0, 2).map(({ recipient }) => recipient);
    const file = join(home, "keys.age");
    const flags = recipients.map((recipient) => `-recipient=${recipient}`).join(" ");
    expect(await command(`export -rate=0 -namespace=bank ${flags} ${file}`)).toMatchObject(SUCCESS);
    expect(readFileSync(file, "latin1").match(/^-> X25519 /gm)).toHaveLength(recipients.length + 1);
    for (const [i, { identity }] of keys.entries()) {
      writeFileSync(join(home, "key.txt"), `# created today\r\n${identity}\r\n`);
      const namespace = await newNamespace();
      const { code } = await command(`import -rate=0 -namespace=${namespace} -identity=${home}/key.txt ${file}`);
      expect([code, await valueAt(`${namespace}/kv/data/app`)]).toEqual(i < 2 ? [0, "app"] : [1, undefined]);
    }
  });

  it("refuse a secret key as a recipient without showing it", async () => {
    const { identity } = await newAgeKeys();
    const { code, err } = await command(`export -only=kv -recipient=${identity} ${home}/wrong.age`);
    expect([code, err.includes("Invalid -recipient"), err.includes(identity)]).toEqual([1, true, false]);
  });

  it("prompt for a passphrase, and select from a file, which names what its export left out", async () => {
    await post("auth/token/roles/ci");
    const file = join(home, "passphrase.age");
    expect(await command(`export -plan -rate=0 ${file}`)).toMatchObject({ code: 0, err: "" });
    expect(existsSync(file)).toBe(false);
    const exported = await command(`export -rate=0 -format=json ${file}`, { typed: "correct horse" });
    expect(exported.code).toBe(0);
    expect(JSON.parse(exported.out).data).toMatchObject({
      complete: false,
      failed: {},
      left_out: [expect.stringMatching(/^namespaces: bank\//), expect.stringMatching(/^token roles: ci\./)],
    });
    const environment = { VAULT_PASSPHRASE: "correct horse" };
    const namespace = await newNamespace();
    const imported = await command(`import -rate=0 -ns=${namespace} -only=kv/ ${file}`, { environment });
    expect(imported).toMatchObject({
      code: 0,
      out: expect.stringMatching(/when the file was exported:\n.*\n +token roles/),
    });
    expect(await server.ask("GET", `${namespace}/sys/mounts`)).not.toHaveProperty(["secret/"]);
  });

  it.each([
    ["import", "-remote-namespace=bank -namespace="],
    ["export", "-namespace=bank -remote-namespace="],
  ])("copy a namespace with %s, after a plan that changes nothing", async (kind, flags) => {
    const namespace = await newNamespace();
    const line = `${kind} -rate=1000 ${flags}${namespace}`;
    const plan = await command(`${line} -plan -format=yaml ${server.address}`);
    expect(plan).toMatchObject({ code: 0, out: expect.stringContaining("left_out: []") });
    expect(await valueAt(`${namespace}/kv/data/app`)).toBeUndefined();
    expect(await command(`${line} -only=policies ${server.address}`)).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^1 settings/m),
    });
    const prompted = await command(`${line} ${server.address}`, {
      environment: { VAULT_REMOTE_TOKEN: "" },
      typed: "root",
    });
    expect(prompted).toMatchObject({ ...SUCCESS, err: expect.stringContaining("Token for") });
    expect(await valueAt(`${namespace}/kv/data/closed/b`)).toBe("closed/b");
  });

  it("verify the other server by -remote-ca-cert, or not with -remote-tls-skip-verify", async () => {
    const secure = await DevServer.start(home, undefined, { flags: ["-dev-tls", `-dev-tls-cert-dir=${home}`] });
    try {
      const imported = (flag: string) =>
        command(`import -only=secret ${flag} ${secure.address.replace("http", "https")}`);
      expect(await imported("-rate=0")).toMatchObject({
        code: 1,
        err: expect.stringContaining("with -remote-ca-cert"),
      });
      expect(await imported(`-remote-ca-cert=${home}/https-ca.crt`)).toMatchObject(SUCCESS);
      expect(await imported("-remote-tls-skip-verify")).toMatchObject(SUCCESS);
    } finally {
      await secure.close();
    }
  });

  it("name each -only that matches nothing, and copy nothing", async () => {
    const namespace = await newNamespace();
    const only = "-only=kv -only=typo/ -only=kv/open -only=auth/none";
    const { code, err } = await command(`import -remote-namespace=bank -ns=${namespace} ${only} ${server.address}`);
    expect([code, await valueAt(`${namespace}/kv/data/app`)]).toEqual([1, undefined]);
    expect(err).toContain("matches -only=typo/, -only=kv/open/, -only=auth/none/.");
  });

  it("list a folder that the source denies as failed, and copy the rest", async () => {
    const policy = `path "kv/*" { capabilities = ["read", "list"] }
      path "kv/metadata/closed/*" { capabilities = ["deny"] }`;
    await post("bank/sys/policies/acl/narrow", { policy });
    const { out: token } = await command("token create -ns=bank -policy=narrow -field=token");
    const namespace = await newNamespace();
    const imported = (flag: string, remote = token.trim()) =>
      command(`import -remote-namespace=bank -ns=${namespace} -format=json ${flag} ${server.address}`, {
        environment: { VAULT_REMOTE_TOKEN: remote },
      });
    const { code, out } = await imported("-only=kv");
    expect([code, JSON.parse(out).data.failed]).toEqual([
      2,
      { "kv/closed/": expect.stringContaining("VAULT_REMOTE_TOKEN") },
    ]);
    expect(await valueAt(`${namespace}/kv/data/open/a`)).toBe("open/a");
    expect(Object.keys(JSON.parse((await imported("-plan")).out).data.will_fail)).toEqual(
      expect.arrayContaining(["kv/closed/", "sys/mounts", "sys/auth", "sys/policies/acl", "identity/group/id"]),
    );
    expect(await imported("-plan", "wrong")).toMatchObject({
      code: 2,
      err: expect.stringContaining("VAULT_REMOTE_TOKEN"),
    });
  });

  it.each<[number, string, string?]>([
    [200, "<!doctype html>", "text/html"],
    [200, '{"status":"ok"}'],
  ])("fail for an address that responds with %i and %s", async (...response) => {
    const other = await startHarness({ "GET /ui/v1/sys/mounts": response });
    onTestFinished(() => other.close());
    const result = await command(`import ${other.address}/ui`);
    expect(result).toMatchObject({ code: 2, out: "", err: expect.stringContaining(`${other.address}/ui`) });
  });

  it("name every type of mount that the server has as one that it has, and list it without a failure", async () => {
    const namespace = await newNamespace();
    const others = BACKENDS.filter(({ type }) => !["kv", "cubbyhole", "approle", "userpass"].includes(type));
    for (const { category, type } of others)
      await post(`${namespace}/sys/${category === "auth" ? "auth" : "mounts"}/${type}`, { type });
    await post(`${namespace}/sys/mounts/openldap`, { type: "openldap" });
    const { data } = JSON.parse((await command(`export -plan -rate=0 -format=json -ns=${namespace} x.age`)).out);
    expect(data.will_fail).toEqual({});
    expect(data.left_out).toEqual(Array(others.length + 1).fill(expect.stringContaining("Strongroom has this")));
  });

  it("name the rotations and references of a KV mount, or say that the token cannot see them", async () => {
    const namespace = await newNamespace();
    await post(`${namespace}/sys/mounts/kv`, KV);
    await post(`${namespace}/kv/data/db`, { data: { password: "one" } });
    await post(`${namespace}/kv/rotation/db`, { period: "24h" });
    await post(`${namespace}/kv/references/web`, { keys: { password: "kv/db#password" } });
    const leftOut = async (line: string, token = "root") =>
      JSON.parse((await command(line, { environment: { VAULT_TOKEN: token } })).out).data.left_out.toSorted();
    const both = [expect.stringMatching(/^references of .*: web\./), expect.stringMatching(/^rotations of .*: db\./)];
    const exported = `export -plan -rate=0 -format=json -only=kv -ns=${namespace} x.age`;
    expect(await leftOut(exported)).toEqual(both);
    const namespaces = `-remote-namespace=${namespace} -ns=${await newNamespace()}`;
    expect(await leftOut(`import -plan -rate=0 -format=json -only=kv ${namespaces} ${server.address}`)).toEqual(both);

    const rules = ["config", "data/*", "metadata/*"].map(
      (path) => `path "kv/${path}" { capabilities = ["read", "list"] }`,
    );
    await post(`${namespace}/sys/policies/acl/values`, { policy: rules.join("\n") });
    const { out: token } = await command(`token create -ns=${namespace} -policy=values -field=token`);
    expect(await leftOut(exported, token.trim())).toEqual(Array(3).fill(expect.stringContaining("may not see")));
  });

  it("list audit devices", async () => {
    await post("sys/audit/trail", { type: "file", options: { file_path: "stdout" } });
    expect((await command("export -plan -rate=0 -only=sys x.age")).out).toContain("audit devices: trail/.");
  });
});

describe("kv copy and kv move with a namespace in the path", () => {
  it.each([
    ["bank/kv/app bank/kv/same", "bank/kv/data/same"],
    ["bank/kv/app bank/team/kv/", "bank/team/kv/data/app"],
    ["bank/team/kv/app bank/kv/back", "bank/kv/data/back"],
    ["-namespace=bank team/kv/app kv/by-header", "bank/kv/data/by-header"],
    ["-mount=bank/kv app by-mount", "bank/kv/data/by-mount"],
    ["-mount=bank/team/kv app folder/", "bank/team/kv/data/folder/app"],
    ["-mount=bank/team/kv folder/ other/", "bank/team/kv/data/other/app"],
    ["-one-by-one bank/team/kv/folder/ bank/kv/each/", "bank/kv/data/each/app"],
  ])("copy %s", async (line, path) => {
    expect(await command(`kv copy ${line}`)).toMatchObject({ code: 0 });
    expect(await valueAt(path)).toBe("app");
  });

  it.each(["bank/kv/app kv/arrived", "kv/own bank/kv/arrived", "bank/kv/app team/kv/arrived"])(
    "refuse to move %s, and name export and import",
    async (line) => {
      await post("kv/data/own", { data: { value: "own" } });
      expect(await command(`kv move ${line}`)).toMatchObject({ code: 1, err: expect.stringMatching(/export.*import/) });
      expect([await valueAt("bank/kv/data/app"), await valueAt("kv/data/own")]).toEqual(["app", "own"]);
    },
  );
});
