/**
 * `npm run bench -- change-log`: the first page of `kv log` in folders with many versions, and a revert there. In the protected
 * folder each version has the row of its change. One node over TLS.
 */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { present } from "@strongroom/runtime";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { markdownTable } from "./table.ts";

const PAGE = 50;

export async function changeLogBench(args: readonly string[]): Promise<void> {
  const { versions, secrets, json, ...values } = benchOptions(args, {
    versions: [100_000, "of each folder"],
    secrets: [10_000, "of each folder"],
    "base-port": [18_700, "first of the node's ports"],
    json: ["bench/results/change-log.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  await using stack = new AsyncDisposableStack();
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 1, basePort: values["base-port"] });
  stack.defer(() => cluster.close());
  await cluster.up();
  const { grpcAddress: address } = present(cluster.nodes[0], "there is a node");
  const caCert = readFileSync(cluster.caCertificateFile, "utf8");
  const root = await StrongroomClient.connect({ address, discover: false, token: cluster.rootToken, caCert });
  stack.defer(() => root.close());
  await root.logical.write("secret/config", { max_versions: Math.ceil(versions / secrets) + 1 });
  await root.logical.write("identity/group", { name: "approvers" });
  await root.logical.write("sys/protections/secret/protected", { approvers: ["approvers"], direct: ["policy:root"] });
  const figures: (readonly [string, number, number, number])[] = [];
  for (const folder of ["plain", "protected"]) {
    const put = (number: number) =>
      root.kv("secret").put(`${folder}/${number % secrets}`, { password: `value ${number}` });
    await inParallel(versions, put);
    figures.push([folder, ...(await measure(root, `secret/${folder}/`))]);
  }
  const header = [`${versions} versions of ${secrets} secrets`, "first page, ms", "next page, ms", "revert, ms"];
  process.stdout.write(`${markdownTable(header, figures)}\n`);
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, versions, secrets, figures }, undefined, 2)}\n`);
}

async function measure(root: StrongroomClient, path: string): Promise<readonly [number, number, number]> {
  const page = async (after: string) => {
    const response = await root.logical.read<{ changes: readonly { id: string }[]; next: string }>("sys/changes", {
      query: { path, after },
    });
    const { changes, next } = present(response, "the log exists").data;
    assert.ok(changes.length >= PAGE);
    return { id: present(changes[0], "a page has changes").id, next };
  };
  const [first, firstMs] = await timed(() => page(""));
  const [, nextMs] = await timed(() => page(first.next));
  const [, revertMs] = await timed(() => root.logical.write("sys/revert", { change: first.id }));
  return [firstMs, nextMs, revertMs];
}

async function timed<T>(work: () => Promise<T>): Promise<readonly [T, number]> {
  const startMs = performance.now();
  const result = await work();
  return [result, Math.round(performance.now() - startMs)];
}
