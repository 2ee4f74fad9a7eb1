/** Strongroom, OpenBao and Vault side by side, in one network that has nothing but loopback. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rerunInLoopback } from "@strongroom/test/loopback-network";
import { peerCommand, VAULTS } from "@strongroom/test/peers";
import { startBao, startVault } from "./bao.ts";
import { builtPackage } from "./built-package.ts";
import { keyExchangeOf } from "./connection.ts";
import { LEASES } from "./contest.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Subject } from "./subject.ts";

/** All ports are free in the benchmark's own network. */
const BASE_PORT = 18_400;

/** Installs the peers, and then runs this command again in its own network. */
export function rerunWithPeers(): Promise<void> {
  builtPackage();
  peerCommand("OpenBao");
  peerCommand(VAULTS[0]);
  return rerunInLoopback();
}

interface Entrants {
  /** The launcher of another release, which gets a cluster too. */
  readonly baseline?: string | undefined;
  /** Adds OpenBao and Vault. Default: true. */
  readonly withPeers?: boolean;
  /** Adds a cluster of Strongroom with read leases. */
  readonly withLeases?: boolean;
}

/** Runs `use` with a new cluster of each product. */
export async function withProducts(
  use: (subjects: readonly Subject[]) => Promise<void>,
  { baseline, withPeers = true, withLeases }: Entrants = {},
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const place = (i: number) => ({ directory: join(directory, String(i)), basePort: BASE_PORT + 100 * i });
  const launchers = Object.entries({ strongroom: builtPackage(), ...(baseline !== undefined && { baseline }) });
  const starts = [
    ...launchers.map(async ([name, launcher], i) => ({ ...(await startStrongroom({ ...place(i), launcher })), name })),
    ...(withPeers ? [startBao(place(2)), startVault(place(3))] : []),
    ...(withLeases ? [startStrongroom({ ...place(4), launcher: builtPackage() }).then(namedLeases)] : []),
  ];
  try {
    const subjects = await Promise.all(starts);
    await subjects
      .find(({ name }) => name === LEASES)
      ?.asRoot("POST", "sys/storage/raft/read-leases", { enabled: true });
    await use(subjects);
  } finally {
    await Promise.allSettled(starts.map(async (starting) => (await starting).close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

function namedLeases(subject: Subject): Subject {
  return { ...subject, name: LEASES };
}

/** Prints the TLS key exchange of each subject, and returns them by the subjects' names. */
export async function reportKeyExchanges(subjects: readonly Subject[]): Promise<Readonly<Record<string, string>>> {
  const entries = await Promise.all(subjects.map(async (each) => [each.name, await keyExchangeOf(each)] as const));
  process.stdout.write(`Key exchange: ${entries.map((entry) => entry.join(" ")).join(", ")}\n`);
  return Object.fromEntries(entries);
}
