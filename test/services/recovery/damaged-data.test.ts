/** A node with a damaged table returns nothing wrong, and gets the state from a member without an operator. */
import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { type LocalCluster, ServerApi } from "@strongroom/cli";
import { LevelManifest } from "@strongroom/storage/testing";
import { expect, it } from "vitest";
import { threeNodes } from "../three-nodes.ts";

const SECRETS = Array.from({ length: 400 }, (_, n) => `s${n}`);
const PATIENCE = { timeout: 120_000, interval: 200 };

let cluster: LocalCluster;
threeNodes(
  async (started) => {
    cluster = started;
    for (let n = 0; n < SECRETS.length; n += 50)
      await Promise.all(SECRETS.slice(n, n + 50).map((name) => put(0, `small/${name}`, name)));
    // These move the small ones into table files.
    for (let n = 0; n < 50; n++) await put(0, `large/${n}`, "v".repeat(200_000));
  },
  { workers: 2 },
);

async function put(index: number, name: string, value: string): Promise<void> {
  const request = { method: "PUT", path: `secret/data/${name}`, body: JSON.stringify({ data: { value } }) } as const;
  expect((await cluster.request(index, request)).status).toBe(200);
}

/** Undefined while the node does not listen. */
const get = (index: number, path: string, api = new ServerApi(cluster.connection(index))) =>
  api.send({ method: path.endsWith("/") ? "LIST" : "GET", path }).catch(() => undefined);
const directoryOf = (index: number): string => cluster.nodes[index]?.dataDir ?? "";
const logOf = (index: number): string => readFileSync(cluster.nodes[index]?.logFile ?? "", "utf8");

function filesOf(index: number, pattern: RegExp): readonly string[] {
  const names = readdirSync(directoryOf(index), { recursive: true, encoding: "utf8" });
  const found = names.filter((name) => /^state-[\d-]+\/[^/]+$/.test(name) && pattern.test(name));
  expect(found).not.toEqual([]);
  return found.map((name) => join(directoryOf(index), name));
}

/** Changes `length` bytes at each of `count` evenly spread places of the files. */
function damage(paths: readonly string[], count: number, length: number, change: (bytes: Buffer) => void): void {
  for (const path of paths) {
    const { size } = statSync(path);
    const file = openSync(path, "r+");
    for (let n = 0; n < count; n++) {
      const at = Math.floor(((n + 0.5) * size) / count);
      const bytes = Buffer.alloc(Math.min(length, size - at));
      readSync(file, bytes, 0, bytes.length, at);
      change(bytes);
      writeSync(file, bytes, 0, bytes.length, at);
    }
    closeSync(file);
  }
}

const flipBits = (index: number): void =>
  damage(filesOf(index, /\.ldb$/), 4_000, 1, (bytes) => bytes.writeUInt8(bytes.readUInt8() ^ 4));

const tableOf = (index: number): string => dirname(filesOf(index, /\/CURRENT$/)[0] ?? "");

/** Flips one bit of a stopped node's largest table file, and returns its path. Files outside the manifest are unused. */
function flipOneBit(index: number): string {
  const { path } = new LevelManifest(tableOf(index)).files.reduce((a, b) => (a.bytes > b.bytes ? a : b));
  damage([path], 1, 1, (bytes) => bytes.writeUInt8(bytes.readUInt8() ^ 1));
  return path;
}

/** Starts a damaged node, and waits until it logs `count` failed snapshot fetches. Fails if the node's process exits. */
async function startUntilFetchesFail(index: number, count: number): Promise<void> {
  const attempts = () => logOf(index).split("keeping the damaged table").length;
  const expected = attempts() + count;
  // The start does not finish as long as the damage stops the node's threads.
  cluster.restart(index).catch(() => {});
  await expect.poll(() => attempts() >= expected || cluster.nodes[index]?.pid === undefined, PATIENCE).toBe(true);
  expect(cluster.nodes[index]?.pid, cluster.lastLogLines(index)).toBeDefined();
}

/** Reads all small secrets and their list. Returns the number of refusals, and fails at a wrong answer. */
async function refusals(index: number): Promise<number> {
  // Several connections reach both workers. One for each read would spend most of the time on handshakes.
  const apis = Array.from({ length: 8 }, () => new ServerApi({ ...cluster.connection(index), keepAlive: true }));
  let reads = 0;
  const isRefused = async (path: string, check: (data: Record<string, unknown>) => void): Promise<boolean> => {
    const answer = await get(index, path, apis[reads++ % apis.length]);
    if (answer === undefined || answer.status === 503) return true;
    expect(answer.status, `${path}: ${answer.text}`).toBe(200);
    check(answer.json?.data ?? {});
    return false;
  };
  const refused = [await isRefused("secret/metadata/small/", ({ keys }) => expect(keys).toHaveLength(400))];
  for (const name of SECRETS)
    refused.push(await isRefused(`secret/data/small/${name}`, ({ data }) => expect(data).toEqual({ value: name })));
  return refused.filter(Boolean).length;
}

async function healed(index: number): Promise<void> {
  for (let rounds = 0; (await refusals(index)) > 0; rounds++) {
    expect(rounds, cluster.lastLogLines(index)).toBeLessThan(5);
    await cluster.waitUntilServing(index);
  }
  await put(index, "after", "healed");
  expect(existsSync(join(directoryOf(index), "damaged"))).toBe(false);
  const digests = async () => {
    const answers = await Promise.all([0, 1, 2].map((each) => get(each, "sys/storage/raft/digest")));
    return new Set(answers.map((answer) => answer?.json?.data?.["sha256"])).size;
  };
  await expect.poll(digests, PATIENCE).toBe(1);
}

/** LevelDB may abort the process. A service manager then restarts it, and custodians unseal it. */
async function afterDamage(index: number): Promise<void> {
  const isBack = async () =>
    cluster.nodes[index]?.pid === undefined || (await get(index, "sys/health"))?.status === 200;
  await expect.poll(isBack, PATIENCE).toBe(true);
  if (cluster.nodes[index]?.pid === undefined) await start(index);
  await healed(index);
}

async function start(index: number): Promise<void> {
  await cluster.restart(index);
  await cluster.openNode(index);
}

it.each(["follower", "leader"])(
  "a running %s with flipped bits returns no wrong answer, and serves again by itself",
  async (role) => {
    const leader = await cluster.leader();
    const index = role === "leader" ? leader : (leader + 1) % 3;
    flipBits(index);
    expect(await refusals(index)).toBeGreaterThan(0);
    await afterDamage(index);
  },
  300_000,
);

it.each([
  ["zeroed sectors", /\.ldb$/],
  ["a manifest that LevelDB refuses", /MANIFEST/],
])(
  "a node that starts with %s gets the state, with the writes that it missed",
  async (_, files) => {
    const leader = await cluster.leader();
    const index = (leader + 1) % 3;
    await cluster.kill(index);
    damage(filesOf(index, files), 20, 512, (bytes) => bytes.fill(0));
    await put(leader, "missed", files.source);
    await start(index);
    await healed(index);
    expect((await get(index, "secret/data/missed"))?.json?.data?.["data"]).toEqual({ value: files.source });
  },
  300_000,
);

it("a damaged node keeps the acknowledged writes that only its log has", async () => {
  const leader = await cluster.leader();
  const [damaged, behind] = [(leader + 1) % 3, (leader + 2) % 3];
  await cluster.kill(behind);
  await put(leader, "acknowledged", "by two nodes");
  await Promise.all([cluster.kill(leader), cluster.kill(damaged)]);
  flipBits(damaged);
  await cluster.restart(behind);
  await start(damaged);
  expect((await get(damaged, "secret/data/acknowledged"))?.status).toBe(200);
  await cluster.openNode(behind);
  await start(leader);
  await healed(damaged);
}, 300_000);

it("a node that meets the damage while its workers start waits for a member", async () => {
  const leader = await cluster.leader();
  const [damaged, other] = [(leader + 1) % 3, (leader + 2) % 3];
  await cluster.kill(damaged);
  const [table, before] = [tableOf(damaged), `${directoryOf(damaged)}-table`];
  cpSync(table, before, { recursive: true });
  await start(damaged);
  // A deletion into the trash would leave the values' rows untouched.
  const destroy = { method: "PUT", body: JSON.stringify({ versions: [1] }) } as const;
  for (let n = 0; n < 50; n++)
    expect((await cluster.request(damaged, { ...destroy, path: `secret/destroy/large/${n}` })).status).toBe(204);
  await put(damaged, "after", "the deletions");
  await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));
  // As after a power cut, the node applies the deletions again. One of them reads the damaged row.
  rmSync(table, { recursive: true });
  renameSync(before, table);
  flipOneBit(damaged);
  const logged = logOf(damaged).length;
  const answer = (path: string) => expect.poll(() => get(damaged, path), PATIENCE);
  await Promise.all([
    startUntilFetchesFail(damaged, 2),
    answer("sys/health").toMatchObject({ status: 503, json: { initialized: true, sealed: true, data_damaged: true } }),
    answer("secret/data/after").toMatchObject({ status: 503, text: expect.stringContaining("data_damaged: ") }),
  ]);
  expect(logOf(damaged).slice(logged)).not.toContain("raft remove-peer");
  await Promise.all([start(leader), start(other)]);
  await expect.poll(async () => (await get(damaged, "sys/health"))?.json?.["data_damaged"], PATIENCE).toBe(false);
  await cluster.openNode(damaged);
  await healed(damaged);
}, 300_000);

it("nodes that are all damaged keep their tables, and say so", async () => {
  await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));
  const tables = [0, 1, 2].map(tableOf);
  const inodes = tables.map((table) => statSync(table).ino);
  const largest = [0, 1, 2].map(flipOneBit);
  await Promise.all([0, 1, 2].map((index) => startUntilFetchesFail(index, 1)));
  const reportsDamage = async (index: number) => {
    const health = await get(index, "sys/health");
    return health?.json?.["data_damaged"] ?? health?.text ?? cluster.lastLogLines(index);
  };
  for (const index of [0, 1, 2]) await expect.poll(() => reportsDamage(index), PATIENCE).toBe(true);
  expect(largest.filter((path) => !existsSync(path))).toEqual([]);
  // A member's state would arrive under the same names, but in another folder.
  expect(tables.map((table) => statSync(table).ino)).toEqual(inodes);
}, 300_000);
