import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { certificatesOf } from "@strongroom/network/listener-tls";
import { serve } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { describe, expect, it, onTestFinished } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import { type KubeSecret, PODS, SECRETS } from "../cluster/objects.ts";
import { CA_ANNOTATION } from "../injector/agent-trust.ts";
import { objectOf } from "../testing/memory-api.ts";
import { memoryRelease, RELEASE_LABELS } from "../testing/memory-release.ts";
import { runScript, servePods } from "../testing/pod-server.ts";
import { ensureCertificate, renewIfDue } from "./authority.ts";
import { planRenewal, type RenewalOptions } from "./certificates.ts";
import { fillCopy } from "./trust.ts";

const DAY_MS = 86_400_000;
const NOW_MS = Date.UTC(2030, 0, 1);
const lasting = (days: number) => ({ notBeforeMs: NOW_MS, notAfterMs: NOW_MS + days * DAY_MS });
const CA = createIdentity({ title: "CA", validity: lasting(400) }, nodeEntropy);
const OTHER = createIdentity({ title: "Other", validity: lasting(400) }, nodeEntropy);
const HOSTS = ["vault.secrets.svc", "127.0.0.1", "::1"];
const SERVER = createIdentity({ title: "Server", hosts: HOSTS, validity: lasting(90), issuer: CA }, nodeEntropy);
const OPTIONS = { newCa: false, days: undefined, trust: undefined, pauses: false, skipped: [] };
const NEW_CA = { newCa: true };

const running = (name: string) => ({ containerStatuses: [{ name, state: { running: {} } }] });
const secret = (name: string, texts: Record<string, string>, metadata: object = {}) => {
  const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
  return objectOf("Secret", { namespace: "secrets", name, labels: RELEASE_LABELS, ...metadata }, { data });
};

function part(namespace: string, name: string, secretName: string, status: object = running("strongroom")) {
  const volumeMounts = [{ name: "tls", mountPath: "/etc/strongroom-tls" }];
  const containers = [{ name: "strongroom", args: ["-address=https://vault.secrets.svc:8200"], volumeMounts }];
  const spec = { containers, volumes: [{ name: "tls", secret: { secretName } }] };
  return objectOf("Pod", { namespace, name, labels: RELEASE_LABELS }, { spec, status });
}

function agent(
  name: string,
  variables: Record<string, string>,
  metadata: object = {},
  status: object = running("vault-agent"),
) {
  const env = Object.entries(variables).map(([key, value]) => ({ name: key, value }));
  const spec = { containers: [], initContainers: [{ name: "vault-agent", env }] };
  return objectOf("Pod", { namespace: "shop", name, ...metadata }, { spec, status });
}

/** `vault-0` runs, and `vault-1` waits. The files of pods follow their Secrets at the next pause of a wait. */
async function start(volume = "tls") {
  const files = { cas: CA.cert, identity: SERVER, follow: true, root: "" };
  const stored = (name: string, key: string) =>
    atob((api.objects.find(({ metadata }) => metadata.name === name) as KubeSecret | undefined)?.data?.[key] ?? "");
  const access = await servePods((stream) => {
    const { url, send, exit } = stream;
    if (url.search.includes("publicEncrypt")) return runScript(files.root, stream);
    const isBroken = url.pathname.includes("/broken/");
    if (isBroken) send(2, "no such file\nat main");
    else send(1, url.search.includes("own") ? CA.cert : files.cas);
    exit(Number(isBroken));
  });
  const { api, release, time } = await memoryRelease({
    access,
    template: {
      containers: [],
      initContainers: [{ name: "gate" }],
      volumes: [{ name: volume, secret: { secretName: "vault-tls" } }],
    },
    onPause() {
      if (!files.follow) return;
      files.cas = stored("vault-trust", "ca.crt") || stored("vault-tls", "ca.crt");
      files.identity = { cert: stored("vault-tls", "tls.crt"), key: stored("vault-tls", "tls.key") };
    },
  });
  const ports = new Map<string, number>();
  release.tunnel = async () => {
    const port = ports.get(files.identity.cert) ?? Number(new URL((await serve(() => {}, files.identity)).url).port);
    ports.set(files.identity.cert, port);
    return { port, refusal: () => undefined, close() {} };
  };
  api.objects.push(
    secret("vault-tls", { "tls.crt": SERVER.cert, "tls.key": SERVER.key, "ca.crt": CA.cert }),
    secret("vault-tls-ca", { "tls.crt": CA.cert, "tls.key": CA.key }),
    part("secrets", "vault-0", "vault-tls"),
    part("secrets", "vault-1", "vault-tls", {}),
  );
  const plan = (options: Partial<RenewalOptions> = {}) => planRenewal(release, { ...OPTIONS, ...options });
  const renew = async (options?: Partial<RenewalOptions>) => {
    for (const step of (await plan(options)).steps) await step.run();
  };
  const patch = (name: string, change: object) => api.patch(SECRETS, release.named(name), change);
  const titles = (pem: string) => certificatesOf(pem).map(({ subject }) => subject.slice("CN=".length, -17));
  return { api, release, time, files, stored, plan, renew, patch, titles };
}

describe("a renewal", () => {
  it.each([
    [undefined, 90],
    [400, 400],
  ])("with -days %s serves the same names for %i days under the same CA", async (days, lifetime) => {
    const { files, plan, renew, stored } = await start();
    expect(await plan({ days })).toMatchObject({ steps: [{}], changesTrust: false });
    await renew({ days });
    const served = new X509Certificate(files.identity.cert);
    expect([served.validFromDate.getTime(), served.validToDate.getTime()]).toEqual([
      NOW_MS - 300_000,
      NOW_MS + lifetime * DAY_MS,
    ]);
    expect(served.subjectAltName).toBe(new X509Certificate(SERVER.cert).subjectAltName);
    expect([served.verify(new X509Certificate(CA.cert).publicKey), stored("vault-tls", "ca.crt")]).toEqual([
      true,
      CA.cert,
    ]);
  });

  it("waits for each running server that is not skipped, and ends at a refusal of the tunnel", async () => {
    const { release, files, renew } = await start();
    files.follow = false;
    await renew({ skipped: ["secrets/vault-0"] });
    const tunnel = await release.tunnel("vault-0");
    release.tunnel = async () => ({ ...tunnel, refusal: () => new Error("bad gateway") });
    await expect(renew()).rejects.toThrow("vault-0 to serve the new certificate (no tunnel: bad gateway)");
    release.tunnel = async () => ({
      ...tunnel,
      refusal() {
        throw new Error("forbidden");
      },
    });
    await expect(renew()).rejects.toThrow("forbidden");
  });

  it.each([
    ["vault-tls", { data: { "tls.crt": null } }, {}, "has no certificate"],
    [
      "vault-tls",
      { metadata: { annotations: { "cert-manager.io/certificate-name": "a" } } },
      {},
      "cmctl renew -n secrets vault",
    ],
    ["vault-tls", { metadata: { labels: null } }, NEW_CA, "is not the chart's"],
    ["vault-tls", { data: { "ca.crt": btoa(OTHER.cert) } }, {}, "lacks the key of its CA"],
    ["vault-tls-ca", { data: { "tls.key": null } }, {}, "lacks the key of its CA"],
    ["vault-tls", {}, { days: 401 }, "The CA would end before a certificate of 401 days"],
  ])("is refused after the change %#: %s", async (name, change, options, message) => {
    const { plan, patch } = await start();
    await patch(name, change);
    await expect(plan(options)).rejects.toThrow(message);
  });

  it.each([
    ["a key", CA.key, "has no CA"],
    ["only a server's certificate", SERVER.cert, "has no CA"],
    ["a chain with its CA", SERVER.cert + CA.cert, "plain HTTP"],
  ])("checks a file of -trust with %s before it looks at the release", async (_, trust, refusal) => {
    await expect((await start("none")).plan({ trust })).rejects.toThrow(refusal);
  });
});

describe("a renewal on a schedule", () => {
  it("begins when a third of the lifetime is left, and keeps the CA, the names and the lifetime", async () => {
    const { release, time, stored } = await start();
    time.advance(NOW_MS + 59 * DAY_MS - time.wallMs());
    expect(await renewIfDue(release)).toBe(false);
    time.advance(2 * DAY_MS);
    expect(await renewIfDue(release)).toBe(true);
    const renewed = new X509Certificate(stored("vault-tls", "tls.crt"));
    expect([stored("vault-tls", "ca.crt"), renewed.subjectAltName, Date.parse(renewed.validTo)]).toEqual([
      CA.cert,
      new X509Certificate(SERVER.cert).subjectAltName,
      NOW_MS + 151 * DAY_MS,
    ]);
  });

  it("makes no CA in place of deleted Secrets", async () => {
    const { api, release } = await start();
    api.objects = api.objects.filter(({ kind }) => kind === "StatefulSet");
    expect([await renewIfDue(release), api.changes]).toEqual([false, []]);
  });
});

describe("a change of the CA", () => {
  it("lets all pods trust both, resumes with the same CA, and drops the old one last", async () => {
    const { api, files, plan, renew, stored, titles } = await start();
    api.objects.push(
      part("kube-system", "csi", "vault-csi-ca"),
      secret("vault-csi-ca", {}, { namespace: "kube-system" }),
    );
    await renew({ ...NEW_CA, pauses: true });
    const next = stored("vault-tls-ca", "next.crt");
    expect([files.cas, stored("vault-csi-ca", "ca.crt"), files.identity]).toEqual([
      CA.cert + next,
      CA.cert + next,
      SERVER,
    ]);
    expect(Date.parse(new X509Certificate(next).validTo)).toBe(NOW_MS + 7300 * DAY_MS);

    const { steps, changesTrust } = await plan();
    const trusted: string[][] = [];
    for (const step of steps) trusted.push(await step.run().then(() => titles(stored("vault-tls", "ca.crt"))));
    expect([changesTrust, trusted]).toEqual([
      true,
      [["CA", "Strongroom CA"], ["CA", "Strongroom CA"], ["Strongroom CA"]],
    ]);
    expect(new X509Certificate(files.identity.cert).verify(new X509Certificate(next).publicKey)).toBe(true);
    expect(["tls.crt", "next.crt", "next.key"].map((key) => stored("vault-tls-ca", key))).toEqual([next, "", ""]);
    expect(stored("vault-csi-ca", "ca.crt")).toBe(next);
    expect(await plan()).toMatchObject({ changesTrust: false });
  });

  it("takes a pruned certificate from a running server, and still has an overlap", async () => {
    const { api, release, files, plan, renew, stored, titles } = await start();
    const texts = (await release.secret("vault-tls"))?.texts ?? {};
    files.root = mkdtempSync(join(tmpdir(), "strongroom-pod-"));
    onTestFinished(() => rmSync(files.root, { recursive: true }));
    const folder = join(files.root, "etc/strongroom-tls");
    mkdirSync(folder, { recursive: true });
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
    for (const name of ["vault-tls", "vault-tls-ca"]) await api.delete(SECRETS, release.named(name));
    await expect(plan()).rejects.toThrow("-new-ca takes the certificate");
    await renew({ ...NEW_CA, pauses: true });
    expect([titles(files.cas), files.identity]).toEqual([["CA", "Strongroom CA"], SERVER]);
    await renew();
    expect(stored("vault-tls", "ca.crt")).toBe(stored("vault-tls-ca", "tls.crt"));
  });

  it("creates the CA's Secret without a label by which a sync prunes, and lets only one of two runs store its CA", async () => {
    const { api, release, plan } = await start();
    await api.delete(SECRETS, release.named("vault-tls-ca"));
    const [first, second] = [await plan(NEW_CA), await plan(NEW_CA)];
    await first.steps[0]?.run();
    expect((await release.secret("vault-tls-ca"))?.metadata.labels).toEqual({ "strongroom.io/release": "vault" });
    await expect(second.steps[0]?.run()).rejects.toThrow("Another change of the CA has just begun");
  });

  it("overlaps under cert-manager without a change of its Secret, until the servers present the new certificate", async () => {
    const { api, files, renew, patch, stored } = await start();
    api.objects.push(
      part("kube-system", "csi", "vault-csi-ca"),
      secret("vault-csi-ca", {}, { namespace: "kube-system" }),
    );
    const cas = () => ["tls", "trust", "csi-ca"].map((name) => stored(`vault-${name}`, "ca.crt"));
    await patch("vault-tls", { metadata: { annotations: { "cert-manager.io/certificate-name": "a" } } });
    await renew({ trust: OTHER.cert });
    await fillCopy(api, { name: "vault", namespace: "secrets", from: "vault-tls", to: "kube-system" });
    expect(cas()).toEqual([CA.cert, CA.cert + OTHER.cert, CA.cert + OTHER.cert]);
    const { cert, key } = createIdentity(
      { title: "New", hosts: HOSTS, validity: lasting(9), issuer: OTHER },
      nodeEntropy,
    );
    await patch("vault-tls", { data: { "ca.crt": btoa(OTHER.cert), "tls.crt": btoa(cert), "tls.key": btoa(key) } });
    await renew();
    expect([files.identity.cert, ...cas()]).toEqual([cert, OTHER.cert, "", OTHER.cert]);
  });

  it("names each pod that does not trust a given CA, with its reason, until that is skipped", async () => {
    const { api, files, renew, patch, titles } = await start();
    await patch("vault-tls", { metadata: { labels: null } });
    const both = CA.cert + OTHER.cert;
    const injected = (pem: string) =>
      [{ STRONGROOM_CACERT: "/ca" }, { annotations: { [CA_ANNOTATION]: pem } }] as const;
    const own = [
      { VAULT_ADDR: "https://vault.secrets.svc" },
      { annotations: { "vault.hashicorp.com/ca-cert": "/own" } },
    ] as const;
    api.objects.push(
      agent("ending", injected(CA.cert)[0], { ...injected(CA.cert)[1], deletionTimestamp: "now" }),
      agent("late", ...injected(CA.cert)),
      agent("current", ...injected(both)),
      agent("own", ...own),
      agent("stopped", ...own, {}),
      part("secrets", "broken", "vault-tls"),
    );
    const options = { trust: OTHER.cert };
    const message = await renew(options).catch((error: Error) => error.message.split("\n").slice(1, -1));
    expect(message).toEqual([
      "  secrets/broken: /etc/strongroom-tls/ca.crt cannot be read: In the pod broken: no such file",
      "  shop/late: the injector has not yet given it the CA",
      "  shop/own: add the CA to its own /own",
      "  shop/stopped: its own CA cannot be read: Pending",
    ]);
    await renew({ ...options, skipped: ["secrets/broken", "shop/late", "shop/own", "shop/stopped"] });
    expect([titles(files.cas), files.identity]).toEqual([["CA", "Other"], SERVER]);
  });
});

describe("the certificate of the Job", () => {
  const wanted = { hosts: HOSTS.slice(0, 2), days: 90, allowsNewCa: false };

  it.each([[["vault-tls"]], [["vault-tls", "vault-tls-ca"]]])("is made once where %j is missing", async (missing) => {
    const { api, release, stored, plan } = await start();
    for (const name of missing) await api.delete(SECRETS, release.named(name));
    if (missing.length === 2) {
      await expect(ensureCertificate(release, wanted)).rejects.toThrow("would cut off the clients. Restore them");
      await api.delete(PODS, release.named("vault-0"));
    }
    await Promise.allSettled([1, 2].map(() => ensureCertificate(release, wanted)));
    expect(await ensureCertificate(release, wanted)).toBe(false);
    const ca = stored("vault-tls-ca", "tls.crt");
    expect([stored("vault-tls", "ca.crt"), ca === CA.cert]).toEqual([ca, missing.length === 1]);
    expect(new X509Certificate(stored("vault-tls", "tls.crt")).verify(new X509Certificate(ca).publicKey)).toBe(true);
    expect((await plan()).steps).toHaveLength(1);
  });

  it.each([
    [{}, 59, false],
    [{}, 61, true],
    [{ days: 30 }, 0, true],
    [{ hosts: ["other"] }, 0, true],
  ])("with %j after %i days is issued again under the same CA: %s", async (change, days, isIssued) => {
    const { release, stored, time } = await start();
    time.advance(days * DAY_MS);
    await ensureCertificate(release, { ...wanted, ...change, allowsNewCa: true });
    expect([stored("vault-tls", "tls.crt") !== SERVER.cert, stored("vault-tls", "ca.crt")]).toEqual([
      isIssued,
      CA.cert,
    ]);
  });

  it("replaces a CA without its key only if it must and may, and never during a change of the CA", async () => {
    const { api, release, stored, renew } = await start();
    await api.delete(SECRETS, release.named("vault-tls-ca"));
    expect(await ensureCertificate(release, { ...wanted, allowsNewCa: true })).toBe(false);
    await expect(ensureCertificate(release, { ...wanted, days: 30 })).rejects.toThrow(
      /lacks the key.*-new-ca -days=30/,
    );
    await ensureCertificate(release, { ...wanted, days: 30, allowsNewCa: true });
    expect(stored("vault-tls", "ca.crt")).toBe(stored("vault-tls-ca", "tls.crt"));
    await renew({ ...NEW_CA, pauses: true });
    expect(await ensureCertificate(release, wanted)).toBe(false);
  });
});
