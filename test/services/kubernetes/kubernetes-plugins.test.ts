/** The KMS plugin and the CSI provider as processes, with a real control plane, three nodes and PostgreSQL. */

import { execFile } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import {
  ControllerProcess,
  ControlPlane,
  SECRETS,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { environmentAt, threeNodes } from "../three-nodes.ts";
import { callPlugin, tool } from "./kubernetes-clients.ts";

const HIDDEN = "hidden value";
const CREATION = `CREATE USER "{{name}}" PASSWORD '{{password}}'`;
const KMS_POLICY = `
path "transit/keys/kubernetes" { capabilities = ["read"] }
path "transit/encrypt/kubernetes" { capabilities = ["update"] }
path "transit/decrypt/kubernetes" { capabilities = ["update"] }`;
const POD_POLICY = `
path "secret/data/app" { capabilities = ["read"] }
path "secret/data/absent" { capabilities = ["read"] }
path "database/creds/*" { capabilities = ["read"] }
path "sys/tools/random" { capabilities = ["update"] }
path "pki/issue/web" { capabilities = ["update"] }`;

const folder = mkdtempSync(join(tmpdir(), "plugins-"));
const kmsSocket = join(folder, "kms.sock");
const postgres = new Postgres();
const execute = promisify(execFile);
const soon = <T>(read: () => T | Promise<T>) => expect.poll(read, { interval: 100, timeout: 90_000 });
const planeFlags = [`--encryption-provider-config=${join(folder, "encryption.json")}`];
let cluster: LocalCluster;
let vault: Vault;
let plane: ControlPlane;
let kms: ControllerProcess;

const serverFlags = () => [
  ...cluster.nodes.map(({ apiAddress }) => `-address=${apiAddress}`),
  `-ca-cert=${cluster.caCertificateFile}`,
];
const kmsFlags = (socket = kmsSocket) => [
  `-endpoint=unix://${socket}`,
  ...serverFlags(),
  ...["role-id", "secret-id"].map((name) => `-${name}-file=${join(folder, name)}`),
];

threeNodes(async (up) => {
  [cluster, vault] = [up, vaultOf(up)];
  const setUp = exampleOf("kubernetes/kms.md", { "/etc/strongroom-kms": folder });
  await runScript(setUp, { environment: environmentAt(up, 0) });
  const providers = [{ kms: { apiVersion: "v2", name: "strongroom", endpoint: `unix://${kmsSocket}` } }];
  const configuration = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers }],
  };
  writeFileSync(join(folder, "encryption.json"), JSON.stringify(configuration));
  kms = await ControllerProcess.startJob("kms", kmsFlags());
  plane = await ControlPlane.start({ flags: planeFlags });
  await vault.write("sys/namespaces/team");
  await vault.write("team/sys/policies/acl/app", { policy: POD_POLICY + KMS_POLICY });
  await vault.write("team/sys/auth/jwt", { type: "jwt" });
  await vault.write("team/auth/jwt/config", { jwt_validation_pubkeys: [plane.identity.cert] });
  const role = { role_type: "jwt", user_claim: "sub", bound_audiences: "vault", token_policies: "app" };
  await vault.write("team/auth/jwt/role/app", role);
  await plane.kubectl(["create", "serviceaccount", "kms"]);
  writeFileSync(join(folder, "jwt"), await plane.tokenOf({ name: "kms" }, ["vault"]));
});
afterAll(async () => {
  await plane?.stop();
  await kms?.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe("the CSI provider", () => {
  const socket = join(folder, "providers/vault.sock");
  const USER = `
    - { objectName: user, secretPath: database/creds/ROLE, secretKey: username }
    - { objectName: password, secretPath: database/creds/ROLE, secretKey: password }`;
  const PASSWORD = "[{ objectName: password, secretPath: secret/data/app, secretKey: password }]";
  let csi: ControllerProcess;
  const start = (flags: readonly string[] = [], kubeconfig?: string) =>
    ControllerProcess.startJob("csi", [`-endpoint=${socket}`, ...serverFlags(), "-overlap=0s", ...flags], {
      kubeconfig,
    });
  const restart = async (flags?: readonly string[], kubeconfig?: string) => {
    await csi.stop();
    csi = await start(flags, kubeconfig);
  };
  const put = (data: object) => vault.write("secret/data/app", { data });
  const users = async () => (await postgres.users()).map(String);

  interface Mounted {
    readonly files: readonly { path: string; mode: number; contents?: string }[];
    readonly objectVersion: readonly { id: string; version: string }[];
  }

  /** Creates a pod, and returns the function that polls a volume of it. */
  async function newPod(name: string, { account = "app", sendsToken = true } = {}) {
    await plane.kubectl(["run", name, "--image=none", `--overrides={"spec":{"serviceAccountName":"${account}"}}`]);
    const uid = await plane.kubectl(["get", "pod", name, "-ojsonpath={.metadata.uid}"]);
    const bound = ["--audience=vault", "--bound-object-kind=Pod", `--bound-object-name=${name}`];
    const token = (await plane.kubectl(["create", "token", account, ...bound])).trim();
    const pod = {
      secretProviderClass: "app",
      "csi.storage.k8s.io/pod.name": name,
      "csi.storage.k8s.io/pod.namespace": "default",
      "csi.storage.k8s.io/pod.uid": uid,
      "csi.storage.k8s.io/serviceAccount.name": account,
      "csi.storage.k8s.io/serviceAccount.tokens": sendsToken ? JSON.stringify({ vault: { token } }) : "",
    };
    return async (objects: string, parameters: object = {}, volume = "volume") => {
      const attributes = JSON.stringify({ roleName: "app", objects, ...parameters, ...pod });
      const request = { attributes, target_path: `/pods/${uid}/${volume}`, permission: "420" };
      const { files, objectVersion } = await callPlugin<Mounted>(socket, "v1alpha1.CSIDriverProvider/Mount", request);
      return {
        texts: Object.fromEntries(files.map(({ path, contents = "" }) => [path, atob(contents)])),
        modes: files.map(({ mode }) => mode),
        versions: Object.fromEntries(objectVersion.map(({ id, version }) => [id, version])),
      };
    };
  }

  beforeAll(async () => {
    await trustCluster(vault, plane, POD_POLICY);
    await mountDatabase({ cluster, postgres });
    await vault.write("database/roles/brief", { db_name: "main", creation_statements: CREATION, default_ttl: "6s" });
    await put({ password: HIDDEN });
    for (const account of ["app", "other"]) await plane.kubectl(["create", "serviceaccount", account]);
    csi = await start();
  });
  afterAll(() => csi?.stop());

  it("writes keys, whole responses, decoded bytes and one certificate with its key", async () => {
    await vault.write("sys/mounts/pki", { type: "pki" });
    await vault.write("pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
    await vault.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    await put({ password: HIDDEN, map: { b: 1, a: [true] }, n: "AP8=", hex: "00FF" });
    const objects = `
      - { objectName: db/password, secretPath: v1/secret/data/app, secretKey: password, filePermission: 0600 }
      - { objectName: old, secretPath: "secret/data/app?version=1" }
      - { objectName: map, secretPath: secret/data/app, secretKey: map }
      - { objectName: base64, secretPath: secret/data/app, secretKey: n, encoding: base64 }
      - { objectName: hex, secretPath: secret/data/app, secretKey: hex, encoding: hex }
      - { objectName: key, secretPath: pki/issue/web, method: PUT, secretKey: private_key }
      - { objectName: crt, secretPath: pki/issue/web, method: POST, secretKey: certificate, secretArgs: { common_name: web } }
      - { objectName: random, secretPath: sys/tools/random, method: POST, secretKey: random_bytes }`;
    const poll = await newPod("files");
    const first = await poll(objects);
    const { texts, modes } = first;
    expect(texts).toMatchObject({ "db/password": HIDDEN, map: '{"a":[true],"b":1}', base64: "\0\xff", hex: "\0\xff" });
    expect(JSON.parse(texts["old"] ?? "")).toMatchObject({ data: { metadata: { version: 1 } } });
    expect(new X509Certificate(texts["crt"] ?? "").checkPrivateKey(createPrivateKey(texts["key"] ?? ""))).toBe(true);
    expect(modes.slice(0, 2)).toEqual([0o600, 0o644]);
    expect(await poll(objects)).toEqual(first);
    expect(await callPlugin(socket, "v1alpha1.CSIDriverProvider/Version")).toMatchObject({ version: "v1alpha1" });
    expect(statSync(socket).mode & 0o777).toBe(0o600);
  });

  it("writes the files of the guide's class", async () => {
    const { objects, ...parameters } = parse(exampleOf("kubernetes/csi.md")).spec.parameters;
    const policy = `${POD_POLICY}\npath "secret/data/shop/*" { capabilities = ["read"] }`;
    const account = { bound_service_account_names: "app", bound_service_account_namespaces: "default" };
    await vault.write("sys/policies/acl/shop", { policy });
    await vault.write("auth/kubernetes/role/shop", { ...account, audience: "vault", token_policies: "shop" });
    await vault.write("secret/data/shop/api", { data: { key: "k" } });
    await vault.write("database/roles/shop", { db_name: "main", creation_statements: CREATION });
    const { texts, modes } = await (await newPod("guide"))(objects, parameters);
    // The driver writes as root, so only these modes let another user read the files.
    expect([texts["api-key"], modes]).toEqual(["k", [0o644, 0o644, 0o644]]);
    const login = { user: texts["db-user"] ?? "", password: texts["db-password"] ?? "" };
    expect(await postgres.query("SELECT 1", login)).toEqual([1]);
    await vault.write("sys/leases/revoke-prefix/database/creds/shop", { sync: true });
  });

  it("outlives many short connections", async () => {
    const version = () => callPlugin(socket, "v1alpha1.CSIDriverProvider/Version");
    expect(await Promise.all(Array.from({ length: 20 }, version))).toHaveLength(20);
    expect(await version()).toMatchObject({ runtimeName: "strongroom" });
  });

  it("changes a version only with the bytes, also across a restart, and gives other pods other versions", async () => {
    const [poll, other] = [await newPod("versions"), await newPod("neighbour")];
    const { versions } = await poll(PASSWORD);
    expect((await other(PASSWORD)).versions).not.toEqual(versions);
    await put({ password: "changed" });
    await soon(async () => (await poll(PASSWORD)).texts).toEqual({ password: "changed" });
    await soon(
      async () =>
        (await cluster.request(0, { method: "GET", path: "sys/consumers/secret/app" })).json?.data?.["consumers"],
    ).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ host: "default/versions", instance: "csi-app", state: "current" }),
        expect.objectContaining({ host: "default/neighbour", state: "outdated" }),
      ]),
    );
    expect((await poll(PASSWORD)).versions).not.toEqual(versions);
    await put({ password: HIDDEN, other: "key" });
    await csi.stop("SIGKILL");
    csi = await start();
    expect((await poll(PASSWORD)).versions).toEqual(versions);
  });

  it("refuses what the pod's own token may not do, and names the cause", async () => {
    const [poll, stranger] = [await newPod("faults"), await newPod("stranger", { account: "other" })];
    await expect(stranger(PASSWORD)).rejects.toThrow(/service account name not authorized/);
    await expect(poll(PASSWORD.replace("/app", "/other"))).rejects.toThrow(/PermissionDenied.*secret\/data\/other/s);
    await expect(poll(PASSWORD.replace("/app", "/absent"))).rejects.toThrow(/there is no secret/);
    await expect(poll(PASSWORD.replace("y: password", "y: pin"))).rejects.toThrow(/has no key "pin"/);
    await expect(poll(PASSWORD.replace(" }", ", encoding: hex }"))).rejects.toThrow(/the value is not in hex/);
    await expect(poll(PASSWORD, { vaultRetries: "2" })).rejects.toThrow(/unsupported parameters: vaultRetries/);
    await expect(poll(PASSWORD, { audience: "else" })).rejects.toThrow(/no token for the audience "else"/);
    await expect(poll(PASSWORD, { vaultTLSServerName: "other.test" })).rejects.toThrow(/certificate/);
    await expect(poll(PASSWORD, { vaultNamespace: "absent" })).rejects.toThrow(/namespace/);
    expect((await poll(PASSWORD, { vaultAddress: vault.address })).texts).toEqual({ password: HIDDEN });
    expect(csi.log).not.toMatch(/hidden value|eyJ/);
  });

  it("keeps one login and one renewed lease for each pod, and revokes them when its polls stop", async () => {
    const [poll, other, once] = [await newPod("leased"), await newPod("second"), await newPod("unrotated")];
    await restart(["-idle-timeout=5s"]);
    const objects = USER.replaceAll("ROLE", "brief");
    const unrotated = (await once(USER.replaceAll("ROLE", "reader"))).texts["user"];
    const neighbour = (await other(objects)).texts["user"];
    const first = await poll(objects);
    expect(first.texts["user"]).not.toBe(neighbour);
    expect((await poll(objects, {}, "second-volume")).texts).toEqual(first.texts);
    await soon(async () => {
      expect(await poll(objects)).toEqual(first);
      return (await csi.metric("pods")) === 1 && (await csi.metric('requests{kind="renew"}')) >= 3;
    }).toBe(true);
    expect([await csi.metric('requests{kind="login"}'), await csi.metric('requests{kind="issue"}')]).toEqual([3, 3]);
    expect(await users()).toContain(first.texts["user"]);
    const lasting = (await poll(USER.replaceAll("ROLE", "reader"))).texts["user"];
    await soon(users).not.toContain(lasting);
    // A driver that does not rotate asks only once, and its pod may still run.
    expect(await users()).toContain(unrotated);
  });

  it("replaces a revoked lease, and keeps the old one of a changed class until the new one is served", async () => {
    await restart();
    const poll = await newPod("replaced");
    const objects = USER.replaceAll("ROLE", "reader");
    const first = (await poll(objects)).texts["user"];
    await vault.write("sys/leases/revoke-prefix/database/creds/reader");
    await soon(async () => (await poll(objects)).texts["user"]).not.toBe(first);
    const second = (await poll(objects)).texts["user"];
    await expect(poll(objects, { roleName: "absent" })).rejects.toThrow(/role/);
    await sleep(300);
    expect(await users()).toContain(second);
    const third = (await poll(objects, { vaultAddress: vault.address })).texts["user"];
    await soon(users).not.toContain(second);
    await restart();
    expect(await users()).toContain(third);
  });

  it("logs in to a jwt auth method in a namespace of Strongroom", async () => {
    await vault.write("team/sys/mounts/secret", { type: "kv-v2" });
    await vault.write("team/secret/data/app", { data: { password: "of the team" } });
    const poll = await newPod("tenant");
    const { texts } = await poll(PASSWORD, { vaultNamespace: "team", vaultAuthMountPath: "jwt" });
    expect(texts).toEqual({ password: "of the team" });
  });

  it("asks the API server for the pod's token only with -request-tokens", async () => {
    const poll = await newPod("tokenless", { sendsToken: false });
    await expect(poll(PASSWORD)).rejects.toThrow(/add it to tokenRequests/);
    await plane.kubectl(["create", "clusterrole", "csi", "--verb=create", "--resource=serviceaccounts/token"]);
    await plane.kubectl(["create", "clusterrolebinding", "csi", "--clusterrole=csi", "--serviceaccount=default:other"]);
    await restart(["-request-tokens"], await plane.kubeconfigOf({ namespace: "default", name: "other" }));
    expect((await poll(PASSWORD)).texts).toEqual({ password: HIDDEN });
  });
});

describe("the KMS plugin", () => {
  const etcdctl = async (...args: string[]) => {
    const options = { cwd: plane.folder, encoding: "latin1" } as const;
    return (await execute(await tool("etcdctl"), ["--endpoints=unix://client:0", ...args], options)).stdout;
  };
  const stored = (name: string) => etcdctl("get", `/registry/secrets/default/${name}`);
  const create = (name: string) =>
    plane.api.create(SECRETS, { namespace: "default" }, { metadata: { name }, stringData: { password: HIDDEN } });
  const read = async (name: string, from = plane) =>
    atob(await from.kubectl(["get", "secret", name, "-ojsonpath={.data.password}"]));
  const status = (socket = kmsSocket) => callPlugin<{ keyId: string }>(socket, "v2.KeyManagementService/Status");

  it("leaves no plaintext in etcd", async () => {
    await create("first");
    expect(await stored("first")).toMatch(/k8s:enc:kms:v2:strongroom:.*transit\/kubernetes:v1:/s);
    await etcdctl("snapshot", "save", join(folder, "snapshot"));
    const snapshot = readFileSync(join(folder, "snapshot"), "latin1");
    expect([HIDDEN, btoa(HIDDEN), "/secrets/default/first"].map((text) => snapshot.includes(text))).toEqual([
      false,
      false,
      true,
    ]);
    expect(await read("first")).toBe(HIDDEN);
  });

  it("follows a rotation of the key while the API server runs", async () => {
    await vault.write("transit/keys/kubernetes/rotate");
    let count = 0;
    await soon(async () => {
      // The health check asks the plugin sooner than the API server's own poll.
      await plane.kubectl(["get", "--raw=/readyz"]);
      await create(`probe-${++count}`);
      await sleep(500);
      return stored(`probe-${count}`);
    }).toContain("transit/kubernetes:v2:");
    await plane.kubectl(["replace", "-f-"], await plane.kubectl(["get", "secret", "first", "-ojson"]));
    expect(await stored("first")).toContain("transit/kubernetes:v2:");
  });

  it("decrypts for a restarted API server, after its own SIGKILL and without the leader of Strongroom", async () => {
    const leader = await cluster.leader();
    await plane.killApiServer(async () => {
      await kms.stop("SIGKILL");
      await cluster.kill(leader);
      kms = await ControllerProcess.startJob("kms", kmsFlags());
    });
    await soon(() => read("first").catch(String)).toBe(HIDDEN);
    expect(await kms.metric('calls{method="decrypt",result="ok"}')).toBeGreaterThan(0);
    await cluster.restart(leader);
  });

  it("opens a snapshot of etcd from before the rotation in a new control plane", async () => {
    await plane.stop();
    plane = await ControlPlane.start({ flags: planeFlags, snapshot: join(folder, "snapshot") });
    await soon(() => read("first").catch(String)).toBe(HIDDEN);
    expect(await stored("first")).toContain("transit/kubernetes:v1:");
  });

  it("is unhealthy without the right to decrypt, and names a key that was made anew differently", async () => {
    const socket = join(folder, "second.sock");
    const policy = (text: string) => vault.write("sys/policies/acl/kms", { policy: KMS_POLICY + text });
    const rules = KMS_POLICY.replaceAll("kubernetes", "second");
    await policy(rules);
    await vault.write("transit/keys/second");
    const second = await ControllerProcess.startJob("kms", [...kmsFlags(socket), "-key=transit/keys/second"]);
    onTestFinished(async () => void (await second.stop()));
    const { keyId } = await status(socket);
    await policy(rules.replace("decrypt", "rewrap"));
    await expect(status(socket)).rejects.toThrow(/PermissionDenied.*transit\/decrypt\/second/s);
    await policy(rules);
    await vault.write("transit/keys/second/config", { deletion_allowed: true });
    await vault.write("transit/keys/second", {}, "DELETE");
    await expect(status(socket)).rejects.toThrow(/NotFound.*transit\/keys\/second/s);
    await sleep(1000);
    await vault.write("transit/keys/second");
    expect((await status(socket)).keyId).toMatch(/^transit\/second:v1:/);
    expect((await status(socket)).keyId).not.toBe(keyId);
  });

  it("logs in with a JWT, and uses a key in a namespace of Strongroom", async () => {
    await vault.write("team/sys/mounts/transit", { type: "transit" });
    await vault.write("team/transit/keys/kubernetes");
    const socket = join(folder, "team.sock");
    const login = ["-vault-namespace=team", "-method=jwt", "-role=app", `-jwt-file=${join(folder, "jwt")}`];
    const team = await ControllerProcess.startJob("kms", [`-endpoint=${socket}`, ...serverFlags(), ...login]);
    onTestFinished(async () => void (await team.stop()));
    const plaintext = btoa("seed");
    const encrypted = await callPlugin<object>(socket, "v2.KeyManagementService/Encrypt", { plaintext });
    expect(await callPlugin(socket, "v2.KeyManagementService/Decrypt", encrypted)).toEqual({ plaintext });
    await expect(callPlugin(kmsSocket, "v2.KeyManagementService/Decrypt", encrypted)).rejects.toThrow(
      /InvalidArgument/,
    );
  });

  it.each([
    ["-method=kubernetes", /cannot depend on Kubernetes/],
    ["-method=token", /needs -token-file/],
    ["-key=kubernetes", /give MOUNT\/NAME/],
    ["-endpoint=unix:///@kms", /abstract socket/],
    [`-endpoint=${join(folder, "role-id")}`, /is not a socket/],
    [`-endpoint=${kmsSocket}`, /another process serves it/],
  ])("refuses to start with a bad flag (%#)", async (flag, message) => {
    const name = flag.split("=")[0] ?? "";
    const { code, err } = await run(["kubernetes", "kms", ...kmsFlags().filter((one) => !one.startsWith(name)), flag]);
    expect([code, err]).toEqual([1, expect.stringMatching(message)]);
  });
});
