/** `npm run long -- arm64`: runs a node from the archive for Linux on arm64 under QEMU, with a restart. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempDisposableSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { freePort } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { run, start } from "../install/command.ts";
import { released } from "../install/ways.ts";

const PACKAGES = ["qemu-user", "libc6-arm64-cross", "libstdc++6-arm64-cross", "libatomic1-arm64-cross"];
const LIBRARIES = "/usr/aarch64-linux-gnu";
const PATIENCE = { timeoutMs: 300_000 };

const root = resolve(import.meta.dirname, "../../..");
using folder = mkdtempDisposableSync(join(tmpdir(), "strongroom-arm64-"));
const cwd = folder.path;
await run(join(root, "test/programs/install.sh"), ["qemu-aarch64", ...PACKAGES]);
await run("tar", ["-xzf", await released(root, /-linux-arm64\.tar\.gz$/), "--strip-components=1"], { cwd });

// Registering QEMU with the kernel would change this machine. So a script takes Node's place, also for Node's own use.
const node = join(cwd, "lib/node");
renameSync(node, `${node}.arm64`);
writeFileSync(`${node}.cjs`, `process.execPath = ${JSON.stringify(node)};\n`);
writeFileSync(node, `#!/bin/sh\nexec qemu-aarch64 -L ${LIBRARIES} "$0.arm64" --require "$0.cjs" "$@"\n`, {
  mode: 0o755,
});
assert.equal(await run(node, ["-p", "process.arch"]), "arm64\n");

const address = `127.0.0.1:${await freePort()}`;
const configuration = {
  storage: { raft: { path: join(cwd, "data") } },
  listener: { tcp: { address, tls_disable: true } },
  api_addr: `http://${address}`,
  workers: 1,
};
writeFileSync(join(cwd, "node.json"), JSON.stringify(configuration));
const command = join(cwd, "bin/strongroom");
const env: Record<string, string> = { HOME: cwd, VAULT_ADDR: configuration.api_addr };
const strongroom = (line: string, input = ""): Promise<string> => run(command, line.split(" "), { env, input });
const health = async (): Promise<number> => (await fetch(`http://${address}/v1/sys/health`)).status;

/** Starts the node, calls `work` once it listens, and stops it. */
async function withNode(work: () => Promise<void>): Promise<void> {
  const server = start(command, ["server", "-config=node.json"], { cwd, env });
  const ended = once(server, "exit");
  server.stdout?.resume();
  server.stderr?.pipe(process.stderr);
  try {
    await Promise.race([eventually(health, PATIENCE), ended.then(() => assert.fail("The node has ended."))]);
    await work();
  } finally {
    server.kill("SIGTERM");
    await ended;
  }
  assert.deepEqual(await ended, [0, null], "the node stops on SIGTERM");
}

/** Repeats a step, because under emulation a node's first calls can time out. */
const patiently = (step: () => Promise<unknown>): Promise<void> => eventually(step, PATIENCE);

let share = "";
async function unseal(): Promise<void> {
  assert.equal(await health(), 503, "the node is sealed");
  await patiently(() => strongroom("operator unseal -", share));
  await patiently(async () => assert.equal(await health(), 200));
}

await withNode(async () => {
  const keys = JSON.parse(await strongroom("operator init -key-shares=1 -key-threshold=1 -format=json")) as {
    readonly unseal_keys_b64: readonly [string];
    readonly root_token: string;
  };
  [share] = keys.unseal_keys_b64;
  env["VAULT_TOKEN"] = keys.root_token;
  await unseal();
  await strongroom("secrets enable -path=secret kv-v2");
  await patiently(() => strongroom("kv put secret/app user=alice"));
});
await withNode(async () => {
  await unseal();
  await patiently(async () => assert.equal(await strongroom("kv get -field=user secret/app"), "alice"));
});
process.stdout.write("✓ arm64: a node started, was unsealed, and served a secret after a restart\n");
