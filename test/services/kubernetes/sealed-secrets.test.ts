/** The real kubeseal against the controller, through the proxy of a real API server. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import {
  ControllerProcess,
  ControlPlane,
  installController,
  type KubeSecret,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { freePort } from "@strongroom/network/testing";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { threeNodes } from "../three-nodes.ts";
import { runKubeseal } from "./kubernetes-clients.ts";
import { POD_ADDRESS, podTunnel } from "./pod-tunnel.ts";

const HIDDEN = "hidden value";
const POLICY = `
path "transit/keys/sealed-secrets*" { capabilities = ["read"] }
path "transit/decrypt/sealed-secrets*" { capabilities = ["update"] }
path "transit/encrypt/sealed-secrets" { capabilities = ["update"] }`;
const PREFIX = "sealedsecrets.bitnami.com";

interface Sealed {
  readonly metadata: Readonly<Record<string, unknown>>;
  readonly spec: { readonly encryptedData: Readonly<Record<string, string>>; readonly template: object };
}

const folder = mkdtempSync(join(tmpdir(), "sealed-"));
const execute = promisify(execFile);
const soon = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 50, timeout: 60_000 });
const tunnel = podTunnel();
let port: number;
let cluster: LocalCluster;
let vault: Vault;
let plane: ControlPlane;
let kubeconfig: string;
let controller: ControllerProcess;
let shop: Tenant;
let bank: Tenant;

const startController = (listen = port, more: readonly string[] = []) =>
  ControllerProcess.start(kubeconfig, [
    "-sealing-key=transit/sealed-secrets",
    `-sealing-listen=127.0.0.1:${listen}`,
    ...cluster.nodes.map(({ apiAddress }) => `-address=${apiAddress}`),
    `-ca-cert=${cluster.caCertificateFile}`,
    "-role=app",
    `-jwt-file=${join(folder, "jwt")}`,
    "-log-level=debug",
    ...more,
  ]);

threeNodes(async (up) => {
  [cluster, vault, port] = [up, vaultOf(up), await freePort()];
  tunnel.ports.set(8080, port);
  plane = await ControlPlane.start({ controllers: ["garbagecollector"], flags: [tunnel.flag] });
  kubeconfig = await installController(plane);
  await trustCluster(vault, plane, POLICY);
  await vault.write("sys/mounts/transit", { type: "transit" });
  await vault.write("transit/keys/sealed-secrets", { type: "rsa-2048" });
  [shop, bank] = [await Tenant.create(plane, vault, "shop"), await Tenant.create(plane, vault, "bank")];
  writeFileSync(join(folder, "jwt"), await plane.tokenOf({ namespace: "shop", name: "app" }));
  await addService();
  controller = await startController();
  await vi.waitFor(() => kubeseal(["--fetch-cert"]), { interval: 500, timeout: 60_000 });
});
afterAll(async () => {
  await controller?.stop();
  await plane?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** The proxy needs a Pod object behind the Service. */
async function addService(): Promise<void> {
  const metadata = { name: "sealed-secrets-controller", namespace: "kube-system" };
  const ports = [{ name: "http", port: 8080 }];
  const addresses = [{ ip: POD_ADDRESS, targetRef: { kind: "Pod", ...metadata } }];
  const spec = { serviceAccountName: metadata.name, containers: [{ name: "controller", image: "none" }] };
  const kinds = {
    ServiceAccount: {},
    Pod: { spec },
    Service: { spec: { ports } },
    Endpoints: { subsets: [{ addresses, ports }] },
  };
  const items = Object.entries(kinds).map(([kind, rest]) => ({ apiVersion: "v1", kind, metadata, ...rest }));
  await apply({ apiVersion: "v1", kind: "List", items });
  const status = JSON.stringify({ status: { podIP: POD_ADDRESS, podIPs: [{ ip: POD_ADDRESS }] } });
  await plane.kubectl(["patch", "-nkube-system", "pod", metadata.name, "--subresource=status", "-p", status]);
}

const kubeseal = (args: readonly string[], input?: object | string) => runKubeseal(plane.kubeconfig, args, input);

/** Seals a Secret of the shop with the key `password`. */
async function sealed(
  name: string,
  args: readonly string[] = [],
  { metadata = {}, ...rest }: Record<string, unknown> = {},
) {
  const secret = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "shop", ...(metadata as object) },
    stringData: { password: HIDDEN },
    ...rest,
  };
  return JSON.parse(await kubeseal(args, secret)) as Sealed;
}

const apply = (object: object) =>
  plane.kubectl(["apply", "--server-side", "--force-conflicts", "-f-"], JSON.stringify(object));
const moved = (object: Sealed, metadata: object): Sealed => ({
  ...object,
  metadata: { ...object.metadata, ...metadata },
});
const withTemplate = (object: Sealed, template: object): Sealed => ({ ...object, spec: { ...object.spec, template } });
const state = (name: string, tenant = shop) => soon(() => tenant.ready(name, "SealedSecret"));
const secretOf = (name: string) => shop.get<KubeSecret>("Secret", name);
const post = (route: string, body: string, to = port) =>
  fetch(`http://127.0.0.1:${to}/v1/${route}`, { method: "POST", body });
const OPENED = { password: HIDDEN };

describe("a SealedSecret", () => {
  it.each([
    ["strict", [true, false, false]],
    ["namespace-wide", [true, true, false]],
    ["cluster-wide", [true, true, true]],
  ] as const)("in the scope %s opens only where it may", async (scope, opens) => {
    const object = await sealed(scope, [`--scope=${scope}`]);
    const places = [
      [shop, scope],
      [shop, `${scope}-renamed`],
      [bank, scope],
    ] as const;
    for (const [i, [tenant, name]] of places.entries()) {
      const placed = moved(object, { name, namespace: tenant.namespace });
      await apply(placed);
      const refusal = new RegExp(
        `^False ErrUnsealFailed: .*password in the ${scope} scope \\(namespace "${tenant.namespace}"`,
      );
      await state(name, tenant).toMatch(opens[i] ? /^True/ : refusal);
      expect(await tenant.data(name)).toEqual(opens[i] ? OPENED : undefined);
      const verdict = await kubeseal(["--validate"], placed).catch(String);
      expect(verdict).toMatch(opens[i] ? /^$/ : /unable to decrypt sealed secret/);
    }
  });

  it("cannot widen its scope with an annotation, and recovers with a value from --raw", async () => {
    const annotations = { [`${PREFIX}/cluster-wide`]: "true" };
    const object = await sealed("raw");
    await apply(moved(object, { annotations }));
    await state("raw").toMatch(/in the cluster-wide scope/);
    await expect(kubeseal(["--re-encrypt"], moved(object, { annotations }))).rejects.toThrow(/unable to rotate/);
    const password = await kubeseal(["--raw", "--name=raw", "--namespace=shop"], "raw value");
    await apply({ ...object, spec: { encryptedData: { password } } });
    await state("raw").toBe("True Unsealed: ");
    expect(await shop.data("raw")).toEqual({ password: "raw value" });
    expect(await plane.kubectl(["get", "-nshop", "sealedsecret", "raw"])).toMatch(/raw +True/);
  });

  it("gives its Secret the type, metadata and rendered keys of its template", async () => {
    const object = await sealed("template", [], {
      data: { binary: "AP8=" },
      stringData: { password: HIDDEN, pin: "1" },
    });
    const data = {
      url: "{{ .username }}:{{ .password | upper }}:{{ .pin }}",
      username: "ann",
      pin: null,
      password: "x",
    };
    const metadata = { labels: { team: "shop" }, annotations: { note: "kept" } };
    await apply(withTemplate(object, { type: "kubernetes.io/basic-auth", immutable: true, metadata, data }));
    await soon(() => shop.data("template")).toEqual({
      ...OPENED,
      binary: "\0\xff",
      username: "ann",
      url: "ann:HIDDEN VALUE:1",
    });
    expect(await secretOf("template")).toMatchObject({ type: "kubernetes.io/basic-auth", immutable: true, metadata });
    await apply(withTemplate(object, { data: { url: "other" } }));
    await state("template").toMatch(/^False ErrUpdateFailed: .* is immutable/);
  });

  it("is applied on the server's side with the nulls that older releases of kubeseal write", async () => {
    const object = await sealed("nulls");
    const template = { metadata: { name: "nulls", creationTimestamp: null }, data: null };
    await plane.kubectl(
      ["apply", "--server-side", "-nshop", "-f-"],
      JSON.stringify({ ...object, spec: { ...object.spec, template } }),
    );
    await state("nulls").toMatch(/^True/);
  });

  it.each([
    ["field", { template: { stringData: {} } }, /spec\.template\.stringData is not supported/],
    ["old", { data: "AAAA" }, /spec\.data is not supported/],
    ["text", { encryptedData: { key: "plain text" } }, /encryptedData\.key is not a sealed value/],
    ["syntax", { template: { data: { key: '{{ env "HOME" }}' } } }, /spec\.template\.data\.key: .*env/],
    ["failure", { template: { data: { key: "{{ fail .password }}" } } }, /spec\.template\.data\.key: /],
  ])("names its fault: %s", async (name, spec, message) => {
    const object = await sealed(name);
    await apply({ ...object, spec: { ...object.spec, ...spec } });
    await state(name).toMatch(message);
    expect(await secretOf(name)).toBeUndefined();
  });

  it("writes to an existing Secret only as its annotations managed and patch allow", async () => {
    const cases = { managed: ["managed"], patched: ["patch"], both: ["managed", "patch"] };
    for (const [name, flags] of Object.entries(cases)) {
      await shop.add("Secret", name, { stringData: { password: "old", other: "theirs" } });
      await apply(await sealed(name));
      await state(name).toMatch(/already exists and is not managed by SealedSecret/);
      expect(await shop.data(name)).toEqual({ password: "old", other: "theirs" });
      const annotations = Object.fromEntries(flags.map((flag) => [`${PREFIX}/${flag}`, "true"]));
      await shop.patch("Secret", name, { metadata: { annotations } });
      await state(name).toMatch(/^True/);
      expect(await shop.data(name)).toEqual({ ...OPENED, ...(flags.includes("patch") && { other: "theirs" }) });
      expect((await secretOf(name))?.metadata.ownerReferences?.length).toBe(flags.includes("managed") ? 1 : undefined);
    }
  });

  it("repairs its Secret, and takes it along when it is deleted unless it skips the owner reference", async () => {
    const annotations = { [`${PREFIX}/skip-set-owner-references`]: "true" };
    await apply(await sealed("orphan", [], { metadata: { annotations } }));
    await soon(() => shop.data("orphan")).toEqual(OPENED);
    expect((await secretOf("orphan"))?.metadata.ownerReferences).toBeUndefined();
    await shop.patch("Secret", "orphan", { stringData: { password: "edited", extra: "key" } });
    await soon(() => shop.data("orphan")).toEqual(OPENED);
    await shop.delete("Secret", "raw");
    await soon(() => shop.data("raw")).toEqual({ password: "raw value" });
    await shop.delete("SealedSecret", "raw");
    await soon(() => secretOf("raw")).toBeUndefined();
  });
});

describe("the sealing keys", () => {
  it("rotate, and --re-encrypt moves a SealedSecret to the newest version with its template", async () => {
    const template = { metadata: { labels: { team: "shop" } }, data: { copy: "{{ .password }}" } };
    const old = withTemplate(await sealed("rotated", ["--scope=namespace-wide"]), template);
    const certificate = await kubeseal(["--fetch-cert"]);
    await vault.write("transit/keys/sealed-secrets/rotate");
    await soon(() => kubeseal(["--fetch-cert"])).not.toBe(certificate);
    const text = await kubeseal(["--re-encrypt"], old);
    expect(text).not.toContain(HIDDEN);
    await vault.write("transit/keys/sealed-secrets/config", { min_decryption_version: 2 });
    await soon(() => kubeseal(["--validate"], old).catch(String)).toMatch(/unable to decrypt/);
    await apply(JSON.parse(text) as Sealed);
    await soon(() => shop.data("rotated")).toEqual({ ...OPENED, copy: HIDDEN });
    await vault.write("transit/keys/sealed-secrets/config", { min_decryption_version: 1 });
  });

  it("of another controller are imported with one command, and waiting SealedSecrets then open", async () => {
    for (const [name, bits] of [
      ["a", 2048],
      ["b", 2048],
      ["c", 3072],
      ["stolen", 2048],
    ] as const) {
      const [key, crt] = [join(folder, `${name}.key`), join(folder, `${name}.crt`)];
      const request = ["req", "-x509", "-nodes", "-newkey", `rsa:${bits}`, "-subj", "/O=old"];
      await execute("openssl", [...request, "-keyout", key, "-out", crt]);
      await plane.kubectl(["create", "-nkube-system", "secret", "tls", name, `--key=${key}`, `--cert=${crt}`]);
      const label = `${PREFIX}/sealed-secrets-key=${name === "stolen" ? "compromised" : "active"}`;
      await plane.kubectl(["label", "-nkube-system", "secret", name, label]);
    }
    for (const name of ["a", "b", "c", "stolen"]) {
      await apply(await sealed(`old-${name}`, [`--cert=${join(folder, `${name}.crt`)}`]));
      await state(`old-${name}`).toMatch(/with a key that is not in transit\/sealed-secrets$/);
    }
    const keys = await plane.kubectl(["get", "secrets", "-nkube-system", `-l${PREFIX}/sealed-secrets-key`, "-oyaml"]);
    writeFileSync(join(folder, "keys.yaml"), keys);
    const environment = {
      VAULT_ADDR: vault.address,
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: cluster.rootToken,
    };
    const importKeys = () => run(["kubernetes", "import-sealing-keys", join(folder, "keys.yaml")], { environment });
    const certificate = await kubeseal(["--fetch-cert"]);
    expect((await importKeys()).out).toMatch(
      /a: imported .*-2048\n.*b: imported .*\n.*c: imported .*-3072\n.*stolen: skipped/,
    );
    expect((await importKeys()).out.match(/already in/g)).toHaveLength(3);
    for (const name of ["a", "b", "c"]) await state(`old-${name}`).toBe("True Unsealed: ");
    expect([await shop.data("old-a"), await shop.data("old-stolen")]).toEqual([OPENED, undefined]);
    expect(await kubeseal(["--fetch-cert"])).toBe(certificate);
  });

  it("are shared: a controller that stands by serves the same certificate, and validates", async () => {
    const otherPort = await freePort();
    const other = await startController(otherPort);
    onTestFinished(async () => void (await other.stop()));
    const url = `http://127.0.0.1:${otherPort}/v1/cert.pem`;
    expect(await (await fetch(url)).text()).toBe(await kubeseal(["--fetch-cert"]));
    const yaml = await kubeseal([`--cert=${url}`, "-oyaml", "-nshop"], {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "x" },
      stringData: OPENED,
    });
    expect((await post("verify", yaml, otherPort)).status).toBe(200);
  });

  it("can be in a namespace of Strongroom, with a login by jwt", async () => {
    await vault.write("sys/namespaces/team");
    await vault.write("team/sys/mounts/transit", { type: "transit" });
    await vault.write("team/transit/keys/sealed-secrets", { type: "rsa-2048" });
    await vault.write("team/sys/policies/acl/sealing", { policy: POLICY });
    await vault.write("team/sys/auth/jwt", { type: "jwt" });
    await vault.write("team/auth/jwt/config", { jwt_validation_pubkeys: [plane.identity.cert] });
    const role = { role_type: "jwt", user_claim: "sub", bound_audiences: "https://kubernetes.test" };
    await vault.write("team/auth/jwt/role/app", { ...role, token_policies: "sealing" });
    const teamPort = await freePort();
    const team = await startController(teamPort, ["-vault-namespace=team", "-method=jwt"]);
    onTestFinished(async () => void (await team.stop()));
    const object = JSON.stringify(await sealed("team", [`--cert=http://127.0.0.1:${teamPort}/v1/cert.pem`]));
    expect((await post("verify", object, teamPort)).status).toBe(200);
    await expect(kubeseal(["--validate"], object)).rejects.toThrow(/unable to decrypt/);
  });
});

describe("the controller", () => {
  it("bounds the size and the rate of requests, and kubeseal waits its turn", async () => {
    const object = await sealed("limits");
    expect((await post("verify", "{}")).status).toBe(400);
    expect((await post("verify", "a: [")).status).toBe(400);
    expect((await post("rotate", " ".repeat(2 * 1024 * 1024 + 1))).status).toBe(413);
    await soon(async () => (await post("verify", JSON.stringify(object))).status).toBe(429);
    expect(await kubeseal(["--validate"], JSON.stringify(object).repeat(3))).toBe("");
  });

  it("rewrites no Secret after a restart, even with a random template, and empties none while Strongroom is away", async () => {
    await apply(withTemplate(await sealed("random"), { data: { salt: "{{ randAlphaNum 20 }}" } }));
    await state("random").toMatch(/^True/);
    const late = await sealed("late");
    const versions = () =>
      plane.kubectl([
        "get",
        "secrets",
        "-A",
        "--field-selector=metadata.name!=late",
        "-ojsonpath={.items[*].metadata.resourceVersion}",
      ]);
    const [before, synced] = [await versions(), await controller.metric('sealed_secrets{synced="true"}')];
    expect(controller.log + (await plane.kubectl(["get", "events,sealedsecrets", "-A", "-ojson"]))).not.toMatch(
      /hidden value/i,
    );
    await controller.stop();
    for (const index of [0, 1]) await cluster.kill(index);
    controller = await startController();
    await apply(late);
    await state("late").toMatch(/^False ErrUnsealFailed/);
    expect(await shop.ready("random", "SealedSecret")).toMatch(/^True/);
    await Promise.all([0, 1].map((index) => cluster.restart(index)));
    await state("late").toBe("True Unsealed: ");
    await soon(() => controller.metric('sealed_secrets{synced="true"}')).toBe(synced + 1);
    expect(await versions()).toBe(before);
  });
});
