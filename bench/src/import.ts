/** `npm run bench -- import`: the time of the last import from OpenBao, after a small part of the secrets has changed. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { peerCommand } from "@strongroom/test/peers";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";

const STRONGROOM = fileURLToPath(new URL("../../bin/strongroom", import.meta.url));

export async function importBench(args: readonly string[]): Promise<void> {
  const { secrets, versions, changed, json, ...values } = benchOptions(args, {
    secrets: ["2500,10000", "the sizes of the mounts, each of which is imported by itself"],
    versions: [5, "of each secret"],
    changed: [1, "percent of the secrets get a new version before the last import"],
    "base-port": [18_960, "first of the servers' ports"],
    json: ["bench/results/import.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 1, basePort: values["base-port"] });
  const listen = `127.0.0.1:${values["base-port"] + 15}`;
  const options = ["server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token", `-dev-listen-address=${listen}`];
  const bao = spawn(peerCommand("OpenBao")[0], options, { stdio: "ignore" });
  const post = async (path: string, body: object): Promise<void> => {
    // OpenBao refuses requests while it starts, and while it prepares a new mount.
    for (let attempt = 1; ; attempt++) {
      const request = { method: "POST", headers: { "X-Vault-Token": "root" }, body: JSON.stringify(body) };
      const response = await fetch(`http://${listen}/v1/${path}`, request).catch(() => undefined);
      const text = await response?.text();
      if (response?.ok) return;
      if (attempt === 100) throw new Error(`${path}: ${response?.status} ${text}`);
      await sleep(300);
    }
  };
  const imported = async (...flags: readonly string[]): Promise<{ seconds: number; unchanged: number }> => {
    const here = { VAULT_ADDR: cluster.connection(0).address.origin, VAULT_CACERT: cluster.caCertificateFile };
    const env = { ...process.env, ...here, VAULT_TOKEN: cluster.rootToken, VAULT_REMOTE_TOKEN: "root" };
    const startMs = performance.now();
    const { stdout } = await promisify(execFile)(STRONGROOM, ["import", "-format=json", ...flags, `http://${listen}`], {
      env,
    });
    const { data } = JSON.parse(stdout) as { readonly data: { readonly unchanged: number } };
    return { seconds: Math.round((performance.now() - startMs) / 100) / 10, unchanged: data.unchanged };
  };
  try {
    await cluster.up();
    const figures = [];
    for (const count of secrets.split(",").map(Number)) {
      const mount = `kv-${count}`;
      const write = (i: number, version: number): Promise<void> =>
        post(`${mount}/data/app-${i}/db`, { data: { password: `${i}-${version}`.padEnd(32, "x") } });
      await post(`sys/mounts/${mount}`, { type: "kv-v2" });
      for (let version = 1; version <= versions; version++) await inParallel(count, (i) => write(i, version));
      const first = await imported(`-only=${mount}`, "-rate=0");
      await inParallel(Math.ceil((count * changed) / 100), (i) => write(i, versions + 1));
      const last = await imported(`-only=${mount}`, "-replace");
      figures.push({
        secrets: count,
        firstSeconds: first.seconds,
        lastSeconds: last.seconds,
        unchanged: last.unchanged,
      });
      process.stdout.write(
        `${count} secrets: first import ${first.seconds} s without a limit, last import ${last.seconds} s at the default rate, ${last.unchanged} unchanged\n`,
      );
    }
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, versions, changedPercent: changed, figures }, undefined, 2)}\n`);
  } finally {
    if (bao.kill()) await once(bao, "exit");
    await cluster.close();
  }
}
