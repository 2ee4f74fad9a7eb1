/** Times `strongroom kubernetes check` as a process, on a real control plane and on a folder with the same objects. */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import {
  ControlPlane,
  installController,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { stringify } from "yaml";
import { builtPackage } from "./built-package.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

const run = promisify(execFile);

type Sizes = Readonly<Record<"objects" | "stores", number>>;

export async function kubernetesCheckBench(args: readonly string[]): Promise<void> {
  const { port, json, runs, ...sizes } = benchOptions(args, {
    objects: [5000, "ExternalSecrets, each with its own Secret and KV secret"],
    stores: [20, "namespaces, each with a SecretStore"],
    runs: [3, "runs of each check"],
    port: [25_450, "first port of the cluster"],
    json: ["bench/results/kubernetes-check.json", "where the figures are written"],
  });
  const launcher = builtPackage();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-check-bench-"));
  await using stack = new AsyncDisposableStack();
  const cluster = await LocalCluster.create({ launcher, directory, temporary: true, nodes: 3, basePort: port });
  stack.defer(() => cluster.close());
  await cluster.up();
  const plane = stack.adopt(await ControlPlane.start(), (started) => started.stop());
  await installController(plane);
  const vault = vaultOf(cluster);
  const folder = join(plane.folder, "manifests");
  mkdirSync(folder);
  await fill({ plane, vault, folder }, sizes);

  const env = {
    PATH: process.env["PATH"],
    KUBECONFIG: plane.kubeconfig,
    VAULT_ADDR: vault.address,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  const time = async (paths: readonly string[]): Promise<number> => {
    const seconds = [];
    for (let i = 0; i < runs; i++) {
      const startedMs = performance.now();
      const { stdout } = await run(process.execPath, [launcher, "kubernetes", "check", ...paths], {
        env,
        maxBuffer: 2 ** 28,
      });
      seconds.push((performance.now() - startedMs) / 1000);
      if (!stdout.includes(`: ${sizes.objects} unchanged.`))
        throw new Error(`not all were compared:\n${stdout.slice(-999)}`);
    }
    return median(seconds);
  };
  const figures = { clusterSeconds: await time([]), folderSeconds: await time([folder]) };
  for (const [name, value] of Object.entries(figures)) {
    process.stdout.write(`${name.padEnd(20)}${value.toFixed(1).padStart(10)}\n`);
  }
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, ...sizes, ...figures }, undefined, 2)}\n`);
}

/** Every fifth object has a template. The folder gets a file for each, with its Secret. */
async function fill({ plane, vault, folder }: { plane: ControlPlane; vault: Vault; folder: string }, sizes: Sizes) {
  await trustCluster(vault, plane, 'path "secret/data/*" { capabilities = ["read"] }');
  const fillOne = async (_: unknown, store: number): Promise<void> => {
    const namespace = `tenant-${store}`;
    const tenant = await Tenant.create(plane, vault, namespace);
    writeFileSync(join(folder, `${namespace}.json`), JSON.stringify(await tenant.get("SecretStore", "main")));
    for (let i = store; i < sizes.objects; i += sizes.stores) {
      const [name, password] = [`app-${i}`, crypto.randomUUID()];
      const template = { data: { user: "{{ .user }}", password: "{{ .password | trim }}" } };
      const spec = {
        secretStoreRef: { name: "main" },
        dataFrom: [{ extract: { key: name } }],
        ...(i % 5 === 0 && { target: { template } }),
      };
      const annotations = { "strongroom.io/owner": `ExternalSecret/${name}` };
      const secret = {
        metadata: { name, namespace, annotations },
        data: { user: btoa(name), password: btoa(password) },
      };
      await Promise.all([
        vault.write(`secret/data/${name}`, { data: { user: name, password } }),
        tenant.addExternalSecret(name, spec),
        tenant.add("Secret", name, secret),
      ]);
      const manifests = [
        { apiVersion: "external-secrets.io/v1", kind: "ExternalSecret", metadata: { name, namespace }, spec },
        { apiVersion: "v1", kind: "Secret", ...secret },
      ];
      writeFileSync(join(folder, `${name}.yaml`), manifests.map((manifest) => stringify(manifest)).join("---\n"));
    }
  };
  await Promise.all(Array.from({ length: sizes.stores }, fillOne));
}
