/**
 * Measures the controller between three nodes and a real control plane: the time from a KV write to the changed Secret,
 * its memory, and what it does while nothing changes and when it restarts.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import {
  ControllerProcess,
  ControlPlane,
  installController,
  type KubeSecret,
  SECRETS,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";

const SYNC_LIMIT_MS = 300_000;

export async function kubernetesBench(args: readonly string[]): Promise<void> {
  const { port, json, launcher, ...sizes } = benchOptions(args, {
    secrets: [1000, "ExternalSecrets, each with its own KV secret"],
    stores: [10, "namespaces, each with a SecretStore"],
    writes: [100, "writes that are timed"],
    idle: [20, "seconds without a change"],
    launcher: ["", "the command strongroom of a package, in place of the sources"],
    port: [25_400, "first port of the cluster"],
    json: ["bench/results/kubernetes.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-kubernetes-bench-"));
  await using stack = new AsyncDisposableStack();
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: port });
  stack.defer(() => cluster.close());
  await cluster.up();
  const plane = stack.adopt(await ControlPlane.start(), (started) => started.stop());
  const kubeconfig = await installController(plane);
  const vault = vaultOf(cluster);
  await fill(plane, vault, sizes);

  const start = async (): Promise<{ controller: ControllerProcess; seconds: number }> => {
    const startedMs = performance.now();
    const controller = await ControllerProcess.start(kubeconfig, [], launcher || undefined);
    stack.defer(async () => void (await controller.stop()));
    const isSynced = async (): Promise<boolean> =>
      (await controller.metric('external_secrets{ready="true"}')) === sizes.secrets &&
      (await controller.metric('requests{kind="read"}')) >= sizes.secrets;
    while (!(await isSynced())) {
      if (performance.now() - startedMs > SYNC_LIMIT_MS) throw new Error(`not synchronized:\n${controller.log}`);
      await sleep(200);
    }
    return { controller, seconds: (performance.now() - startedMs) / 1000 };
  };
  const { controller, seconds: firstSyncSeconds } = await start();
  const latenciesMs = await measureLatencies(plane, vault, sizes);
  const [readsBefore, cpuBefore] = [await controller.metric('requests{kind="read"}'), processCpuUs(controller.pid)];
  await sleep(sizes.idle * 1000);
  const idleReads = (await controller.metric('requests{kind="read"}')) - readsBefore;
  const idleCpuPercent = (processCpuUs(controller.pid) - cpuBefore) / sizes.idle / 10_000;
  const { residentMib, peakMib } = processMemory(controller.pid);
  await controller.stop();
  const restarted = await start();
  await sleep(3000);
  const figures = {
    firstSyncSeconds,
    medianMs: median(latenciesMs),
    slowestMs: Math.max(...latenciesMs),
    residentMib,
    peakMib,
    idleReads,
    idleCpuPercent,
    restartSeconds: restarted.seconds,
    writesAfterRestart: await restarted.controller.metric("secret_writes"),
  };
  for (const [name, value] of Object.entries(figures)) {
    process.stdout.write(`${name.padEnd(20)}${value.toFixed(1).padStart(10)}\n`);
  }
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, ...sizes, ...figures }, undefined, 2)}\n`);
}

type Sizes = Readonly<Record<"secrets" | "stores" | "writes", number>>;

async function fill(plane: ControlPlane, vault: Vault, { secrets, stores }: Sizes): Promise<void> {
  await trustCluster(vault, plane, 'path "secret/data/*" { capabilities = ["read"] }');
  const fillOne = async (_: unknown, store: number): Promise<void> => {
    const tenant = await Tenant.create(plane, vault, `tenant-${store}`);
    for (let i = store; i < secrets; i += stores) {
      await vault.write(`secret/data/app-${i}`, { data: { user: `app-${i}`, password: crypto.randomUUID() } });
      // The short interval shows that a watched secret is not polled.
      await tenant.addExternalSecret(`app-${i}`, {
        refreshInterval: "5s",
        dataFrom: [{ extract: { key: `app-${i}` } }],
      });
    }
  };
  await Promise.all(Array.from({ length: stores }, fillOne));
}

/** Times each write from its start until a watch of the API server reports the new value. */
async function measureLatencies(plane: ControlPlane, vault: Vault, { secrets, writes }: Sizes): Promise<number[]> {
  const latenciesMs = [];
  let resourceVersion = "";
  for await (const page of plane.api.pages(SECRETS, { metadataOnly: true })) resourceVersion = page.resourceVersion;
  const events = plane.api.watch<KubeSecret>(SECRETS, { resourceVersion }, AbortSignal.timeout(SYNC_LIMIT_MS));
  for (let i = 0; i < writes; i++) {
    const password = crypto.randomUUID();
    const startedMs = performance.now();
    const written = vault.write(`secret/data/app-${(i * 7) % secrets}`, { data: { password } });
    for (let seen: string | undefined; seen !== btoa(password); ) {
      const { done, value } = await events.next();
      if (done) throw new Error("the watch of the API server has ended: try fewer writes");
      seen = value.object.data?.["password"];
    }
    latenciesMs.push(performance.now() - startedMs);
    await written;
  }
  await events.return(undefined);
  return latenciesMs;
}
