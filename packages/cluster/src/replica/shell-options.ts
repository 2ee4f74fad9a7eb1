/** The parts of a replica with real disk, network and time, and what its shell keeps open. */
import type { Metrics, Random, RuntimeParts } from "@strongroom/runtime";
import type { Table } from "@strongroom/storage";
import type { DiskKeeperOptions } from "../disk/disk-keeper.ts";
import type { DiskSpace } from "../disk/disk-space.ts";
import type { IncarnationSource } from "../disk/incarnations.ts";
import type { ReplicaChannel } from "../port/worker-port.ts";
import type { ScrubberOptions } from "../scrub/scrubber.ts";
import type { SnapshotSigner } from "../snapshot/types.ts";
import type { CommandAuthenticator } from "../state/authenticator.ts";
import type { GenerationStore } from "../state/generation-store.ts";
import type { KeyScan } from "../state/key-filter.ts";
import type { PeerTransport } from "../transport/transport.ts";
import type { WalContents, WalEvents, WalHandle } from "../wal/types.ts";
import type { ReplicaOptions } from "./options.ts";

export interface ReplicaShellOptions extends ReplicaOptions {
  readonly tickMs: number;
  /** See `StateMachineOptions`. */
  readonly milestoneEvery?: number;
  /** Describes damage of the table that is known at the start. */
  readonly damage?: string | undefined;
  readonly scrub: ScrubberOptions;
  readonly disk: DiskKeeperOptions;
}

export interface ReplicaShellParts extends RuntimeParts {
  readonly random: Random;
  readonly metrics: Metrics;
  readonly wal: WalContents;
  readonly openWal: (wal: WalContents, events: WalEvents) => WalHandle;
  readonly generations: GenerationStore;
  /** Not yet listening. */
  readonly transport: PeerTransport;
  readonly authenticator: CommandAuthenticator;
  /** Signs and verifies snapshot trailers. Used only while this node is unsealed. */
  readonly snapshotSigner?: SnapshotSigner;
  readonly snapshotAuthenticator: CommandAuthenticator;
  readonly incarnations: IncarnationSource;
  /** Disk space of the data directory. */
  readonly diskSpace: DiskSpace;
  /** Receives each finding about the table: its damage, or undefined after a scrub that found none. */
  readonly onTableChecked?: (damage: string | undefined) => void;
  /** The process must end. Called once. */
  readonly onFatal: (error: Error) => void;
}

export interface Worker {
  readonly channel: ReplicaChannel;
  /** The generation that the worker has open. */
  generation: string;
}

/** A received generation that waits to be switched in or discarded. */
export interface Standby {
  readonly generation: string;
  readonly table: Table;
  readonly keyScan: KeyScan;
}
