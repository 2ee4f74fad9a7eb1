import { generateKeyPairSync } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Report } from "@strongroom/kubernetes/takeover";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type Harness, type Routes, startHarness } from "../../testing/harness.ts";

const HIDDEN = "hidden-value";
const ROUTES: Routes = {
  ...Object.fromEntries(
    ["db", "gone", "closed", "shop/mail"].map((name) => [
      `GET /v1/sys/internal/ui/mounts/secret/data/${name}`,
      [200, { data: { path: "secret/", type: "kv", options: { version: "2" } } }] as const,
    ]),
  ),
  "GET /v1/sys/internal/ui/mounts/database/creds/web": [200, { data: { path: "database/", type: "database" } }],
  "GET /v1/secret/data/db": [200, { data: { data: { password: HIDDEN }, metadata: { version: 1 } } }],
  "GET /v1/secret/data/closed": [403, { errors: ["1 error occurred:\n\t* permission denied\n\n"] }],
  "GET /v1/database/creds/web": [200, { data: { password: HIDDEN }, lease_id: "database/creds/web/1" }],
  "GET /v1/auth/kubernetes/role/web": [200, { data: {} }],
  "GET /v1/auth/token/lookup-self": [200, { data: { ttl: 0, renewable: false } }],
};

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness(ROUTES);
});
afterAll(() => harness.close());
beforeEach(() => {
  harness.seen.length = 0;
});

const custom = (kind: string, name: string, spec: object, more: object = {}) => ({
  apiVersion: /Password|Dynamic/.test(kind) ? "generators.external-secrets.io/v1alpha1" : "external-secrets.io/v1",
  kind,
  metadata: { name, generation: 1 },
  spec,
  ...more,
});
const login = (role = "web") => ({ kubernetes: { role, serviceAccountRef: { name: "web" } } });
const vault = (more: object = {}) => ({ server: harness.address, path: "secret", auth: login(), ...more });
const store = (more: object = {}) => custom("SecretStore", "main", { provider: { vault: vault(more) } });
const synced = () => ({ status: { syncedResourceVersion: "1-a", refreshTime: new Date().toISOString() } });
const externalSecret = (name: string, key = "db", spec: object = {}) =>
  custom(
    "ExternalSecret",
    name,
    { secretStoreRef: { name: "main" }, dataFrom: [{ extract: { key } }], ...spec },
    synced(),
  );

/** Returns a Secret as external-secrets leaves it. */
function secret(name: string, stringData: object) {
  const ownerReferences = [{ kind: "ExternalSecret", name, uid: name, controller: true }];
  const metadata = { name, ownerReferences, labels: { "reconcile.external-secrets.io/managed": "true" } };
  return { apiVersion: "v1", kind: "Secret", metadata, stringData };
}

function deployment(name: string, annotations: object) {
  const all = Object.entries({ "agent-inject": "true", role: "web", ...annotations });
  const metadata = {
    annotations: Object.fromEntries(all.map(([key, value]) => [`vault.hashicorp.com/${key}`, value])),
  };
  const template = { metadata, spec: { containers: [{ name: "app" }] } };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec: { template } };
}

/** Returns the exit code, and a line for each object. */
async function check(items: readonly object[], flags: readonly string[] = [], environment = {}) {
  const input = JSON.stringify({ kind: "List", items });
  const { code, out, err } = await harness.run(["kubernetes", "check", "-format=json", ...flags, "-"], {
    input,
    environment,
  });
  expect(out + err).not.toMatch(new RegExp(`${HIDDEN}|${btoa(HIDDEN)}`));
  expect(err).toBe("");
  const report = JSON.parse(out) as Report;
  const lines = report.objects.map(({ name, verdict, reason, secrets = [] }) => [
    name,
    [verdict, reason, ...secrets.flatMap(({ data, detail }) => [data, detail])].filter(Boolean).join(": "),
  ]);
  return { code, report, lines: Object.fromEntries(lines) as Record<string, string> };
}

describe("kubernetes check", () => {
  it("prints the report of its guide", async () => {
    const page = readFileSync(new URL("../../../../../docs/guides/kubernetes/check.md", import.meta.url), "utf8");
    const [, command = "", shown] = /^\$ strongroom (.*?)\n(.*?)^```/ms.exec(page) ?? [];
    const secretStoreRef = { name: "vault" };
    const data = [{ secretKey: "password", remoteRef: { key: "shop/mail", property: "password" } }];
    const items = [
      custom("SecretStore", "vault", { provider: { vault: vault({ server: "https://strongroom.secrets.svc:8200" }) } }),
      externalSecret("db", "db", { secretStoreRef }),
      secret("db", { password: "old" }),
      custom("ExternalSecret", "mail", { secretStoreRef, data }),
      { apiVersion: "v1", kind: "Secret", type: "kubernetes.io/tls", metadata: { name: "tls" } },
      deployment("web", {}),
    ].map((item) => ({ ...item, metadata: { ...item.metadata, namespace: "shop" } }));
    const input = JSON.stringify({ kind: "List", items });
    // The page's command reads a cluster, and so names no file.
    const { out } = await harness.run([...command.split(" "), "-"], { input });
    expect(out.replace(" in standard input", "")).toBe(shown);
  });

  it("says whether each Secret would change, and fails if one would", async () => {
    const same = [store(), externalSecret("same"), secret("same", { password: HIDDEN })];
    expect(await check(same)).toMatchObject({ code: 0, lines: { main: "served", same: "served: unchanged" } });
    const { code, lines } = await check([
      ...same,
      externalSecret("other"),
      secret("other", { password: "old", extra: "a" }),
      externalSecret("once", "db", { refreshPolicy: "CreatedOnce" }),
      secret("once", { password: "old" }),
      externalSecret("unseen"),
    ]);
    expect(code).toBe(2);
    expect(lines).toMatchObject({
      other: "served: changed: another value for password; loses extra",
      once: expect.stringMatching(/^served: unchanged/),
      unseen: "served: not compared: it is not among the manifests",
    });
  });

  it("serves an ExternalSecret whether or not the workloads that it restarts exist", async () => {
    const annotations = { "strongroom.io/restart": "Deployment/absent, Deployment/web" };
    const restarting = (name: string) => ({ ...externalSecret(name), metadata: { name, annotations }, status: {} });
    const items = [store(), restarting("new"), restarting("old"), secret("old", { password: "old" })];
    expect((await check([...items, deployment("web", {})])).lines).toMatchObject({
      new: "served: not compared: it is not among the manifests",
      old: "served: changed: another value for password",
    });
  });

  it("refuses what the controller would, and says what to do", async () => {
    const { code, report, lines } = await check([
      store(),
      externalSecret("missing", "gone"),
      externalSecret("field", "db", { target: { manifest: {} } }),
      externalSecret("foreign"),
      { apiVersion: "v1", kind: "Secret", metadata: { name: "foreign" }, stringData: { a: HIDDEN } },
      custom("SecretStore", "typo", { provider: { valut: {} } }),
      custom("SecretStore", "role", { provider: { vault: vault({ auth: login("none") }) } }),
      { ...externalSecret("ancient"), apiVersion: "external-secrets.io/v1alpha1" },
    ]);
    expect(code).toBe(2);
    expect(lines).toMatchObject({
      missing: expect.stringMatching(/^refused: .*"gone" does not exist/),
      field: "refused: spec.target.manifest is not supported",
      foreign: expect.stringMatching(/^refused: .*exists and is not ours/),
      typo: "refused: no controller knows the provider valut",
      role: "refused: the role auth/kubernetes/role/none does not exist in Strongroom",
      ancient: "refused: external-secrets.io/v1alpha1 is not served",
    });
    expect(report.objects.filter(({ verdict, advice }) => verdict === "refused" && !advice)).toEqual([]);
  });

  it("leaves other providers and kinds to another controller, unless none remains", async () => {
    const aws = custom("SecretStore", "main", { provider: { aws: {} } });
    const items = [aws, externalSecret("web"), custom("ClusterPushSecret", "push", {})];
    const { code, report } = await check(items);
    expect([code, ...report.objects.map(({ verdict }) => verdict)]).toEqual([0, "left", "left", "left"]);
    expect((await check(items, ["-alone"])).code).toBe(2);
    expect((await check([store()], ["-controller-class=ours"])).lines["main"]).toMatch(/^left/);
  });

  it("checks the kinds that a flag turns on", async () => {
    const externalSecretSpec = externalSecret("", "gone").spec;
    const data = [{ match: { secretKey: "a", remoteRef: { remoteKey: "db", property: "a" } } }];
    const items = [
      store(),
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } },
      custom("ClusterExternalSecret", "all", { namespaces: ["default"], externalSecretSpec }),
      custom("PushSecret", "push", { secretStoreRefs: [{ name: "main" }], selector: { secret: { name: "a" } }, data }),
    ];
    expect((await check(items)).code).toBe(0);
    expect((await check(items, ["-cluster-external-secrets", "-push-secrets"])).lines).toMatchObject({
      all: expect.stringMatching(/^refused: .*"gone" does not exist/),
      push: expect.stringMatching(/^refused: .*push-paths/),
    });
  });

  it("says that it has not compared where it could not look", async () => {
    const items = [store(), externalSecret("web"), secret("web", { password: HIDDEN })];
    expect((await check(items, [], { VAULT_TOKEN: "" })).lines["web"]).toMatch(/not compared: there is no token/);
    expect(harness.seen).toEqual([]);
    expect((await check([store(), externalSecret("web", "closed")])).lines["web"]).toMatch(/not compared: your token/);
    expect((await check([externalSecret("web")])).lines["web"]).toMatch(/^unknown: .*not compared/);
    const away = await startHarness({ "GET /v1/auth/kubernetes/role/web": [503, { errors: ["Vault is sealed"] }] });
    onTestFinished(() => away.close());
    const flags = [`-address=${away.address}`, `-store-address=${harness.address}`];
    expect((await check(items, flags, { VAULT_CLIENT_TIMEOUT: "1" })).lines["web"]).toMatch(
      /not compared: Strongroom does not/,
    );
  });

  it("fails if it could not read the source of a Secret, so that no script goes on with the move", async () => {
    const sealed = await startHarness({ "GET /v1/auth/kubernetes/role/web": [503, { errors: ["Vault is sealed"] }] });
    onTestFinished(() => sealed.close());
    const objects = (key = "db", more = {}) => [store(more), externalSecret("web", key), secret("web", { a: "b" })];
    const away = [`-address=${sealed.address}`, `-store-address=${harness.address}`];
    for (const { code, report } of [
      await check(objects(), [], { VAULT_TOKEN: "" }),
      await check(objects("closed")),
      await check(objects("db", { server: "https://vault.test" })),
      await check(objects(), away, { VAULT_CLIENT_TIMEOUT: "1" }),
    ]) {
      expect([code, ...report.gaps]).toEqual([1, expect.stringContaining("the source of the Secret default/web: ")]);
    }
    expect((await check([store(), externalSecret("web")], [], { VAULT_TOKEN: "" })).code).toBe(0);
    expect((await check(objects("database/creds/web", { path: undefined, version: "v1" }))).code).toBe(0);
  });

  it("compares a store of another server only when told to, and never calls that server", async () => {
    const other = await startHarness(ROUTES);
    onTestFinished(() => other.close());
    const items = [store({ server: other.address }), externalSecret("web"), secret("web", { password: HIDDEN })];
    expect((await check(items)).lines["web"]).toMatch(/not compared: the store names .*-store-address/);
    expect((await check(items, [`-store-address=${other.address}`])).lines["web"]).toBe("served: unchanged");
    expect(other.seen).toEqual([]);
  });

  it("runs no generator, reads no other engine, and writes nothing", async () => {
    const generated = (name: string, kind: string, refreshInterval: string) =>
      externalSecret(name, "", {
        refreshInterval,
        dataFrom: [{ sourceRef: { generatorRef: { kind, name: "made" } } }],
      });
    const long = { status: { syncedResourceVersion: "1-a", refreshTime: "2020-01-01T00:00:00Z" } };
    const { lines } = await check(
      [
        store({ path: undefined, version: "v1" }),
        externalSecret("direct", "database/creds/web"),
        custom("VaultDynamicSecret", "made", { path: "database/creds/web", provider: vault() }),
        custom("Password", "made", { length: 20 }),
        generated("kept", "VaultDynamicSecret", "8760h"),
        { ...generated("due", "VaultDynamicSecret", "1h"), ...long },
        { ...generated("password", "Password", "1h"), ...long },
        ...["direct", "kept", "due", "password"].map((name) => secret(name, { password: HIDDEN })),
      ],
      ["-password-generator"],
    );
    expect(lines).toMatchObject({
      direct: "served: not compared: a read of database/creds/web might issue a credential",
      kept: expect.stringMatching(/^served: unchanged/),
      due: expect.stringMatching(/^served: not compared: its generator is due/),
      password: expect.stringMatching(/^served: changed/),
    });
    const asked = harness.seen.map(({ method, url }) => `${method} ${url}`);
    expect(
      asked.filter((line) => !/^GET \/v1\/(?:sys\/internal\/ui\/mounts|auth\/kubernetes\/role)\//.test(line)),
    ).toEqual([]);
  });

  it("does not rotate a sealing key that is due", async () => {
    const { publicKey } = generateKeyPairSync("rsa", { modulusLength: 1024 });
    const version = {
      creation_time: "2020-01-01T00:00:00Z",
      public_key: publicKey.export({ type: "spki", format: "pem" }),
    };
    const key = { type: "rsa-2048", auto_rotate_period: 3600, keys: { 1: version } };
    harness.routes = { ...ROUTES, "GET /v1/transit/keys/sealed": [200, { data: key }] };
    const spec = { encryptedData: { a: btoa(`\0\u0001${"a".repeat(40)}`) } };
    const sealed = { apiVersion: "bitnami.com/v1alpha1", kind: "SealedSecret", metadata: { name: "db" }, spec };
    expect((await check([sealed], ["-sealing-key=transit/sealed"])).lines["db"]).toMatch(
      /^refused: no key could decrypt/,
    );
    expect(harness.seen.filter(({ method }) => method !== "GET")).toEqual([]);
  });

  it("asks the injector and the agent about workloads, and about pods that have Vault's agent", async () => {
    const files = { "agent-inject-secret-db": "secret/data/db" };
    const { template } = deployment("", { ...files, "agent-inject-status": "injected" }).spec;
    const volumeMounts = [{ name: "vault-secrets", mountPath: "/vault/secrets" }];
    const spec = {
      containers: ["app", "vault-agent"].map((name) => ({ name, volumeMounts })),
      volumes: [{ name: "vault-secrets" }, { name: "home-sidecar" }],
    };
    const { code, lines } = await check([
      deployment("good", files),
      deployment("off", { "agent-inject": "false" }),
      deployment("patched", { ...files, "agent-json-patch": "[{}]" }),
      deployment("template", { "agent-inject-template-db": "{{ nonsense }}" }),
      { apiVersion: "v1", kind: "Pod", metadata: { ...template.metadata, name: "running" }, spec },
    ]);
    expect(code).toBe(2);
    expect(lines).toEqual({
      good: "served",
      patched: expect.stringMatching(/^refused: .*agent-json-patch/),
      template: expect.stringMatching(/^refused: .*nonsense/),
      running: "served",
    });
  });

  it("reads folders, lists unmanaged Secrets, and names a file that it cannot read without quoting it", async () => {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-check-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, "shop"));
    const plain = (name: string, more = "") => `apiVersion: v1\nkind: Secret\nmetadata: { name: ${name} }\n${more}\n`;
    writeFileSync(join(folder, "shop/a.yml"), `${plain("loose")}---\n${plain("helm", "type: helm.sh/release.v1")}`);
    writeFileSync(join(folder, "store.json"), JSON.stringify(store()));
    const { code, out } = await harness.run(["kubernetes", "check", "-default-namespace=shop", folder]);
    expect([code, out]).toEqual([
      0,
      expect.stringMatching(/SecretStore +shop\/main +served\n.*shop\/loose +Opaque\n\n/s),
    ]);
    expect(out).not.toContain("helm");
    writeFileSync(join(folder, "broken.yaml"), plain("b", `data: { a: [${HIDDEN} }`));
    const broken = await harness.run(["kubernetes", "check", folder]);
    expect([broken.code, broken.out]).toEqual([
      1,
      expect.stringContaining("broken.yaml, line 4: this is not valid YAML"),
    ]);
    expect(broken.out + broken.err).not.toContain(HIDDEN);
    expect((await harness.run(["kubernetes", "check", join(folder, "none")])).code).toBe(1);
  });
});

describe("-external-secrets=false", () => {
  it("is refused with a flag that needs ExternalSecrets", async () => {
    const flags = ["-external-secrets=false", "-push-secrets"];
    const { code, err } = await harness.run(["kubernetes", "check", ...flags, "-"], { input: "" });
    expect([code, err]).toEqual([1, expect.stringContaining("-push-secrets does not work with")]);
  });
});
