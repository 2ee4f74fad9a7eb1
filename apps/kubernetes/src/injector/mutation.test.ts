import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { type InjectionSettings, patchFor } from "./mutation.ts";
import type { Container, Pod } from "./pod.ts";

const SETTINGS = {
  name: "injector",
  image: "strongroom:1",
  assignsUser: false,
  server: { address: "https://strongroom:8200", authPath: "auth/kubernetes", caCert: "THE CA" },
};
const ACCOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" };

const FILE = { "agent-inject-secret-a": "secret/a" };

type Texts = Readonly<Record<string, string>>;

function podWith(annotations: Texts, spec: Partial<Pod["spec"]> = {}, labels: Texts = {}): Pod {
  const all = Object.entries({ "agent-inject": "true", role: "web", ...annotations });
  const nameOf = (key: string) => `${key.startsWith("reload-") ? "strongroom.io" : "vault.hashicorp.com"}/${key}`;
  return {
    metadata: {
      labels,
      annotations: Object.fromEntries(all.map(([key, value]) => [nameOf(key), value])),
    },
    spec: { containers: [{ name: "app", volumeMounts: [ACCOUNT] }, { name: "mesh" }], ...spec },
  };
}

function injected(pod: Pod, settings: Partial<InjectionSettings> = {}) {
  const warnings: string[] = [];
  const patch = new Map(
    patchFor(pod, { ...SETTINGS, ...settings }, (one) => warnings.push(one))?.map(({ path, value }) => [path, value]),
  );
  const inits = patch.get("/spec/initContainers") as Container[];
  const agent = inits.find(({ name }) => name.startsWith("vault-agent"));
  const variable = (name: string) => agent?.env?.find((one) => one.name === name)?.value;
  const text = Buffer.from(variable("STRONGROOM_AGENT_CONFIG") ?? btoa("{}"), "base64").toString();
  const containers = patch.get("/spec/containers") as Container[];
  return { patch, warnings, inits, agent, variable, containers, config: JSON.parse(text) as Record<string, unknown> };
}

describe("patchFor", () => {
  it("leaves a pod alone that asks for no agent or has one, and trusts no copied status", () => {
    expect(patchFor(podWith({ "agent-inject": "false", unknown: "x" }), SETTINGS)).toBeUndefined();
    expect(patchFor({ spec: { containers: [] } }, SETTINGS)).toBeUndefined();
    const status = { "agent-inject-status": "injected" };
    expect(patchFor(podWith(status, { initContainers: [{ name: "vault-agent" }] }), SETTINGS)).toBeUndefined();
    expect(injected(podWith(status)).agent).toBeDefined();
  });

  it("opens the token's file to all only where a single user gets the folder, unless a mode is given", () => {
    const modeIn = (annotations: Texts, spec?: Partial<Pod["spec"]>) => {
      const { config, warnings } = injected(podWith({ "agent-inject-token": "true", ...annotations }, spec));
      const { sink } = config["auto_auth"] as { sink: { config: { mode: string } }[] };
      return [sink[1]?.config.mode, ...warnings];
    };
    expect(modeIn({})).toEqual(["0640", expect.stringContaining("agent-inject-perms-token is 0640")]);
    expect(modeIn({ "agent-inject-perms-token": "0400" })).toEqual(["0400"]);
    expect(modeIn({}, { securityContext: { runAsUser: 1000 } })).toEqual(["0644"]);
    const alone = { "agent-inject-containers": "app" };
    const init = (runAsUser: number) => ({ initContainers: [{ name: "setup", securityContext: { runAsUser } }] });
    expect([modeIn(alone), modeIn(alone, init(0)), modeIn(alone, init(5))[0]]).toEqual([["0644"], ["0644"], "0640"]);
    expect(() => modeIn({ "agent-inject-perms-token": "rw" })).toThrow("a mode such as 0640");
  });

  it("lets the application read the files of templates, also those of a ConfigMap", () => {
    for (const annotations of [FILE, { "agent-configmap": "agent" }])
      expect(injected(podWith(annotations)).variable("STRONGROOM_AGENT_PERMS")).toBe("0644");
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
    const { patch, variable } = injected(podWith({}, {}, { app: "web" }));
    expect(variable("STRONGROOM_CACERT")).toBe("/vault/injector/ca.crt");
    expect(patch.get("/metadata/annotations")).toMatchObject({ "strongroom.io/ca": "THE CA" });
    expect(patch.get("/metadata/labels")).toMatchObject({ app: "web", "strongroom.io/ca-from": expect.any(String) });
    expect(patch.get("/spec/volumes")).toContainEqual({
      name: "vault-injector",
      downwardAPI: { items: [{ path: "ca.crt", fieldRef: { fieldPath: "metadata.annotations['strongroom.io/ca']" } }] },
    });
    expect(injected(podWith({ service: "http://proxy:8200" })).variable("STRONGROOM_CACERT")).toBeUndefined();
    const own = injected(podWith({ "tls-secret": "tls", "ca-cert": "/vault/tls/ca.crt" }));
    expect(own.variable("STRONGROOM_CACERT")).toBeUndefined();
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

  it("gives the agent the pod's namespace and addresses, and the proxy", () => {
    const { agent } = injected(podWith({ "proxy-address": "http://proxy:3128" }));
    expect(agent?.env?.slice(1, 5)).toEqual([
      { name: "NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } },
      { name: "HOST_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } },
      { name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
      { name: "HTTPS_PROXY", value: "http://proxy:3128" },
    ]);
  });

  it("passes the server and the TLS annotations to an agent with a ConfigMap", () => {
    const variables = (annotations: Texts) => {
      const { agent } = injected(podWith({ "agent-configmap": "agent", ...annotations }));
      return Object.fromEntries(agent?.env?.slice(4, -1).map(({ name, value }) => [name, value]) ?? []);
    };
    expect(variables({})).toEqual({
      VAULT_ADDR: "https://strongroom:8200",
      STRONGROOM_CACERT: "/vault/injector/ca.crt",
    });
    expect(variables({ service: "" })).toEqual({});
    const tls = {
      "ca-cert": "/ca",
      "client-cert": "/c",
      "client-key": "/k",
      "tls-server-name": "n",
      "tls-skip-verify": "1",
    };
    expect(variables({ service: "https://$(HOST_IP):8200", "log-level": "debug", ...tls })).toEqual({
      VAULT_ADDR: "https://$(HOST_IP):8200",
      VAULT_CACERT: "/ca",
      VAULT_CLIENT_CERT: "/c",
      VAULT_CLIENT_KEY: "/k",
      VAULT_TLS_SERVER_NAME: "n",
      VAULT_SKIP_VERIFY: "true",
      VAULT_LOG_LEVEL: "debug",
    });
  });

  it("gives every init container the files, whichever containers are chosen", () => {
    const { inits } = injected(
      podWith({ "agent-inject-containers": "app" }, { initContainers: [{ name: "migrate" }] }),
    );
    expect(inits[0]?.volumeMounts).toEqual([{ name: "vault-secrets", mountPath: "/vault/secrets" }]);
  });

  it("mounts a named token also where the application has it", () => {
    const bound = { name: "bound", mountPath: "/tokens" };
    const spec = { containers: [{ name: "app", volumeMounts: [bound] }], volumes: [{ name: "bound" }] };
    const { agent } = injected(podWith({ "agent-service-account-token-volume-name": "bound" }, spec));
    expect(agent?.volumeMounts).toContainEqual({ ...bound, readOnly: true });
  });

  it.each<[Texts, InjectionSettings["resources"], object]>([
    [{ "agent-limits-mem": "64Mi" }, {}, { requests: { memory: "64Mi" }, limits: { memory: "64Mi" } }],
    [{ "agent-limits-cpu": ".01" }, {}, { requests: { cpu: ".01" }, limits: { cpu: ".01" } }],
    [{ "agent-limits-cpu": ".5" }, {}, { requests: { cpu: "25m" }, limits: { cpu: ".5" } }],
    [{ "agent-requests-mem": "3e8" }, {}, { requests: { memory: "3e8" }, limits: { memory: "3e8" } }],
    [{}, { "requests-cpu": "1", "limits-mem": "" }, { limits: { cpu: "1", memory: undefined } }],
    [{ "agent-limits-mem": "1G" }, { "requests-mem": "1Gi" }, { requests: { memory: "1G" } }],
  ])("keeps each request within its limit: %j with the defaults %j", (annotations, resources, expected) => {
    expect(injected(podWith(annotations), { resources }).agent).toMatchObject({ resources: expected });
  });

  it.each<Texts>([
    { "agent-pre-populate-only": "true", "agent-revoke-on-shutdown": "false", "agent-cache-enable": "false" },
    { "proxy-address": "", "agent-inject-secret-x": "", "agent-inject-template-y": "\n", "client-timeout": "" },
    { "agent-json-patch": "[]", "agent-init-json-patch": "" },
  ])("says nothing of annotations that ask for nothing: %j", (annotations) => {
    expect(injected(podWith(annotations))).toMatchObject({ warnings: [], config: { template: [] } });
  });

  it.each<[Texts, string]>([
    [{ "client-timeout": "5s" }, "client-timeout has no effect"],
    [{ "agent-revoke-grace": "5" }, "agent-revoke-grace has no effect"],
    [{ "go-max-procs": "1" }, "go-max-procs has no effect"],
    [{ "agent-inject-perms-typo": "0600" }, "agent-inject-perms-typo has no effect"],
    [{ "agent-configmap": "agent" }, "role has no effect"],
    [{ "agent-inject-template-a": "1", "agent-inject-template-file-a": "/a" }, "template-file-a has no effect"],
    [{ "agent-image": "hashicorp/vault:1.21" }, "agent-image is not an image of Strongroom"],
    [{ "agent-inject-containers": "app,other" }, "names a container that the pod does not have"],
    [{ "agent-limits-mem": "128Mi" }, "agent-limits-mem may be too low"],
    [{ ...FILE, "reload-process": "app", "agent-pre-populate-only": "true" }, "reload-process has no effect"],
    [{ ...FILE, "reload-signal": "HUP" }, "strongroom.io/reload-signal has no effect"],
  ])("admits a pod with a warning: %j", (annotations, message) => {
    const expected = { warnings: [expect.stringContaining(message)], agent: { image: SETTINGS.image } };
    expect(injected(podWith(annotations))).toMatchObject(expected);
  });

  it("reloads by a signal or a request, for all files or for one", () => {
    const url = "http://127.0.0.1:9090/-/reload";
    const annotations = { ...FILE, "agent-inject-secret-b": "b", "reload-process": "nginx", "reload-url-b": url };
    const { config, patch } = injected(podWith({ ...annotations, "reload-signal": "usr2", "reload-method-b": "put" }));
    expect(config["template"]).toMatchObject([
      { signal: { name: "SIGUSR2", process_name: "nginx" } },
      { http: { url, method: "PUT" } },
    ]);
    expect(patch.get("/spec/shareProcessNamespace")).toBe(true);
    for (const without of [
      { ...FILE, "reload-url": url },
      { ...annotations, "agent-pre-populate-only": "true" },
    ]) {
      expect(injected(podWith(without)).patch.has("/spec/shareProcessNamespace")).toBe(false);
    }
  });

  it.each([
    ["pkill -HUP nginx", "SIGHUP"],
    ["killall nginx", "SIGTERM"],
    ["/bin/sh -c 'kill -10 $(pidof nginx) 2>/dev/null || true'\n", "SIGUSR1"],
  ])("sends the signal of the command %j itself", (command, name) => {
    const { config } = injected(podWith({ ...FILE, "agent-inject-command-a": command }));
    expect(config["template"]).toMatchObject([{ signal: { name, process_name: "nginx" } }]);
  });

  it("refuses a signal that cannot reach the application, or that could reach the host", () => {
    const patch =
      (spec: Partial<Pod["spec"]>, more: Texts = {}) =>
      () =>
        patchFor(podWith({ ...FILE, "reload-process": "app", ...more }, spec), SETTINGS);
    const asSeven = { securityContext: { runAsUser: 7 } };
    expect(patch(asSeven)).toThrow("needs the agent to run as the application's user");
    expect(patch(asSeven, { "agent-run-as-same-user": "true" })).not.toThrow();
    expect(patch({ hostPID: true })).toThrow("without hostPID");
    expect(patch({ shareProcessNamespace: false })).toThrow("shareProcessNamespace");
  });

  it.each<[Texts, string]>([
    [{ "agent-inject": "yes" }, "agent-inject must be true or false"],
    [{ role: "" }, "role is required"],
    [{ "auth-type": "oci" }, "auth-type must be one of"],
    [{ "auth-type": "aws", "auth-config-secret-key": "x" }, "auth-config-secret-key is not supported"],
    [{ "agent-json-patch": '[{"op":"remove","path":"/env"}]' }, "agent-json-patch is not supported"],
    [{ "agent-limits-cpu": "1.2.3" }, "agent-limits-cpu must be a quantity"],
    [{ "agent-inject-secret-a": "a", "agent-inject-file-a": "../a" }, "agent-inject-file-a must name a file in"],
    [{ "agent-inject-secret-a": "a", "agent-inject-secret-A": "b" }, "two secrets would write"],
    [{ "agent-inject-secret-a": "a", "agent-inject-command-a": "kill 1" }, "agent-inject-command-a needs a shell"],
    [{ "agent-inject-template-a": "x".repeat(100_000) }, "exceed 90 KiB"],
    [{ ...FILE, "agent-inject-command-a": "pkill -HUP app; rm /x" }, "agent-inject-command-a needs a shell"],
    [{ ...FILE, "agent-inject-command-a": "pkill -f app" }, "agent-inject-command-a needs a shell"],
    [{ ...FILE, "reload-url": "file:///x" }, "strongroom.io/reload-url must be a URL"],
    [{ ...FILE, "reload-process": "app", "reload-signal": "SIGNAL" }, "reload-signal must be a signal"],
    [{ ...FILE, "reload-process": "app", "reload-url": "http://127.0.0.1/" }, "cannot be combined"],
  ])("refuses annotations (%#)", (annotations, message) => {
    expect(() => patchFor(podWith(annotations), SETTINGS)).toThrow(message);
  });

  it("refuses a pod without a token, and one whose label and annotation disagree", () => {
    expect(() => patchFor(podWith({}, { containers: [{ name: "app" }] }), SETTINGS)).toThrow("mounts no token");
    const labelled = podWith({ "agent-inject": "false" }, {}, { "strongroom.io/inject": "true" });
    expect(() => patchFor(labelled, SETTINGS)).toThrow("contradicts the label");
  });
});
