/** Three members in one process. Each has a folder of its own, and the link translates the paths. */
import { randomBytes } from "node:crypto";
import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { backupFileName } from "../store/backup-name.ts";
import { BackupStoreError } from "../store/backup-store.ts";
import { collect } from "../testing/collect.ts";
import { chunksOf, digestOf, NEVER } from "../testing/store-suite.ts";
import { decodeMessage, encodeMessage, type FolderCall } from "./folder-calls.ts";
import { FolderPeers } from "./folder-peers.ts";
import { FolderService } from "./folder-service.ts";
import { MemberFolder } from "./member-folder.ts";

const OWNER = "0123456789abcdef";
const LOG = `log-${OWNER}`;
const BACKUP = backupFileName({ filePrefix: "b", timeMs: 1000, owner: OWNER });

class Member {
  /** `older` is a release that does not know the calls. */
  state: "up" | "down" | "hangs" | "older" = "up";
  room = Number.POSITIVE_INFINITY;
  readonly calls: string[] = [];
  readonly root: string;
  readonly store: MemberFolder;
  readonly service: FolderService;

  constructor(root: string, all: readonly Member[], time: VirtualTime) {
    const link = {
      others: async () => [...all.keys()].filter((id) => all[id] !== this && all[id]?.state !== "down"),
      call: (id: number, payload: Uint8Array) => present(all[id], "it is a member").#hear(all.indexOf(this), payload),
    };
    const guard = { checkPath() {}, roomIn: async () => this.room };
    const peers = new FolderPeers({ link, clock: time, timers: time });
    this.root = root;
    this.store = new MemberFolder({ root, path: [] }, { guard, peers });
    this.service = new FolderService({ guard, peers, clock: time });
  }

  get files(): string[] {
    const paths = globSync(["**/*", "**/.*"], { cwd: this.root });
    return paths.filter((path) => statSync(join(this.root, path)).isFile()).sort();
  }

  segment(name: string): Promise<number> {
    return this.store.folder(LOG).write(name, chunksOf(Buffer.from(name)), NEVER);
  }

  async #hear(callerId: number, payload: Uint8Array): Promise<Uint8Array> {
    const { content: _, ...call } = decodeMessage<FolderCall>(payload);
    this.calls.push(call.type);
    if (this.state === "hangs") await Promise.withResolvers().promise;
    if (this.state !== "up") throw new Error("this node does not serve the method");
    return this.service.answer(callerId, encodeMessage({ ...call, place: { ...call.place, root: this.root } }));
  }
}

async function threeMembers({ isShared = false } = {}) {
  const [time, directory] = [new VirtualTime(), temporaryDirectory()];
  const all: Member[] = [];
  for (const name of ["a", "b", "c"]) all.push(new Member(join(directory, isShared ? "all" : name), all, time));
  const tick = async (afterMs = 0): Promise<void> => {
    time.advance(afterMs);
    const running = all.filter(({ state }) => state === "up");
    await Promise.all(running.map(({ service, root }) => service.keep([root])));
  };
  // The members start to serve, tell each other so, and compare their folders.
  for (let round = 0; round < 3; round++) await tick();
  for (const { calls } of all) calls.length = 0;
  return { all: all as [Member, Member, Member], time, tick };
}

describe("the folders of three members", () => {
  it("each get a small file with its write, and a large one soon after", async () => {
    const { all, tick } = await threeMembers();
    const backup = randomBytes(9_000_000);
    await all[0].segment("1");
    await all[1].segment("2");
    for (const { files } of all) expect(files).toEqual([`${LOG}/1`, `${LOG}/2`]);
    await all[0].store.write(BACKUP, chunksOf(backup), NEVER);
    expect(await all[1].store.list("", NEVER)).toEqual([{ name: BACKUP, bytes: backup.length }]);
    expect(await digestOf(all[1].store.read(BACKUP, NEVER))).toBe(await digestOf(chunksOf(backup)));
    await tick();
    for (const { root } of all) expect(readFileSync(join(root, BACKUP)).equals(backup)).toBe(true);
  });

  it("are one store for a member that was down, which then catches up without the writer", async () => {
    const { all, tick } = await threeMembers();
    const [a, b, c] = all;
    await c.segment("2");
    c.state = "down";
    await tick();
    for (const name of ["1", "3"]) await a.segment(name);
    [a.state, c.state] = ["down", "up"];
    expect(await collect(c.store.folder(LOG).namesAfter("", NEVER))).toEqual(["1", "2", "3"]);
    expect(String(Buffer.concat(await collect(c.store.folder(LOG).read("3", NEVER))))).toBe("3");
    await expect(collect(c.store.folder(LOG).read("4", NEVER))).rejects.toThrow(BackupStoreError);
    await tick();
    expect(c.files).toEqual(b.files);
  });

  it("lose a removed file, also at a member that has missed the first removal", async () => {
    const { all, tick } = await threeMembers();
    const [a, b, c] = all;
    const log = a.store.folder(LOG);
    await a.segment("1");
    c.state = "down";
    await log.remove("1", NEVER);
    expect([b.files, c.files]).toEqual([[], [`${LOG}/1`]]);
    c.state = "up";
    for await (const name of log.namesAfter("", NEVER)) await log.remove(name, NEVER);
    await tick(3_600_000);
    expect(all.flatMap(({ files }) => files)).toEqual([]);
  });

  it("work beside a member of the previous release, whose files count once it is upgraded", async () => {
    const { all, tick } = await threeMembers();
    const [a, , c] = all;
    c.state = "older";
    mkdirSync(join(c.root, LOG), { recursive: true });
    writeFileSync(join(c.root, LOG, "1"), "1");
    await a.segment("2");
    await tick(3_600_000);
    expect([await collect(a.store.folder(LOG).namesAfter("", NEVER)), a.service.faults]).toEqual([["2"], []]);
    c.state = "up";
    await tick(60_000);
    for (const { files } of all) expect(files).toEqual([`${LOG}/1`, `${LOG}/2`]);
  });

  it("wait once for a member that hangs, and send it few calls", async () => {
    const { all, time } = await threeMembers();
    const [a, b, c] = all;
    [b.state, c.state] = ["down", "hangs"];
    const first = a.segment("0");
    await expect.poll(() => c.calls).toEqual(["copy"]);
    time.advance(1000);
    await first;
    for (let n = 1; n < 12; n++) await a.segment(String(n));
    expect([a.files.length, c.calls.length]).toEqual([12, 8]);
  });

  it("make up for a missed call after the next one", async () => {
    const { all, tick } = await threeMembers();
    const [a, , c] = all;
    c.state = "older";
    await a.segment("1");
    c.state = "up";
    await a.segment("2");
    await tick();
    expect(c.files).toEqual(a.files);
  });

  it("make up for a missed call that no other follows", async () => {
    const { all, tick } = await threeMembers();
    const [a, , c] = all;
    // Only the writer sees that the member is away, as happens during an election.
    c.state = "down";
    await a.segment("1");
    c.state = "up";
    for (const afterMs of [1000, 1000]) await tick(afterMs);
    expect(c.files).toEqual(a.files);
  });

  it("all have a file, or none has, wherever its writer loses the lead", async () => {
    const { all } = await threeMembers();
    const log = all[0].store.folder(LOG);
    // The signal is aborted at its n-th use, until a write succeeds.
    for (let n = 1, hasFailed = true; hasFailed; n++) {
      const lead = new AbortController();
      let uses = 0;
      lead.signal.throwIfAborted = () => {
        if (++uses === n) lead.abort();
        AbortSignal.prototype.throwIfAborted.call(lead.signal);
      };
      await log.write(String(n), chunksOf(Buffer.from("entries")), lead.signal).catch(() => {});
      hasFailed = lead.signal.aborted;
      await expect.poll(() => new Set(all.map(({ files }) => files.join())).size).toBe(1);
    }
    expect(all[1].files).not.toEqual([]);
  });

  it("take no room that a node needs, and report that until there is room", async () => {
    const { all, tick } = await threeMembers();
    const [a, , c] = all;
    c.room = 0;
    await a.segment("1");
    for (const afterMs of [0, 2000]) await tick(afterMs);
    expect([c.files, c.service.faults]).toEqual([[], [{ root: c.root, reason: expect.stringContaining("min_free") }]]);
    c.room = 1000;
    await tick(300_000);
    expect([c.files, c.service.faults]).toEqual([a.files, []]);
  });

  it("get back a file that one has lost, despite the remains of an interrupted copy", async () => {
    const { all, tick } = await threeMembers();
    const [a, b] = all;
    await a.segment("1");
    rmSync(join(b.root, LOG, "1"));
    writeFileSync(join(b.root, LOG, ".1.part"), "");
    for (const afterMs of [3_600_000, 2000]) await tick(afterMs);
    expect([b.files, b.service.faults]).toEqual([a.files, []]);
  });

  it("copy nothing if they are one shared folder", async () => {
    const { all, tick } = await threeMembers({ isShared: true });
    const [a, b] = all;
    await a.segment("1");
    await a.store.write(BACKUP, chunksOf(new Uint8Array(5)), NEVER);
    await tick(3_600_000);
    expect(await b.store.list("", NEVER)).toEqual([{ name: BACKUP, bytes: 5 }]);
    await b.store.remove(BACKUP, NEVER);
    expect(a.files).toEqual([`${LOG}/1`]);
    expect(all.flatMap(({ calls }) => calls)).not.toContain("read");
  });

  it("neither copy nor serve the operator's own files", async () => {
    const { all, tick } = await threeMembers();
    const [a, b] = all;
    mkdirSync(join(a.root, "private"), { recursive: true });
    for (const name of ["notes", "private/key"]) writeFileSync(join(a.root, name), "mine");
    await tick(3_600_000);
    expect([b.files, await b.store.list("", NEVER)]).toEqual([[], []]);
    for (const [root, path, name] of [
      [a.root, [], "notes"],
      [a.root, ["private"], "key"],
      [a.root, [LOG, ".."], "notes"],
      [a.root, [LOG], "../notes"],
      [b.root, [], BACKUP],
    ] as const) {
      for (const type of ["read", "remove"]) {
        const call = encodeMessage({ type, place: { root, path }, name, offset: 0 });
        await expect(a.service.answer(1, call)).rejects.toThrow("no file or folder of a backup schedule");
      }
    }
  });
});
