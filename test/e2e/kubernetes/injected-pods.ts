/** Tests of reloads and warnings, as part of the run of `helm-install.test.ts`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { ControlPlane } from "@strongroom/kubernetes/testing";
import { freePort } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import type { Release } from "./helm-release.ts";
import type { Pod } from "./pod-processes.ts";

interface Setting<Template> {
  readonly plane: ControlPlane;
  /** Its injector runs, and the role `web` may read `secret/shop/`. */
  readonly release: Release;
  readonly template: (annotations: object) => Template;
  readonly createPod: (template: Template) => Promise<Pod>;
}

export function testInjectedPods<Template extends { metadata: object; spec: object }>(
  setting: () => Setting<Template>,
): void {
  it("reloads an application that starts after the agent, by a signal and by a request", async () => {
    const { release, template, createPod } = setting();
    const [port, name] = [await freePort(), `app-${crypto.randomUUID()}`];
    const contents = '{{ env "NAMESPACE" }} {{ with secret "secret/data/shop/reloaded" }}{{ .Data.data.n }}{{ end }}';
    await release.asRoot(["kv", "put", "secret/shop/reloaded", "n=1"]);
    const pod = await createPod(
      template({
        role: "web",
        "agent-inject-template-a": contents,
        "agent-inject-command-a": `pkill -HUP ${name}`,
        "agent-inject-template-b": contents,
        "strongroom.io/reload-url-b": `http://127.0.0.1:${port}/reload`,
      }),
    );
    expect(pod.spec).toMatchObject({ shareProcessNamespace: true });
    const agent = await release.start(pod, { container: pod.spec.initContainers?.[0] });
    await until(() => agent.passes("startupProbe"), { explain: () => agent.log });
    const script = `const load = (by, file) => console.log(by, fs.readFileSync(process.argv[1] + file, "utf8"));
      process.on("SIGHUP", () => load("signal", "/a"));
      http.createServer((request, response) => response.end(load(request.method, "/b")))
        .listen(${port}, "127.0.0.1", () => console.log("listening"));`;
    const application = spawn(process.execPath, ["-e", script, agent.path("/vault/secrets")], { argv0: name });
    onTestFinished(() => void application.kill());
    await once(application.stdout, "data");
    let loaded = "";
    application.stdout.on("data", (data: Buffer) => {
      loaded += data.toString();
    });
    await release.asRoot(["kv", "put", "secret/shop/reloaded", "n=2"]);
    await expect.poll(() => loaded.trim().split("\n").sort()).toEqual(["POST shop 2", "signal shop 2"]);
    expect(agent.log).not.toMatch(/failed|no process/);
    expect(await agent.end("SIGTERM")).toBe(0);
  });

  it("admits a pod whose annotations only tune Vault's agent, with a warning", async () => {
    const { plane, release, template } = setting();
    const { metadata, spec } = template({
      role: "web",
      "go-max-procs": "1",
      "agent-limits-mem": "64Mi",
      "agent-limits-cpu": ".5",
    });
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: "tuned" }, spec };
    const creating = plane.kubectl(["create", "-nshop", "--warnings-as-errors", "-f-"], JSON.stringify(pod));
    await expect(creating).rejects.toThrow("Warning: vault.hashicorp.com/go-max-procs has no effect");
    expect(await release.object<Pod>("pod/tuned", "-nshop")).toMatchObject({
      spec: { initContainers: [{ resources: { requests: { memory: "64Mi" }, limits: { cpu: "500m" } } }] },
    });
  });
}
