/** Damage to a node's table while it seals or joins. The node must heal, unless its table cannot be opened. */
import { existsSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@strongroom/runtime/testing";
import { type ChaosCluster, Violation } from "./cluster.ts";
import { between, type Fault, killAs, type NemesisKind, onPlaces } from "./nemesis.ts";
import type { NodePlace } from "./node-process.ts";
import { damageTable, tableFiles } from "./table-damage.ts";

const TIMEOUT_MS = 300_000;
/** The time that a node gets to act on damage before it is restarted, which empties its caches. */
const ATTEMPT_MS = 30_000;
const NOTICE_MS = 8_000;
/** A snapshot reads every row. */
const READ_ALL = { method: "GET", path: "sys/storage/raft/snapshot" } as const;

function whileSealing(fault: Fault): Promise<string | undefined> {
  const { cluster, random } = fault;
  return onPlaces(fault, 1, async ([place]) => {
    if (place === undefined) return "";
    // A start moves the newest rows into table files.
    await killAs("crash", [place]);
    await cluster.revive(place, TIMEOUT_MS);
    place.endExpected = true;
    const damaged = damageTable(place.dataDirectory, /\.ldb$/);
    const after = (ms: number, call: Parameters<ChaosCluster["call"]>[1]) =>
      sleep(ms).then(() => cluster.call(place, call));
    const [{ status }] = await Promise.all([
      after(between(random, 0, 100), { method: "PUT", path: "sys/seal" }),
      after(between(random, 0, 100), READ_ALL),
    ]);
    if (status === 204) await expectSealed(place);
    await heal(cluster, place, damaged);
    return `had ${damaged.length} table files damaged while it sealed (${status}), and healed`;
  });
}

/** A node that heals is unsealed again only if it was before, so an acknowledged seal must last. */
async function expectSealed(place: NodePlace): Promise<void> {
  for (const endMs = performance.now() + NOTICE_MS; performance.now() < endMs; await sleep(100)) {
    const { json } = await place.api.send({ method: "GET", path: "sys/seal-status", timeoutMs: 1_000 });
    if (json["sealed"] === false) throw new Violation(`${place.name} was sealed, and has unsealed itself`);
  }
}

function whileJoining(fault: Fault): Promise<string | undefined> {
  const { cluster, random } = fault;
  return onPlaces(fault, 1, async ([place]) => {
    if (place === undefined) return "";
    place.endExpected = true;
    await cluster.removePeer(place.name, TIMEOUT_MS);
    await place.kill();
    rmSync(place.dataDirectory, { recursive: true, force: true });
    place.empty();
    const token = await cluster.joinToken(TIMEOUT_MS);
    place.start(token);
    await cluster.isListed(place, TIMEOUT_MS);
    // A node is listed before it has created its table.
    await until(() => tableFiles(place.dataDirectory, /^CURRENT$/).length > 0, { timeoutMs: TIMEOUT_MS });
    await sleep(between(random, 0, 1_000));
    place.endExpected = true;
    let damaged = random.chance(50) ? damageTable(place.dataDirectory, /\.ldb$/) : [];
    const wasRunning = damaged.length > 0;
    if (!wasRunning) {
      await killAs("crash", [place]);
      damaged = damageTable(place.dataDirectory, /\.ldb$/);
    }
    if (damaged.length === 0) {
      await replaceUnopened(cluster, place, token);
      return "had its manifest damaged while it joined, and was replaced as it asked";
    }
    await heal(cluster, place, damaged, token);
    await cluster.votes(place, TIMEOUT_MS);
    return `had ${damaged.length} table files damaged while it joined (${wasRunning ? "running" : "killed"}), and healed`;
  });
}

/** A young table has no file of rows yet. Without its manifest the node cannot start, and must say what to do. */
async function replaceUnopened(cluster: ChaosCluster, place: NodePlace, token: string): Promise<void> {
  damageTable(place.dataDirectory, /^MANIFEST/);
  place.start(token);
  place.endExpected = true;
  await until(() => !place.isRunning, { timeoutMs: TIMEOUT_MS });
  const lines = place.lastLogLines(8).join("\n");
  if (!lines.includes("Replace it")) throw new Violation(`${place.name} has ended without advice:\n${lines}`);
  await cluster.replace(place, TIMEOUT_MS);
  place.endExpected = false;
}

/** Acts as a service manager and as custodians, until the node has dropped the damaged files. LevelDB may abort the process. */
async function heal(
  cluster: ChaosCluster,
  place: NodePlace,
  damaged: readonly string[],
  token?: string,
): Promise<void> {
  if (damaged.length === 0) throw new Violation(`${place.name} had no table file to damage: the fault proves nothing`);
  const endMs = performance.now() + TIMEOUT_MS;
  let restartMs = performance.now() + ATTEMPT_MS;
  while (damaged.some((path) => existsSync(path))) {
    if (performance.now() > endMs)
      throw new Violation(`${place.name} keeps its damaged table:\n${place.lastLogLines(8).join("\n")}`);
    if (performance.now() > restartMs) {
      await killAs("crash", [place]);
      restartMs = performance.now() + ATTEMPT_MS;
    }
    if (!place.isRunning) place.start(token);
    place.endExpected = true;
    await cluster.open(place, 2_000).catch(() => {});
    await cluster.call(place, READ_ALL);
    await sleep(500);
  }
  if (!place.isRunning) place.start(token);
  place.endExpected = false;
  await cluster.open(place, TIMEOUT_MS);
}

export const DAMAGE_NEMESES: readonly NemesisKind[] = [
  { name: "damage-seal", lane: "surgery", strike: whileSealing },
  { name: "damage-join", lane: "surgery", strike: whileJoining },
];
