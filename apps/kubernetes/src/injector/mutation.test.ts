import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { patchFor } from "./mutation.ts";
import type { Container, Pod } from "./pod.ts";

const SETTINGS = {
  image: "strongroom:1",
  assignsUser: false,
  server: { address: "https://strongroom:8200", authPath: "auth/kubernetes", caCert: "THE CA" },
};
const ACCOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" };

type Texts = Readonly<Record<string, string>>;

function podWith(annotations: Texts, spec: Partial<Pod["spec"]> = {}, labels: Texts = {}): Pod {
  const all = Object.entries({ "agent-inject": "true", role: "web", ...annotations });
  return {
    metadata: {
      labels,
      annotations: Object.fromEntries(all.map(([key, value]) => [`vault.hashicorp.com/${key}`, value])),
    },
    spec: { containers: [{ name: "app", volumeMounts: [ACCOUNT] }, { name: "mesh" }], ...spec },
  };
}

function injected(pod: Pod) {
  const patch = new Map(patchFor(pod, SETTINGS)?.map(({ path, value }) => [path, value]));
  const inits = patch.get("/spec/initContainers") as Container[];
  const agent = inits.find(({ name }) => name.startsWith("vault-agent"));
  const variable = (name: string) => agent?.env?.find((one) => one.name === name)?.value;
  const text = Buffer.from(variable("STRONGROOM_AGENT_CONFIG") ?? btoa("{}"), "base64").toString();
  const containers = patch.get("/spec/containers") as Container[];
  return { patch, inits, agent, variable, containers, config: JSON.parse(text) as Record<string, unknown> };
}

describe("patchFor", () => {
  it("leaves a pod alone that asks for no agent or has one, and trusts no copied status", () => {
    expect(patchFor(podWith({ "agent-inject": "false", unknown: "x" }), SETTINGS)).toBeUndefined();
    expect(patchFor({ spec: { containers: [] } }, SETTINGS)).toBeUndefined();
    const status = { "agent-inject-status": "injected" };
    expect(patchFor(podWith(status, { initContainers: [{ name: "vault-agent" }] }), SETTINGS)).toBeUndefined();
    expect(injected(podWith(status)).agent).toBeDefined();
  });

  it("names files and folders as Vault's injector does", () => {
    const { config, containers } = injected(
      podWith({
        "agent-inject-containers": "app",
        "agent-inject-default-template": "json",
        "agent-inject-secret-DB": "database/creds/web",
        "agent-inject-template-Key": "[[ 1 ]]",
        "agent-template-left-delim-Key": "[[",
        "preserve-secret-case-Key": "true",
        "secret-volume-path-Key": "/etc/keys/",
        "agent-inject-perms-Key": "0400",
        "agent-inject-template-file-x": "/templates/x",
        "agent-inject-file-x": "a/b.env",
      }),
    );
    expect(config["template"]).toEqual([
      {
        destination: "/vault/secrets/db",
        contents: '{{ with secret "database/creds/web" }}{{ toJSON .Data }}\n{{ end }}',
      },
      { destination: "/etc/keys/Key", contents: "[[ 1 ]]", left_delimiter: "[[", perms: "0400" },
      { destination: "/vault/secrets/a/b.env", source: "/templates/x" },
    ]);
    expect(containers.map(({ volumeMounts = [] }) => volumeMounts.map(({ mountPath }) => mountPath))).toEqual([
      [ACCOUNT.mountPath, "/vault/secrets", "/etc/keys"],
      [],
    ]);
  });

  it("keeps any text of an annotation as one value", () => {
    const random = new SeededRandom(7);
    const pieces = ['"', "\\", "}}", "{{", "$(HOME)", "\n", "}", ",", "é", "a"];
    for (let round = 0; round < 200; round++) {
      const text = [...random.bytes(8)].map((byte) => pieces[byte % pieces.length]).join("");
      const { config, variable } = injected(podWith({ role: text, "agent-inject-secret-a": text }));
      expect(variable("STRONGROOM_AGENT_CONFIG")).toMatch(/^[\w+/=]+$/);
      expect(config).toMatchObject({ auto_auth: { method: { config: { role: text } } } });
      const [{ contents }] = config["template"] as [{ contents: string }];
      expect(JSON.parse(/^\{\{ with secret ("(?:[^"\\]|\\.)*") \}\}\{\{ range/.exec(contents)?.[1] ?? "")).toBe(text);
    }
  });

  it("puts the agent after the init containers, or first", () => {
    const order = (annotations: Texts) =>
      injected(podWith(annotations, { initContainers: [{ name: "migrate" }] })).inits.map(({ name }) => name);
    expect(order({})).toEqual(["migrate", "vault-agent"]);
    expect(order({ "agent-init-first": "true", "agent-pre-populate-only": "1" })).toEqual([
      "vault-agent-init",
      "migrate",
    ]);
  });

  it("passes the injector's CA unless the pod has its own", () => {
    expect(injected(podWith({})).variable("STRONGROOM_CACERT_BYTES")).toBe("THE CA");
    const own = injected(podWith({ "tls-secret": "tls", "ca-cert": "/vault/tls/ca.crt" }));
    expect(own.variable("STRONGROOM_CACERT_BYTES")).toBeUndefined();
    expect(own.patch.get("/spec/volumes")).toContainEqual({ name: "vault-tls-secrets", secret: { secretName: "tls" } });
  });

  it("logs in with a projected token, and takes the application's user", () => {
    const volumes = [{ name: "bound", projected: { sources: [{ serviceAccountToken: { path: "jwt" } }] } }];
    const annotations = {
      "agent-service-account-token-volume-name": "bound",
      "agent-run-as-same-user": "true",
      "agent-limits-cpu": "",
    };
    const { config, agent } = injected(podWith(annotations, { volumes, securityContext: { runAsUser: 7 } }));
    expect(JSON.stringify(config)).toContain('"token_path":"/var/run/secrets/vault.hashicorp.com/serviceaccount/jwt"');
    expect(agent).toMatchObject({ securityContext: { runAsUser: 7 }, resources: { limits: { cpu: undefined } } });
  });

  it.each<[Texts, string]>([
    [{ "agent-inject": "yes" }, "agent-inject must be true or false"],
    [{ role: "" }, "role is required"],
    [{ "auth-type": "azure" }, "auth-type must be one of"],
    [{ "auth-config-colour": "x", "proxy-address": "x" }, "auth-config-colour, vault.hashicorp.com/proxy-address"],
    [{ "agent-inject-perms-typo": "0600" }, "no effect in this pod: vault.hashicorp.com/agent-inject-perms-typo"],
    [{ "agent-inject-secret-a": "a", "agent-inject-file-a": "../a" }, "agent-inject-file-a must name a file in"],
    [{ "agent-inject-secret-a": "a", "agent-inject-secret-A": "b" }, "two secrets would write"],
    [{ "agent-inject-secret-a": "a", "agent-inject-command-a": "kill 1" }, "agent-inject-command-a needs a shell"],
    [{ "agent-inject-template-a": "x".repeat(100_000) }, "exceed 90 KiB"],
    [{ "agent-image": "hashicorp/vault:1.21" }, "agent-image must be an image of Strongroom"],
    [{ "agent-inject-containers": "app,other" }, "names a container that the pod does not have"],
    [{ "agent-configmap": "agent" }, "no effect in this pod: vault.hashicorp.com/role"],
  ])("refuses annotations (%#)", (annotations, message) => {
    expect(() => patchFor(podWith(annotations), SETTINGS)).toThrow(message);
  });

  it("refuses a pod without a token, and one whose label and annotation disagree", () => {
    expect(() => patchFor(podWith({}, { containers: [{ name: "app" }] }), SETTINGS)).toThrow("mounts no token");
    const labelled = podWith({ "agent-inject": "false" }, {}, { "strongroom.io/inject": "true" });
    expect(() => patchFor(labelled, SETTINGS)).toThrow("contradicts the label");
  });
});
