import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { ModelCluster } from "@strongroom/delivery/testing";
import { freePort, serve, temporaryDirectory } from "@strongroom/network/testing";
import { MetricsRegistry, metricsText, SinkLogger } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { startInProcess } from "../testing/running-program.ts";
import { serveApi } from "../testing/served-api.ts";
import { admissionHandler } from "./admission.ts";
import { type InjectorOptions, runInjector } from "./injector.ts";

const SETTINGS = {
  name: "injector",
  image: "strongroom:1",
  assignsUser: false,
  server: { address: "https://strongroom.test", authPath: "auth/kubernetes" },
};
const ACCOUNT = { name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" };

function reviewOf(annotations: Record<string, string> = {}, more: object = {}): string {
  const all = Object.entries({
    "agent-inject": "true",
    role: "web",
    "agent-inject-secret-a": "secret/a",
    ...annotations,
  });
  const metadata = {
    annotations: Object.fromEntries(all.map(([key, value]) => [`vault.hashicorp.com/${key}`, value])),
  };
  const object = { metadata, spec: { containers: [{ name: "app", volumeMounts: [ACCOUNT] }] } };
  return JSON.stringify({ request: { uid: "7", operation: "CREATE", kind: { kind: "Pod" }, object, ...more } });
}

describe("the webhook", () => {
  async function start() {
    const [metrics, log] = [new MetricsRegistry(), [] as string[]];
    const logger = new SinkLogger((_level, message) => log.push(message), {});
    const { url } = await serve(admissionHandler({ settings: () => SETTINGS, logger, metrics }));
    const post = (body: string, path = "/mutate?timeout=5s") => fetch(url + path, { method: "POST", body });
    return { url, post, log, metrics: () => metricsText([metrics.snapshot()]) };
  }

  const patched = { allowed: true, patchType: "JSONPatch", patch: expect.stringMatching(/^W3si/) };
  const refused = (code: number) => ({ allowed: false, status: { code, message: expect.any(String) } });

  it.each([
    ["a pod that asks for the agent", reviewOf(), "injected", { ...patched, warnings: [] }, []],
    [
      "an unknown annotation",
      reviewOf({ "agent-unknown": "1" }),
      "injected",
      { ...patched, warnings: [expect.stringContaining("agent-unknown")] },
      ["admitted a pod with warnings"],
    ],
    ["a pod that does not ask", reviewOf({ "agent-inject": "false" }), "skipped", { allowed: true }, []],
    ["an update", reviewOf({}, { operation: "UPDATE" }), "skipped", { allowed: true }, []],
    ["another kind", reviewOf({}, { kind: { kind: "Job" } }), "skipped", { allowed: true }, []],
    ["an invalid annotation", reviewOf({ "agent-inject": "perhaps" }), "refused", refused(400), ["refused a pod"]],
    ["a review without a pod", reviewOf({}, { object: null }), "refused", refused(500), ["refused a pod"]],
  ])("answers %s with an AdmissionReview", async (_, review, result, response, lines) => {
    const { post, log, metrics } = await start();
    const answer = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response: { uid: "7", ...response } };
    expect([await (await post(review)).json(), log]).toEqual([answer, lines]);
    expect(metrics()).toContain(`{result="${result}"} 1\n`);
  });

  it("refuses other requests, and a review of more than 4 MiB", async () => {
    const { url, post } = await start();
    const sized = (bytes: number) => post(reviewOf().padEnd(bytes));
    const answers = [
      fetch(`${url}/mutate`),
      post(reviewOf(), "/other"),
      post("{"),
      post("{}"),
      sized(4 << 20),
      sized((4 << 20) + 1),
    ];
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual([404, 404, 400, 400, 200, 400]);
  });
});

describe("the injector", () => {
  const CA = "-----BEGIN CERTIFICATE-----";

  async function start(caText: string | undefined, more: Partial<InjectorOptions> = {}) {
    const [api, cluster, port] = [new MemoryApi(), new ModelCluster(), await freePort()];
    // TLS checks the certificate against the real time.
    cluster.time.jumpWall(Date.now() - cluster.time.wallMs());
    const caCertFile = join(temporaryDirectory(), "ca.crt");
    if (caText !== undefined) writeFileSync(caCertFile, caText);
    const own = {
      listenAddress: `127.0.0.1:${port}`,
      caCertFile,
      certificateLifetimeMs: 86_400_000,
      parts: cluster.parts,
    };
    const options = { ...SETTINGS, ...(await serveApi(api)), ...own, ...more };
    const program = await startInProcess(
      (frame) => runInjector({ ...frame, ...options }),
      "cannot keep the certificate current",
    );
    return { api, cluster, program, port, caCertFile };
  }

  it("is ready once its certificate is in the webhook's bundle, and gives each pod the present CA", async () => {
    const { api, cluster, program, port, caCertFile } = await start(`${CA}first`);
    await cluster.pass(1);
    expect(await program.health("/readyz")).toBe("503 not ready\n");
    const url = `https://127.0.0.1:${port}/mutate`;
    api.objects.push(
      objectOf("MutatingWebhookConfiguration", { name: "injector" }, { webhooks: [{ clientConfig: { url } }] }),
    );
    await until(() => cluster.pass(1).then(async () => (await program.health("/readyz")) === "200 ok\n"));
    expect(program.log.filter((line) => line.startsWith("warn"))).toEqual([
      expect.stringContaining("there is no Mutating"),
    ]);
    expect(api.objects.find(({ kind }) => kind === "Secret")?.metadata).toMatchObject({
      namespace: "strongroom",
      name: "injector",
    });
    expect(await program.health("/metrics")).toMatch(/expiry_timestamp_seconds \d{10}\n/);

    writeFileSync(caCertFile, `${CA}second`);
    const ca = atob(/"caBundle":"([^"]+)"/.exec(JSON.stringify(api.objects))?.[1] ?? "");
    const sent = request(url, { method: "POST", ca, agent: false }).end(reviewOf());
    const [answer] = (await once(sent, "response")) as [IncomingMessage];
    const { response } = (await json(answer)) as { response: { patch: string } };
    expect(atob(response.patch)).toContain(`${CA}second`);
  });

  it.each([
    [undefined, "cannot read its -ca-cert"],
    ["text", "must contain certificates in PEM"],
    [`${CA} PRIVATE KEY`, "and no key"],
  ])("does not start with the CA file %j", async (text, message) => {
    await expect(start(text)).rejects.toThrow(message);
  });

  it("does not start on a port that is taken", async () => {
    const taken = new URL((await serve(() => {})).url).host;
    for (const more of [{ listenAddress: taken }, { healthAddress: taken }]) {
      await expect(start(CA, more)).rejects.toThrow(`cannot listen on ${taken}`);
    }
  });
});
