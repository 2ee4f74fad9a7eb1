/** What happens to the clusters of an archive's scene. */
import { createWal, type RestoreOptions, recoverWal, restoreSnapshot } from "@strongroom/cluster";
import { MemoryWalDisk, memoryMachine } from "@strongroom/cluster/testing";
import { toNodeId } from "@strongroom/raft";
import { assert, MINUTE_MS, sleep, toUuid, utf8 } from "@strongroom/runtime";
import { KEYRING_KEY, SEAL_RECORD_KEY } from "@strongroom/storage";
import { damage, damageable } from "./archive-damage.ts";
import { History } from "./archive-history.ts";
import { between, pick } from "./archive-random.ts";
import type { ArchiveScene } from "./archive-scene.ts";
import type { Image, Site } from "./archive-site.ts";
import type { StoreFault } from "./archive-store.ts";

type Event = (scene: ArchiveScene) => Promise<void>;

/** These leave a cluster its one history, its files and its clocks. */
export const PLAIN_EVENTS = {
  rekey: ({ serving }) => serving.write(SEAL_RECORD_KEY, utf8("second shares")),
  "key rotation": ({ serving }) => serving.write(KEYRING_KEY, utf8("rotated")),
  "passing member": ({ serving }) => admitAndRemove(serving),
  backup: async ({ serving }) => {
    serving.wantsBackup = true;
  },
  "store hangs": ({ serving }) => withFault(serving, "hangs"),
  "store is full": ({ serving }) => withFault(serving, "full"),
  "leader dies before an upload": ({ serving }) => killDuringUpload(serving, "kills before the write"),
  "leader dies after an upload": ({ serving }) => killDuringUpload(serving, "kills after the write"),
} as const satisfies Record<string, Event>;

export const TIMELINE_EVENTS = {
  restore: loseAndRestore,
  "recovery from a survivor": recoverFromSurvivor,
  "test copy": runTestCopy,
  "disks set back": setBack,
  "voters return": returnVoters,
  "clocks ahead": (scene) => setClocks(scene, 1),
  "clocks behind": (scene) => setClocks(scene, -1),
  "one wrong clock": restartWithWrongClock,
  restart,
  "file rots": rot,
} as const satisfies Record<string, Event>;

export const EVENTS = { ...PLAIN_EVENTS, ...TIMELINE_EVENTS } as const;
export type EventName = keyof typeof EVENTS;

const WAL_BYTES = 256 * 1024;
const NEW_NODE = { name: "restored", clusterAddress: "memory:1", apiAddress: "", grpcAddress: "" } as const;

async function admitAndRemove(site: Site): Promise<void> {
  const { cluster, world } = site;
  const id = 100 + site.history.writes.length;
  await cluster.start(id, world.nodeOptions);
  await cluster.join(id);
  if (site.members.length > 1) await cluster.promote(id);
  await site.work(2);
  await site.kill(id);
  await (await cluster.leader()).manager.removePeer(id, cluster.within(30_000));
}

async function withFault(site: Site, fault: StoreFault): Promise<void> {
  const { store, random } = site.world;
  store.fault = fault;
  await site.work(between(random, 2, 20));
  store.fault = "none";
}

async function killDuringUpload(site: Site, fault: StoreFault): Promise<void> {
  const { store, nodeOptions, tally } = site.world;
  let isUploading = false;
  store.onUpload = () => {
    isUploading = true;
  };
  store.fault = fault;
  while (!isUploading) await site.work(1);
  const { id } = (await site.leader()).node;
  await site.kill(id);
  tally.mark("killed upload");
  store.fault = "none";
  if (site.cluster.nodes.length > 0) await site.work(2);
  await site.cluster.start(id, nodeOptions);
}

/** The cluster ends cleanly, or suddenly, or after its store has refused writes for a while. */
async function lose({ serving, world }: ArchiveScene): Promise<void> {
  const { random, store, clock } = world;
  if (random.chance(35)) store.fault = "full";
  await serving.work(between(random, 1, 6));
  await serving.stop({ closes: serving.members.length === 1 && random.chance(40) });
  store.fault = "none";
  await sleep(clock.time, random.below(3_000));
}

async function loseAndRestore(scene: ArchiveScene): Promise<void> {
  await lose(scene);
  const site = await restoreAnyMoment(scene);
  if (site === undefined) await scene.serving.start(scene.serving.members);
  else await holdAndRelease(scene, site);
}

async function recoverFromSurvivor(scene: ArchiveScene): Promise<void> {
  const { serving, world } = scene;
  await lose(scene);
  const stream = serving.snapshot(toNodeId(pick(world.random, serving.members)));
  const site = await startRestored(scene, { stream, parent: serving.history, options: { isRecovery: true } });
  await holdAndRelease(scene, site);
}

/** The copy outlives the cluster's last write, so it has the newest files of the store. */
async function runTestCopy(scene: ArchiveScene): Promise<void> {
  const copy = await restoreAnyMoment(scene);
  if (copy === undefined) return;
  await scene.serving.work(2);
  await copy.work(3);
  await copy.settle();
  await scene.examine();
  await copy.stop();
}

async function holdAndRelease(scene: ArchiveScene, site: Site): Promise<void> {
  const { random, oracle } = scene.world;
  await site.work(random.below(4));
  if (random.chance(50)) await site.settle();
  const leader = await site.leader();
  oracle.noteServing(site.history, leader.timeline.id);
  await leader.setTimeline({ role: "successor" });
  scene.replaced.push(scene.serving);
  scene.serving = site;
  await site.settle();
}

/** Returns undefined if the store refuses several moments. */
async function restoreAnyMoment(scene: ArchiveScene): Promise<Site | undefined> {
  const { oracle, clock, random } = scene.world;
  const probe = await scene.probe();
  for (let attempt = 0; attempt < 8; attempt++) {
    const question = attempt === 0 && random.chance(40) ? {} : probe.draw();
    const restored = await probe.ask(question);
    if (restored.kind === "refused") continue;
    const { replay, moment } = restored;
    const parent = oracle.checkState({ ...question, nowMs: clock.time.wallMs() }, restored);
    const site = await startRestored(scene, { stream: restored.open(), parent, options: { replay, moment } });
    oracle.noteRestore((await site.leader()).timeline.id, restored);
    return site;
  }
  return undefined;
}

async function startRestored(
  scene: ArchiveScene,
  from: { stream: AsyncIterable<Uint8Array>; parent: History; options: Partial<RestoreOptions> },
): Promise<Site> {
  const { random, clock, tally } = scene.world;
  const machine = memoryMachine();
  const options = {
    nodeId: toNodeId(1),
    node: { ...NEW_NODE, identityPublicKey: Uint8Array.of(1) },
    renewCluster: () => random.bytes(16),
    clusterIdOf: toUuid,
    restoredMs: clock.time.wallMs(),
    ...from.options,
  };
  const parts = { generations: machine.generations, walDisk: new MemoryWalDisk() };
  const { header } = await restoreSnapshot(from.stream, options, parts);
  // The same log in a smaller file, which is read for each digest.
  const wal = recoverWal(parts.walDisk);
  assert(wal.status === "ok" && wal.installed !== undefined, "a restore leaves a log");
  createWal(machine.disk, wal.identity, { installed: wal.installed, segmentBytes: WAL_BYTES });
  const site = scene.addSite(new History({ parent: from.parent, index: header.metadata.index }));
  await site.startFrom(new Map([[1, machine]]));
  tally.mark("restored cluster");
  return site;
}

async function setBack(scene: ArchiveScene): Promise<void> {
  const { serving, world } = scene;
  const image = await serving.image();
  const { id } = (await serving.leader()).timeline;
  await serving.work(world.random.below(6));
  if (world.random.chance(50)) serving.wantsBackup = true;
  await lose(scene);
  scene.serving = siteOf(scene, image);
  world.oracle.noteServing(scene.serving.history, id);
  await scene.serving.startFrom(image.machines);
  await scene.serving.work(world.random.below(4));
  await scene.serving.settle();
}

function siteOf(scene: ArchiveScene, { branch }: Image): Site {
  const site = scene.addSite(new History(branch));
  site.wasSetBack = true;
  return site;
}

/** A majority of a cluster that a restore has replaced runs again, and saves a backup. Its disks may be old ones. */
async function returnVoters(scene: ArchiveScene): Promise<void> {
  const { random, oracle, tally } = scene.world;
  const image = scene.replaced.length === 0 || random.chance(30) ? await scene.serving.image() : undefined;
  const before = scene.serving;
  if (image !== undefined) await loseAndRestore(scene);
  if (image !== undefined && scene.serving === before) return;
  oracle.isUndisputed = false;
  const old = image !== undefined && random.chance(50) ? siteOf(scene, image) : pick(random, scene.replaced);
  // The successor may be down meanwhile, so that the old cluster has the newest files.
  const isDown = random.chance(50);
  if (isDown) await scene.serving.stop();
  if (image !== undefined && old.members.length === 0) await old.startFrom(image.machines);
  else await old.start(old.members.slice(0, 2));
  old.wantsBackup = true;
  await old.work(3);
  await old.settle();
  tally.mark("returned voters");
  await scene.examine();
  await old.stop();
  if (isDown) await scene.serving.start(scene.serving.members);
}

/** All clocks are wrong for a while, by seconds or by minutes. */
async function setClocks({ serving, world }: ArchiveScene, direction: 1 | -1): Promise<void> {
  const { random, clock } = world;
  const deltaMs = direction * (random.chance(50) ? between(random, 3_000, 6_000) : 10 * MINUTE_MS);
  for (const stepMs of [deltaMs, -deltaMs]) {
    clock.set(stepMs);
    await serving.work(between(random, 2, 16));
  }
}

async function restartWithWrongClock({ serving, world }: ArchiveScene): Promise<void> {
  if (serving.members.length === 1) return;
  const { random, nodeOptions } = world;
  const id = pick(random, serving.members);
  await serving.kill(id);
  await serving.cluster.start(id, { ...nodeOptions, wallOffsetMs: pick(random, [-1, 1]) * 10 * MINUTE_MS });
  // That node refuses writes.
  serving.avoided = id;
  await serving.work(6);
  await serving.kill(id);
  serving.avoided = undefined;
  await serving.cluster.start(id, nodeOptions);
}

async function restart(scene: ArchiveScene): Promise<void> {
  await lose(scene);
  await scene.serving.start(scene.serving.members);
}

async function rot({ world, rotten }: ArchiveScene): Promise<void> {
  const { store, random } = world;
  rotten.push(damage(damageable(store.files), pick(random, ["loses a file", "cuts a file"] as const), random));
}
