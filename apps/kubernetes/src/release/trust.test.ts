import { X509Certificate } from "node:crypto";
import { nodeEntropy } from "@strongroom/runtime/node";
import { describe, expect, it } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import { patchFor } from "../injector/mutation.ts";
import { clientIn } from "./trust.ts";
import type { LivePod } from "./workloads.ts";

const RELEASE = { name: "vault", namespace: "secrets", instance: "vault", host: "vault.secrets.svc" };
const ADDRESS = "https://vault.secrets.svc:8200";
const [OURS = "", OTHER = ""] = ["Ours", "Other"].map(
  (title) => createIdentity({ title, validity: { notBeforeMs: 0, notAfterMs: 1e12 } }, nodeEntropy).cert,
);

const sourceOf = (pod: object) => clientIn(pod as LivePod, RELEASE, [new X509Certificate(OURS)])?.source;

function injected(caCert: string, more: Record<string, string> = {}) {
  const given = Object.entries({ "agent-inject": "true", role: "web", "auth-config-token-path": "/t", ...more });
  const annotations = Object.fromEntries(given.map(([key, value]) => [`vault.hashicorp.com/${key}`, value]));
  const settings = { name: "a", image: "a", assignsUser: false, server: { address: ADDRESS, authPath: "a", caCert } };
  const patch = patchFor({ metadata: { annotations }, spec: { containers: [] } }, settings);
  const at = (wanted: string) => patch?.find(({ path }) => path === wanted)?.value;
  return {
    metadata: { annotations: at("/metadata/annotations") },
    spec: { containers: [], initContainers: at("/spec/initContainers") },
  };
}

function part(namespace: string, address: string) {
  const container = { args: [`-address=${address}`], volumeMounts: [{ name: "ca", mountPath: "/etc/strongroom-ca" }] };
  return {
    metadata: { namespace, labels: { "app.kubernetes.io/instance": "vault" } },
    spec: { containers: [container], volumes: [{ name: "ca", secret: { secretName: "copy" } }] },
  };
}

describe("clientIn", () => {
  it("finds the agents of this release's injector, unless they have ended", () => {
    expect(sourceOf(injected(OURS))).toEqual({ kind: "injector", file: "/vault/injector/ca.crt" });
    expect(sourceOf(injected(OTHER))).toBeUndefined();
    expect(sourceOf({ ...injected(OURS), status: { phase: "Succeeded" } })).toBeUndefined();
    expect(sourceOf(injected(OURS, { "agent-pre-populate-only": "true" }))).toBeUndefined();
  });

  it("finds an agent with its own CA only if it connects to the release", () => {
    expect(sourceOf(injected(OURS, { "ca-cert": "/own" }))).toEqual({ kind: "own", file: "/own" });
    expect(sourceOf(injected(OURS, { "ca-cert": "/own", "agent-configmap": "a" }))?.kind).toBe("own");
    expect(sourceOf(injected(OURS, { "ca-cert": "/own", service: "https://other:8200" }))).toBeUndefined();
  });

  it("leaves out the agents of a namespace whose name begins like the release's", () => {
    const kindAt = (service: string) => sourceOf(injected(OURS, { "ca-cert": "/own", service }))?.kind;
    expect(kindAt("https://vault.secrets-test.svc:8200")).toBeUndefined();
    expect(["https://vault.secrets:8200", "https://vault.secrets"].map(kindAt)).toEqual(["own", "own"]);
  });

  it("finds a part whose volume joins two Secrets", () => {
    const { metadata, spec } = part("secrets", ADDRESS);
    const volumes = [{ name: "ca", projected: { sources: [{ secret: { name: "vault-tls" } }] } }];
    expect(sourceOf({ metadata, spec: { ...spec, volumes } })).toMatchObject({ secret: { name: "vault-tls" } });
  });

  it("tells a part in another namespace from that of a release with the same name", () => {
    expect(sourceOf(part("kube-system", ADDRESS))).toMatchObject({
      secret: { namespace: "kube-system", name: "copy" },
    });
    expect(sourceOf(part("kube-system", "https://vault.other.svc:8200"))).toBeUndefined();
  });
});
