/** Whole nodes share one folder of backups: they are stopped, sealed, restored, released and set back. */
import { cpSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { FolderStore, readArchive } from "@strongroom/backup";
import { present } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parseServerConfig } from "../config/server-config.ts";
import { restoreAtStart } from "../node/restore-at-start.ts";
import { InlineNode } from "../testing/inline-node.ts";
import { configText, loggingTo, NODE_WORLD, settingsOf } from "../testing/node-config.ts";
import { OFFLINE_READER } from "./archive-reader.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const HOLD = "sys/storage/raft/hold";
const NEVER = new AbortController().signal;
let root: string;
let backups: string;
let nodes: InlineNode[];
let original: InlineNode;
let share: string;

const timelines = async () => (await readArchive(new FolderStore(backups), OFFLINE_READER, NEVER)).timelines;
const valueAt = async (node: InlineNode) => (await node.ask("GET", "kv/app"))["value"];

async function unseal(node: InlineNode): Promise<InlineNode> {
  await node.ask("PUT", "sys/unseal", { key: share });
  return node;
}

/** Waits until the node's own timeline has a backup with a log after it. */
async function archiving(node: InlineNode): Promise<void> {
  const windows = async () => (await node.ask("GET", `${AUTO}/backups/main`))["windows"] as { own: boolean }[];
  await until(async () => (await windows()).some(({ own }) => own));
}

/** Returns a time at which the secret has this value. */
async function write(node: InlineNode, value: string): Promise<string> {
  await node.ask("PUT", "kv/app", { value });
  await sleep(20);
  const time = new Date().toISOString();
  await sleep(20);
  return time;
}

async function loaded(node: InlineNode, moment: { until?: string; timeline?: string }): Promise<unknown> {
  const id = String((await node.ask("POST", `${AUTO}/snapshot-load/main`, moment))["snapshot_id"]);
  const { value } = await node.ask("GET", `kv/app?read_snapshot_id=${id}`);
  await node.ask("DELETE", `sys/storage/raft/snapshot-load/${id}`);
  return value;
}

/** Restores as the `restore` block does. The node's log begins with that of the restore. */
async function restored(more = ""): Promise<InlineNode> {
  const storage = `restore {\nstorage_type = "local"\npath_prefix = "${backups}"\n${more}\n}`;
  const text = await configText(join(root, `node-${nodes.length}`), { storage });
  const node = new InlineNode(settingsOf(text));
  nodes.push(node);
  const config = present(parseServerConfig(text).storage.restore, "the block is there");
  await restoreAtStart(config, node.settings, { ...NODE_WORLD, logger: loggingTo(node.logged) });
  node.token = original.token;
  return unseal(await node.start());
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "strongroom-timelines-"));
  backups = join(root, "backups");
  original = await new InlineNode(settingsOf(await configText(join(root, "original")))).start();
  nodes = [original];
  const made = await original.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 });
  [original.token, share] = [String(made["root_token"]), String(made["keys"])];
  await (await unseal(original)).ask("PUT", "sys/mounts/kv", { type: "kv" });
  const schedule = { storage_type: "local", path_prefix: backups, interval: "1h", retain: 9, log_window: "24h" };
  await until(() => original.ask("PUT", `${AUTO}/config/main`, schedule).then(Boolean, () => false));
  await archiving(original);
}, 60_000);

afterEach(async () => {
  for (const node of nodes) await node.stop();
  rmSync(root, { recursive: true });
});

describe("the timelines of a folder", { timeout: 120_000 }, () => {
  it.each(["stop", "seal"])("end with the last write and a closing mark after a %s", async (ending) => {
    await write(original, "first");
    await original.ask("PUT", "kv/app", { value: "last" });
    await (ending === "stop" ? original.stop() : original.ask("PUT", "sys/seal"));
    const copy = await restored();
    expect([await valueAt(copy), await copy.ask("GET", HOLD)]).toMatchObject(["last", { closed: true }]);
    expect(copy.logged.join()).toContain("The cluster was stopped at");
  });

  it("prove nothing after the store began to refuse writes", async () => {
    expect(await loaded(original, { until: await write(original, "old") })).toBe("old");
    const log = join(
      backups,
      present(
        readdirSync(backups).find((name) => name.startsWith("log-")),
        "a log exists",
      ),
    );
    renameSync(log, `${log}.away`);
    writeFileSync(log, "");
    const time = await write(original, "new");
    await original.stop();
    rmSync(log);
    renameSync(`${log}.away`, log);
    await expect(restored(`until = "${time}"`)).rejects.toThrow("its archived log ends earlier. The last good time is");
    const copy = await restored();
    expect([await valueAt(copy), await copy.ask("GET", HOLD)]).toMatchObject(["old", { closed: false }]);
    expect(copy.logged.join()).toContain("Nothing in it accounts for");
  });

  it("keep a mistake that a restore has undone out of all later moments", async () => {
    const [good, mistake] = [await write(original, "good"), await write(original, "mistake")];
    await original.stop();
    const second = await restored(`until = "${good}"`);
    expect(second.logged.join()).toMatch(/The archived log has \d+ later entr.* leaves them unused/);
    await archiving(second);
    const held = await write(second, "held");
    expect([await loaded(second, { until: held }), await loaded(second, { until: good })]).toEqual(["held", "good"]);
    await expect(loaded(second, { until: mistake })).rejects.toThrow(`The last good time is ${good}`);
    const [, parent] = await timelines();
    expect(await loaded(second, { timeline: present(parent, "the original is listed").id })).toBe("mistake");

    const beside = await restored();
    expect([await valueAt(beside), beside.logged]).toEqual([
      "mistake",
      expect.arrayContaining([expect.stringContaining("passed over")]),
    ]);
    await beside.stop();

    await second.ask("DELETE", HOLD);
    await until(async () => (await timelines()).some(({ role }) => role === "successor"));
    await write(second, "released");
    await second.stop();
    expect([await valueAt(await restored(`until = "${held}"`)), await valueAt(await restored())]).toEqual([
      "held",
      "released",
    ]);
  });

  it("go on under a new one after a disk was set back, and keep the abandoned one", async () => {
    const { dataDirectory } = original.settings;
    const shared = await write(original, "shared");
    await write(original, "last in both");
    await original.stop();
    cpSync(dataDirectory, join(root, "image"), { recursive: true });
    await unseal(await original.start());
    await loaded(original, { until: await write(original, "abandoned") });
    await original.stop();
    rmSync(dataDirectory, { recursive: true });
    renameSync(join(root, "image"), dataDirectory);
    await unseal(await original.start());
    await until(async () => JSON.stringify(await original.ask("GET", "sys/conditions")).includes("timeline_diverged"));
    await archiving(original);
    const [, parent] = await timelines();
    expect([
      await loaded(original, { until: await write(original, "new") }),
      await loaded(original, { until: shared }),
      await loaded(original, { timeline: present(parent, "the abandoned one is listed").id }),
    ]).toEqual(["new", "shared", "abandoned"]);
    await original.stop();
    expect(await valueAt(await restored())).toBe("new");
  });
});
