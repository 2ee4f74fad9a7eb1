/** A whole node reads its archive back and drills it, and so does the command's drill. */
import { cpSync, mkdtempSync, readdirSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FolderStore, readArchive, resolveMoment } from "@strongroom/backup";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { drillWindow } from "../offline/window-drill.ts";
import { InlineNode } from "../testing/inline-node.ts";
import { configText, settingsOf } from "../testing/node-config.ts";
import { OFFLINE_READER } from "./archive-reader.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const NEVER = new AbortController().signal;
const WAIT = { timeout: 60_000, interval: 100 };
const root = mkdtempSync(join(tmpdir(), "strongroom-read-back-"));
const backups = join(root, "backups");
let node: InlineNode;
/** It lies between the two backups. */
let segment = "";

const status = () => node.ask("GET", `${AUTO}/status/main`);
const timeOf = async (field: string) => Date.parse(String((await status())[field]));

function filesIn(folder: string, ending: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(ending))
    .sort();
}

/** Returns the secret as it was at a time. */
async function secretAt(time: unknown): Promise<unknown> {
  const id = String((await node.ask("POST", `${AUTO}/snapshot-load/main`, { until: time }))["snapshot_id"]);
  const { key } = await node.ask("GET", `kv/app?read_snapshot_id=${id}`);
  await node.ask("DELETE", `sys/storage/raft/snapshot-load/${id}`);
  return key;
}

async function writeAndReadBack(key: string): Promise<void> {
  await node.ask("PUT", "kv/app", { key });
  const writtenMs = Date.now();
  await vi.waitFor(async () => {
    await node.ask("PUT", "kv/other", { key });
    expect(await timeOf("restorable_to")).toBeGreaterThan(writtenMs);
  }, WAIT);
}

beforeAll(async () => {
  node = await new InlineNode(settingsOf(await configText(join(root, "node")))).start();
  const made = await node.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 });
  node.token = String(made["root_token"]);
  await node.ask("PUT", "sys/unseal", { key: String(made["keys"]) });
  await node.ask("PUT", "sys/mounts/kv", { type: "kv" });
  await node.ask("PUT", "kv/app", { key: "first" });
  const schedule = { storage_type: "local", path_prefix: backups, interval: "1h", retain: 9, log_window: "24h" };
  await until(() => node.ask("PUT", `${AUTO}/config/main`, schedule).then(Boolean, () => false));
  await vi.waitUntil(() => timeOf("last_success_start"), WAIT);
  // The log continues the first backup even without the next segment.
  await writeAndReadBack("first");
  await writeAndReadBack("second");
  segment = filesIn(backups, ".seg").at(-1) ?? "";
  await writeAndReadBack("third");
  await node.ask("PUT", `${AUTO}/take/main`);
  await vi.waitUntil(() => filesIn(backups, ".snap").length === 2, WAIT);
  await writeAndReadBack("fourth");
}, 120_000);

afterAll(async () => {
  await node.stop();
  rmSync(root, { recursive: true });
});

describe("the drill of a window", () => {
  async function drilled(name: string, harm: (folder: string) => void) {
    const folder = join(root, name);
    cpSync(backups, folder, { recursive: true, filter: (path) => !path.endsWith(".part") });
    harm(folder);
    const archive = await readArchive(new FolderStore(folder), OFFLINE_READER, NEVER);
    const moment = await resolveMoment(archive, { nowMs: Date.now() }, NEVER);
    return drillWindow(archive, moment, { workDirectory: () => join(root, "work"), signal: NEVER });
  }

  it.each<[string, (folder: string) => void, string]>([
    ["an emptied segment", (folder) => truncateSync(join(folder, segment)), "cannot be replayed beyond"],
    ["a missing segment", (folder) => rmSync(join(folder, segment)), "No log leads from"],
    ["a cut backup", (folder) => truncateSync(join(folder, filesIn(folder, ".snap")[0] ?? ""), 40), "cannot be used"],
  ])("finds %s from before the newest backup", async (name, harm, fault) => {
    expect((await drilled(name, harm)).faults).toEqual([expect.stringContaining(fault)]);
  });

  it("finds no fault in a sound archive", async () => {
    expect(await drilled("sound", () => {})).toMatchObject({ faults: [], backups: 2, spans: [{}] });
  });
});

describe("a node with an archived log", { timeout: 120_000 }, () => {
  it("loads the first and the last millisecond of what the status claims", async () => {
    const { restorable_from: from, restorable_to: to } = await status();
    expect([await secretAt(from), await secretAt(to)]).toEqual(["first", "fourth"]);
  });

  it("shows a gap for an emptied segment, and loads both ends of each span beside it", async () => {
    truncateSync(join(backups, segment));
    await expect.poll(status, WAIT).toMatchObject({ archive_damage: expect.stringContaining(segment) });
    const { restorable_from: from, restorable_to: to, restorable_earlier: earlier } = await status();
    const [before] = earlier as { from: string; to: string }[];
    expect([await secretAt(before?.from), await secretAt(before?.to)]).toEqual([
      "first",
      expect.stringMatching(/first|second/),
    ]);
    expect([await secretAt(from), await secretAt(to)]).toEqual(["third", "fourth"]);
  });
});
