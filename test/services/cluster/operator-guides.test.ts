/** An operator builds the production cluster of the manual, and types the examples of other guides into it. The tests run in order. */

import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { type RunOptions, run } from "@strongroom/cli/testing";
import { present } from "@strongroom/runtime";
import { parseServerConfig } from "@strongroom/server/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { argumentsOf, blocksOf, exampleOf, replaced, runScript, shapeOf, stepOf } from "../docs/guide.ts";
import { stepsIn } from "../docs/shell-session.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const PRODUCTION = "operate/production.md";
const PASSWORD = "Ana's password";
const basePort = portBlock({ nodes: 3 });
const directory = mkdtempSync(join(tmpdir(), "strongroom-production-"));
const folder = join(directory, "operator");
let cluster: LocalCluster;
let recoveryKeys: readonly string[] = [];

const node = (index: number) => present(cluster.nodes[index], "the cluster has three nodes");
const connection = (index = 0) => ({ VAULT_ADDR: node(index).apiAddress, VAULT_CACERT: cluster.caCertificateFile });
const type = (script: string, input = "") => runScript(script, { folder, input, environment: connection() });
const command = (line: string, index = 0, options: RunOptions = {}) =>
  run(argumentsOf(line), { ...options, environment: { ...connection(index), HOME: folder } });

/** Returns the page's configuration for one node, with a key in a file in place of AWS KMS. */
function configurationOf(index: number): string {
  const { id, dataDir, configFile, apiAddress, clusterAddress, grpcAddress } = node(index);
  const [{ tcp }] = JSON.parse(readFileSync(configFile, "utf8")).listener;
  const shown = exampleOf(PRODUCTION, {}, 1);
  const own = replaced(shown, {
    'api_addr     = "https://node-0.example.org:8200"\ncluster_addr = "node-0.example.org:8201"': `api_addr = "${apiAddress}"\ncluster_addr = "${clusterAddress}"`,
    'node_id = "node-0"': `node_id = "${id}"`,
    ...Object.fromEntries(cluster.nodes.map((each) => [`https://${each.id}.example.org:8200`, each.apiAddress])),
    "/var/lib/strongroom": dataDir,
    "/etc/strongroom/tls/ca.crt": cluster.caCertificateFile,
    "/etc/strongroom/tls/node.crt": tcp.tls_cert_file,
    "/etc/strongroom/tls/node.key": tcp.tls_key_file,
    "0.0.0.0:8200": tcp.address,
    "0.0.0.0:8201": clusterAddress,
    "0.0.0.0:8202": grpcAddress,
    [shown.slice(shown.indexOf('seal "awskms"'))]: exampleOf("operate/seals.md", { "/run/secrets": directory }),
  });
  return `${own}${exampleOf("operate/budgets.md")}workers = 1\n${/^ui /m.test(own) ? "" : "ui = true"}`;
}

beforeAll(async () => {
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort() });
  mkdirSync(folder);
  writeFileSync(join(directory, "strongroom-seal"), "61".repeat(32));
  mkdirSync(join(directory, "first/config"), { recursive: true });
  for (const { index, configFile } of cluster.nodes) writeFileSync(configFile, configurationOf(index));
  copyFileSync(node(0).configFile, join(directory, "first/config/strongroom.hcl"));
  await Promise.all(cluster.nodes.map(({ index }) => cluster.startNode(index)));
}, 180_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

describe("the guides of an operator", { timeout: 180_000 }, () => {
  it("build a cluster with a configuration of their own", async () => {
    expect(parseServerConfig(exampleOf(PRODUCTION, {}, 1)).warnings).toEqual([]);
    const [shown = ""] = blocksOf(PRODUCTION, { heading: "Your own configuration" });
    const flags = `-dir=${join(directory, "first")} -backups=${join(directory, "backups")} -yes`;
    const setUp = replaced(shown.trim(), { "sudo ": "", "/etc/strongroom/tls/ca.crt": cluster.caCertificateFile });
    const printed = await type(`${setUp} ${flags}`, PASSWORD);
    recoveryKeys = printed.match(/(?<=^Recovery Key \d\D*: )\S+/gm) ?? [];
    expect(recoveryKeys, printed).toHaveLength(5);
    await type(/strongroom login .*/.exec(printed)?.[0] ?? "", PASSWORD);
    const voters = async () => (await command("strongroom operator raft list-peers")).out.match(/ true +false /g);
    await expect.poll(voters, { timeout: 120_000, interval: 500 }).toHaveLength(3);
  });

  it("turn read leases on", async () => {
    for (const { command: line, output } of stepsIn(exampleOf("operate/read-leases.md"))) {
      const afterReads = async () => {
        for (const index of [0, 2]) await command("strongroom token lookup", index);
        return shapeOf((await command(line)).out);
      };
      await expect.poll(afterReads).toEqual(shapeOf(output));
    }
  });

  it("show the progress of a ceremony", async () => {
    const { command: line, output } = stepOf("operate/ceremonies.md");
    const started = command(line, 0, { interactive: true });
    const running = async () => (await command("strongroom read -format=json sys/ceremony")).out;
    await expect.poll(running).toContain("generate-root");
    const joining = `strongroom ceremony join ${/"id": "([^"]+)"/.exec(await running())?.[1]}`;
    const [first = "", ...others] = recoveryKeys.slice(0, 3);
    const wrong = Buffer.from(first, "base64").fill(0, 4, 8).toString("base64");
    const shares = [wrong, first, ...others];
    const custodian = { interactive: true, typed: () => shares.shift() ?? "" };
    while (shares.length > 0) expect(await command(joining, 0, custodian)).toMatchObject({ code: 0 });
    // The view redraws itself, so the output has each of its states.
    const views = stripVTControlCharacters((await started).out).replaceAll("\r", "");
    expect(shapeOf(views)).toEqual(expect.arrayContaining(shapeOf(output)));
  });

  it("say truly that a change of leader ends a ceremony, also if that leader returns", async () => {
    const lead = async (index: number) => {
      await command(`strongroom operator raft transfer-leader node-${index}`);
      await expect.poll(() => cluster.leader(), { timeout: 60_000 }).toBe(index);
    };
    const attempt = async () => (await command("strongroom operator generate-root -status -format=json")).out;
    await lead(0);
    await command("strongroom operator generate-root -init");
    expect(await attempt()).toMatch(/"started": true/);
    await lead(1);
    await lead(0);
    await expect.poll(attempt).toMatch(/"started": false/);
  });

  it("list a sealed member, and diagnose it", async () => {
    await command("strongroom operator raft transfer-leader node-0");
    await command("strongroom operator seal", 2);
    const members = stepOf("operate/members.md");
    // The members are listed in the order in which they have joined.
    const listed = async () => shapeOf((await command(members.command)).out).sort();
    await expect.poll(listed).toEqual(shapeOf(members.output).sort());

    const diagnosis = stepOf("operate/repair.md", { "-config=/etc/strongroom": `-config=${node(2).configFile}` });
    const { out } = await command(diagnosis.command, 2);
    expect(shapeOf(out)).toEqual(expect.arrayContaining(shapeOf(diagnosis.output).filter((line) => line !== "…")));
  });

  it("show a lost majority on the survivor, and to the scrape job", async () => {
    await Promise.all([1, 2].map((index) => cluster.kill(index)));
    const reason = /no_leader: .*\(node-1: cannot be reached; node-2: cannot be reached; since /;
    const status = () => command("strongroom status");
    await expect.poll(status, { timeout: 60_000 }).toMatchObject({ code: 1, out: expect.stringMatching(reason) });
    expect((await command("strongroom operator members")).err).toMatch(reason);
    const scrape = await cluster.request(0, {
      method: "GET",
      path: "sys/metrics",
      query: { format: "prometheus" },
      token: "any",
      anyContent: true,
    });
    expect(scrape.text).toContain('strongroom_condition{kind="no_leader",severity="critical",scope="node"} 2');
    expect(scrape.text).toContain("strongroom_raft_has_leader 0");
  });
});
