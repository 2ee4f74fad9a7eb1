/** What a whole node does with its backups. The tests share the node, and run in order. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { withMac } from "@strongroom/cluster/testing";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { drillSnapshot } from "../offline/drill.ts";
import { restoreDataDirectory } from "../offline/restore.ts";
import { InlineNode } from "../testing/inline-node.ts";
import { configText, settingsOf } from "../testing/node-config.ts";

const LOAD = "sys/storage/raft/snapshot-load";
const AUTO = "sys/storage/raft/snapshot-auto";
const root = mkdtempSync(join(tmpdir(), "strongroom-backup-host-"));
const folder = join(root, "backups");
const nodes: InlineNode[] = [];
let node: InlineNode;
let share: string;

const opening = (file: Uint8Array) => () => Readable.from([file]);

async function start(name: string): Promise<InlineNode> {
  const started = new InlineNode(settingsOf(await configText(join(root, name))));
  nodes.push(started);
  return started.start();
}

/** Initializes and unseals a node, and returns its share. */
async function initialize(empty: InlineNode): Promise<string> {
  const made = await empty.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 });
  empty.token = String(made["root_token"]);
  await empty.ask("PUT", "sys/unseal", { key: String(made["keys"]) });
  return String(made["keys"]);
}

/** Waits for a verified backup whose file is not among `known`, and returns the file's name. */
async function backupBeside(known: readonly string[], at: InlineNode, schedule: string): Promise<string> {
  let name = "";
  await until(async () => {
    const { last_snapshot_url: url = "" } = await at.ask("GET", `${AUTO}/status/${schedule}`);
    name = String(url).split("/").at(-1) ?? "";
    return name !== "" && !known.includes(name);
  });
  return name;
}

beforeAll(async () => {
  node = await start("original");
  share = await initialize(node);
});

afterAll(async () => {
  for (const each of nodes) await each.stop();
  rmSync(root, { recursive: true });
});

describe("a snapshot", () => {
  it("is loaded only with the signature of the cluster's keyring", async () => {
    const other = await start("other");
    await initialize(other);
    const own = await node.snapshot();
    for (const [file, reason] of [
      [await other.snapshot(), "signature is wrong"],
      [await withMac(own, new Uint8Array(32)), "signature is wrong"],
      [await withMac(own, new Uint8Array(0)), "has no signature"],
    ] as const) {
      const response = await node.send("POST", LOAD, file);
      expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(reason)]);
    }
    expect(readdirSync(join(node.settings.dataDirectory, "loaded"))).toEqual([]);
    expect((await node.send("POST", LOAD, own)).status).toBe(200);
    await other.stop();
  });

  it("has every row decrypted by a drill, except those of a namespace with its own seal", async () => {
    const drill = async () => {
      const open = opening(await node.snapshot());
      return (await drillSnapshot({ open, configFiles: [], overrides: {}, readShares: async () => [share] })).report;
    };
    await node.ask("PUT", "sys/namespaces/team");
    await node.ask("PUT", "team/sys/mounts/kv", { type: "kv" });
    await node.ask("PUT", "team/kv/app", { key: "before the rotation" });
    await node.ask("PUT", "sys/rotate");
    await node.ask("PUT", "team/kv/other", { key: "after it" });
    const whole = await drill();
    expect(whole).toMatchObject({ rows: { failed: 0, unopened: 0 }, unopenedNamespaces: [] });
    expect(whole.mounts).toContainEqual(expect.objectContaining({ path: "team/kv/", secrets: 2 }));

    await node.ask("PUT", "sys/namespaces/bank", { seal: 'seal "shamir" { shares = 1 threshold = 1 }' });
    const report = await drill();
    expect(report).toMatchObject({ rows: { failed: 0 }, unopenedNamespaces: ["bank/"] });
    expect(report.rows.unopened).toBeGreaterThan(0);
  });
});

describe("a schedule that keeps one backup", () => {
  const files = () =>
    readdirSync(folder)
      .filter((name) => name.endsWith(".snap"))
      .sort();

  it("removes no stranger's file, none of another schedule, and in a restored copy none of the original", async () => {
    const STRANGER = "vault-snapshot-1.snap";
    mkdirSync(folder);
    writeFileSync(join(folder, STRANGER), "not ours");
    const settings = { storage_type: "local", path_prefix: folder, interval: "24h", retain: 1 };
    const kept = [STRANGER];
    for (const schedule of ["weekly", "daily"]) {
      await until(() => node.ask("PUT", `${AUTO}/config/${schedule}`, settings).then(Boolean, () => false));
      kept.push(await backupBeside([], node, schedule));
    }
    await node.ask("DELETE", `${AUTO}/config/weekly`);
    await restoreDataDirectory({
      dataDirectory: join(root, "copy"),
      open: opening(await node.snapshot()),
      acceptUnsigned: false,
    });
    const copy = await start("copy");
    copy.token = node.token;
    await copy.ask("PUT", "sys/unseal", { key: share });

    const first = await backupBeside(kept, copy, "daily");
    await copy.ask("PUT", `${AUTO}/take/daily`);
    const second = await backupBeside([first], copy, "daily");
    await until(() => !files().includes(first));
    expect(files()).toEqual([...kept, second].sort());
  });
});
