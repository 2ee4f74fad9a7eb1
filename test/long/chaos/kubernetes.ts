/**
 * `npm run long -- chaos:kubernetes [--secrets N] [--rounds N]`: writes secrets while the controller, the leader of
 * Strongroom and the API server are killed in turn. Exit code 1 if a Secret was emptied, went back to an older value or
 * did not converge, or if a database user was issued or lost.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import {
  ControllerProcess,
  ControlPlane,
  installController,
  type KubeSecret,
  SECRETS,
  Tenant,
  trustCluster,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { startService } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { mountDatabase } from "./database-users.ts";

const BASE_PORT = 24_500;
const CONVERGENCE_MS = 120_000;
const POLICY = `
path "secret/data/*" { capabilities = ["read"] }
path "database/creds/reader" { capabilities = ["read"] }`;

const { values } = parseArgs({
  options: { secrets: { type: "string", default: "50" }, rounds: { type: "string", default: "9" } },
});
const names = Array.from({ length: Number(values.secrets) }, (_, i) => `app-${i}`);
const rounds = Number(values.rounds);
if (!(names.length >= 1 && rounds >= 1)) throw new Error("--secrets and --rounds must be at least 1");

await using stack = new AsyncDisposableStack();
const probe = (port: number) => new PostgresClient(() => port).query("SELECT 1");
const service = stack.adopt(await startService("postgres", probe), (started) => started.stop());
const postgres = new PostgresClient(() => service.port);
const plane = stack.adopt(await ControlPlane.start(), (started) => started.stop());
const directory = mkdtempSync(join(tmpdir(), "strongroom-kubernetes-"));
const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: BASE_PORT });
stack.defer(() => cluster.close());
await cluster.up();
await mountDatabase({ cluster, postgres });
const vault = vaultOf(cluster);
await trustCluster(vault, plane, POLICY);
const kubeconfig = await installController(plane);
const shop = await Tenant.create(plane, vault, "shop");

const written = new Map<string, number>();
const seen = new Map<string, number>();
const violations = new Set<string>();
let count = 0;

async function write(name: string): Promise<void> {
  const n = ++count;
  await eventually(() => vault.write(`secret/data/${name}`, { data: { n } }));
  written.set(name, n);
}

/** Checks all Secrets, and returns true if each has the last value. */
async function inspect(): Promise<boolean> {
  const found = new Map<string, number>();
  for await (const { items } of plane.api.pages<KubeSecret>(SECRETS, { namespace: shop.namespace })) {
    for (const { metadata, data } of items) found.set(metadata.name, Number(atob(data?.["n"] ?? "")));
  }
  for (const name of names) {
    const n = found.get(name) ?? 0;
    if (n < (seen.get(name) ?? 0)) violations.add(`${name} went from ${seen.get(name)} to ${n || "nothing"}`);
    seen.set(name, n);
  }
  return isDeepStrictEqual(seen, written);
}

const credential = async () => ({ secret: await shop.data("db"), users: await postgres.users() });
const startController = () => ControllerProcess.start(kubeconfig, ["-lease-seconds=5"]);

for (const name of names) {
  await write(name);
  await shop.addExternalSecret(name, { dataFrom: [{ extract: { key: name } }] });
}
await shop.add("VaultDynamicSecret", "db", { spec: { provider: shop.provider, path: "database/creds/reader" } });
await shop.addExternalSecret("db", {
  dataFrom: [{ sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name: "db" } } }],
});
let controller = await startController();
stack.defer(async () => void (await controller.stop()));
const patience = { timeoutMs: CONVERGENCE_MS, explain: () => controller.log };
await until(async () => (await inspect()) && (await shop.data("db")) !== undefined, patience);
const first = await credential();

const FAULTS = Object.entries({
  async controller() {
    await controller.stop("SIGKILL");
    controller = await startController();
  },
  async leader() {
    const leader = await cluster.leader();
    await cluster.kill(leader);
    await sleep(2000);
    await cluster.restart(leader);
    await cluster.openNode(leader);
  },
  "API server": () => plane.killApiServer(() => sleep(2000)),
});

for (let round = 0; round < rounds; round++) {
  const [victim, inject] = FAULTS[round % FAULTS.length] ?? [];
  const over = new AbortController();
  const writing = (async () => {
    while (!over.signal.aborted) {
      await write(names[count % names.length] ?? "");
      // The API server may be away.
      await inspect().catch(() => undefined);
      await sleep(50);
    }
  })();
  await sleep(500);
  await inject?.();
  over.abort();
  await writing;
  const healedMs = performance.now();
  await until(inspect, patience);
  const seconds = ((performance.now() - healedMs) / 1000).toFixed(1);
  process.stdout.write(`killed the ${victim}: ${count} writes so far, converged ${seconds} s after its return\n`);
  if (!isDeepStrictEqual(await credential(), first)) violations.add(`the database user changed in round ${round}`);
}
for (const violation of violations) process.stdout.write(`VIOLATION: ${violation}\n`);
process.stdout.write(
  `Secrets emptied or set back, users issued or lost: ${violations.size === 0 ? "none" : "see above"}\n`,
);
process.exitCode = violations.size === 0 ? 0 : 1;
