/** A whole node archives its log to a folder, with a rekey and a rotation of the keyring after its only backup. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  encodeSegment,
  FolderStore,
  listSegments,
  parseBackupName,
  readArchive,
  readSegments,
  resolveMoment,
} from "@strongroom/backup";
import { collect } from "@strongroom/backup/testing";
import { fromHex, present } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseServerConfig } from "../config/server-config.ts";
import { restoreAtStart } from "../node/restore-at-start.ts";
import { drillSnapshot } from "../offline/drill.ts";
import { InlineNode } from "../testing/inline-node.ts";
import { configText, loggingTo, NODE_WORLD, settingsOf } from "../testing/node-config.ts";
import { OFFLINE_READER } from "./archive-reader.ts";
import { openRestorePoint } from "./restore-point.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const NEVER = new AbortController().signal;
const root = mkdtempSync(join(tmpdir(), "strongroom-replay-"));
const backups = join(root, "backups");
const nodes: InlineNode[] = [];
const shares = { first: "", second: "" };
let original: InlineNode;
/** Between the write of "second" and the rekey. */
let earlier = "";
let clusterId: Uint8Array;
/** That of the original's files. The restored nodes archive into the same folder. */
let owner = "";

const logIn = (folder: string): string => join(folder, present(readdirSync(folder).find(isLog), "there is a log"));
const isLog = (name: string): boolean => name === `log-${owner}`;
const segmentsIn = (folder: string) => collect(listSegments(new FolderStore(logIn(folder)), 0, NEVER));

/** Returns a time that no entry has. The nodes run in this thread, so they log nothing while it is blocked. */
function pause(): string {
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  block();
  const time = new Date().toISOString();
  block();
  return time;
}

async function writeAndArchive(key: string): Promise<void> {
  const sinceMs = Date.parse(pause());
  await original.ask("PUT", "kv/app", { key });
  await until(async () => (await segmentsIn(backups)).some(({ toMs }) => toMs > sinceMs));
}

function copyOfBackups(name: string): string {
  cpSync(backups, join(root, name), { recursive: true });
  return join(root, name);
}

/** Restores as the `restore` block does, and returns the sealed node. */
async function restored(name: string, folder: string, more = ""): Promise<InlineNode> {
  const storage = `restore {\nstorage_type = "local"\npath_prefix = "${folder}"\n${more}\n}`;
  const text = await configText(join(root, name), { storage });
  const config = present(parseServerConfig(text).storage.restore, "the block is there");
  await restoreAtStart(config, settingsOf(text), { ...NODE_WORLD, logger: loggingTo([]) });
  const node = new InlineNode(settingsOf(text));
  node.token = original.token;
  nodes.push(node);
  return node.start();
}

async function drill(folder: string, share: string) {
  const archive = await readArchive(new FolderStore(folder), OFFLINE_READER, NEVER);
  const point = await resolveMoment(archive, { nowMs: Date.now() }, NEVER);
  await using state = await openRestorePoint(point, () => join(root, "drill"));
  return await drillSnapshot({ ...state, configFiles: [], overrides: {}, readShares: async () => [share] });
}

beforeAll(async () => {
  original = await new InlineNode(settingsOf(await configText(join(root, "original")))).start();
  nodes.push(original);
  const made = await original.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 });
  [original.token, shares.first] = [String(made["root_token"]), String(made["keys"])];
  const status = await original.ask("PUT", "sys/unseal", { key: shares.first });
  clusterId = fromHex(String(status["cluster_id"]).replaceAll("-", ""));
  await original.ask("PUT", "sys/mounts/kv", { type: "kv" });
  await original.ask("PUT", "kv/app", { key: "first" });
  const schedule = { storage_type: "local", path_prefix: backups, interval: "1h", retain: 9, log_window: "24h" };
  await until(() => original.ask("PUT", `${AUTO}/config/main`, schedule).then(Boolean, () => false));
  await until(async () => Boolean((await original.ask("GET", `${AUTO}/status/main`))["last_snapshot_url"]));
  const [first] = readdirSync(backups).filter((name) => name.endsWith(".snap"));
  owner = parseBackupName(first ?? "")?.owner ?? "";
  await until(() => readdirSync(backups).some(isLog));
  await original.ask("PUT", "kv/app", { key: "second" });
  earlier = pause();
  await original.ask("PUT", "sys/rotate");
  const { nonce } = await original.ask("PUT", "sys/rekey/init", { secret_shares: 1, secret_threshold: 1 });
  shares.second = String((await original.ask("PUT", "sys/rekey/update", { nonce, key: shares.first }))["keys"]);
  // A rekey makes a backup due, which would spare the replay its work.
  const later = () => readdirSync(backups).filter((name) => name.endsWith(".snap") && name !== first);
  await until(() => later().length > 0);
  await writeAndArchive("third");
  await writeAndArchive("fourth");
  const copy = copyOfBackups("first-only");
  for (const name of later()) rmSync(join(copy, name));
}, 120_000);

afterAll(async () => {
  for (const node of nodes) await node.stop();
  rmSync(root, { recursive: true });
});

describe("a restore from a folder", () => {
  const folder = join(root, "first-only");

  it("has the newest moment, and opens only with the keys of that moment", async () => {
    const node = await restored("newest", folder);
    expect(existsSync(join(node.settings.dataDirectory, "replaying"))).toBe(false);
    await expect(node.ask("PUT", "sys/unseal", { key: shares.first })).rejects.toThrow("400");
    await node.ask("PUT", "sys/unseal", { key: shares.second });
    expect(await node.ask("GET", "kv/app")).toEqual({ key: "fourth" });
    expect(await node.ask("GET", "sys/storage/raft/hold")).toMatchObject({ reached_archive_end: true });
  });

  it("stops before a rotation and a rekey, and then opens with the earlier keys", async () => {
    const node = await restored("earlier", backups, `until = "${earlier}"`);
    await node.ask("PUT", "sys/unseal", { key: shares.first });
    expect(await node.ask("GET", "kv/app")).toEqual({ key: "second" });
    expect(await node.ask("GET", "sys/key-status")).toMatchObject({ term: 1 });
    expect(await node.ask("GET", "sys/storage/raft/hold")).toMatchObject({ reached_archive_end: false });
  });

  it("fails at a gap, leaves nothing, and succeeds with the time that it names", async () => {
    cpSync(folder, join(root, "gap-backups"), { recursive: true });
    const broken = join(root, "gap-backups");
    const lost = present((await segmentsIn(broken)).at(-2), "there are several segments");
    rmSync(join(logIn(broken), lost.name));
    const lastGood = new Date(lost.fromMs).toISOString();
    await expect(restored("gap", broken)).rejects.toThrow(
      `has a gap, so the writes after it cannot be replayed. The last good time is ${lastGood}`,
    );
    expect(existsSync(join(root, "gap"))).toBe(false);
    await restored("gap", broken, `until = "${lastGood}"`);
  });

  it.each([
    ["start", 40],
    ["end", -40],
  ])("names a backup that is cut near its %s, and reaches the same moment without it", async (place, end) => {
    const copy = copyOfBackups(`cut-${place}`);
    const names = readdirSync(copy).filter((name) => name.endsWith(`${owner}.snap`));
    const newest = join(copy, present(names.sort().at(-1), "there is a backup"));
    writeFileSync(newest, readFileSync(newest).subarray(0, end));
    await expect(drill(copy, shares.second)).rejects.toThrow(`move file://${newest} out of its folder`);
    rmSync(newest);
    const node = await restored(`without-cut-${place}`, copy);
    await node.ask("PUT", "sys/unseal", { key: shares.second });
    expect(await node.ask("GET", "kv/app")).toEqual({ key: "fourth" });
  });

  it("refuses a time before the oldest backup", async () => {
    await expect(restored("too-early", folder, 'until = "2020-01-01"')).rejects.toThrow(
      "has no backup from before that time. Its earliest moment is",
    );
  });

  it("is drilled with the keys of the newest moment", async () => {
    expect((await drill(folder, shares.second)).report.rows.failed).toBe(0);
    await expect(drill(folder, shares.first)).rejects.toThrow("A key share does not belong");
    expect(existsSync(join(root, "drill"))).toBe(false);
  });

  it("is neither unsealed nor drilled if the cluster has not signed the last segment", async () => {
    const forged = join(root, "forged-backups");
    cpSync(folder, forged, { recursive: true });
    const last = present((await segmentsIn(forged)).at(-1), "there is a segment");
    const from = { clusterId, index: last.lastIndex - 1 };
    for await (const segment of readSegments(new FolderStore(logIn(forged)), from, NEVER)) {
      writeFileSync(join(logIn(forged), segment.name), encodeSegment({ ...segment, mac: new Uint8Array(32) }));
    }
    await expect(drill(forged, shares.second)).rejects.toThrow("The archived log's signature is wrong");
    const node = await restored("forged", forged);
    await expect(node.ask("PUT", "sys/unseal", { key: shares.second })).rejects.toThrow("503");
    expect(node.fatal.join()).toContain("the signature of the archived log that its restore has replayed is invalid");
  });
});

describe("a snapshot that is loaded until a time", () => {
  const load = (body: object) => original.ask("POST", `${AUTO}/snapshot-load/main`, body);

  it("has the secret as it was then", async () => {
    const { snapshot_id: id, until: shown, saved_at: savedAt } = await load({ until: earlier });
    expect(Date.parse(String(shown))).toBe(Date.parse(earlier));
    expect(Date.parse(String(savedAt))).toBeLessThan(Date.parse(earlier));
    expect(await original.ask("GET", `kv/app?read_snapshot_id=${String(id)}`)).toEqual({ key: "second" });
    await original.ask("DELETE", `sys/storage/raft/snapshot-load/${String(id)}`);
  });

  it("is refused for a bad time, and for a damaged log, and then keeps nothing", async () => {
    await expect(load({ until: "14:03" })).rejects.toThrow("400 until takes a duration");
    await expect(load({ until: "1h", url: "x" })).rejects.toThrow("400 give either url or until");
    await expect(load({ until: "48h" })).rejects.toThrow(/^400 .* has no backup from before/);
    await writeAndArchive("fifth");
    const last = present((await segmentsIn(backups)).at(-1), "there is a segment");
    const path = join(logIn(backups), last.name);
    writeFileSync(path, readFileSync(path).subarray(0, -1));
    // The damage makes a backup due, which then serves all later times.
    const inside = new Date(last.toMs).toISOString();
    await expect(load({ until: inside })).rejects.toThrow(/^400 The archived log cannot be replayed beyond .* cut/);
    await until(() => readdirSync(join(original.settings.dataDirectory, "loaded")).length === 0);
  });
});
