/**
 * The replica's side of a node: its identity, disk, network and the replica itself. Runs on its own thread, or together
 * with a worker in the development server.
 */
import { join } from "node:path";
import { SharedCommandAuthenticator, type SharedKeys } from "@strongroom/barrier";
import {
  BOOTSTRAP_INDEX,
  bootstrapTable,
  createWal,
  DamageWatch,
  DEFAULT_FLUSH_EVERY_BYTES,
  DEFAULT_SCRUB,
  DEFAULT_TAIL_LIMITS,
  DISK_INTERVAL_MS,
  type DiskSpace,
  type DiskThresholds,
  DiskWatch,
  damageOf,
  decodeReplicaState,
  drawNodeId,
  FileIncarnations,
  Generations,
  INITIAL_GENERATION,
  isTableDamage,
  type JoinedMember,
  joinCluster,
  NodeDiskSpace,
  NodeIdentity,
  NodeWalDisk,
  noteDamage,
  QuarantineError,
  quarantine,
  REPLACE_NODE,
  REPLICA_STATE_KEY,
  type ReplicaChannel,
  ReplicaShell,
  recoverWal,
  refuseQuarantined,
  refuseUnfinishedRestore,
  SUPPORTED_VERSION,
  SucceededError,
  type Succession,
  TlsPeerTransport,
  timingsFor,
  type WalContents,
  type WalEvents,
  type WalHandle,
  wasNeverInitialised,
  whileNodeStands,
} from "@strongroom/cluster";
import { toNodeId } from "@strongroom/raft";
import {
  asError,
  type Entropy,
  fromHex,
  type Metrics,
  type Random,
  type RuntimeParts,
  StrongroomError,
  sleep,
} from "@strongroom/runtime";
import type { NodeSettings } from "../settings/settings.ts";
import { describeDisk } from "../wiring/disk-usage.ts";
import { type Members, withMemberNames } from "./member-names.ts";
import { olderMemberReport } from "./older-member-report.ts";
import { type HealingParts, healTable } from "./table-healing.ts";

export interface ReplicaHostParts extends Pick<HealingParts, "onFetching">, RuntimeParts {
  readonly settings: NodeSettings;
  readonly keys: SharedKeys;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly metrics: Metrics;
  /** `directory` has the log's segments. */
  readonly openWal: (directory: string, wal: WalContents, events: WalEvents) => WalHandle;
  /** The table is damaged, and opening the node again may replace it. Can be called repeatedly. */
  readonly onDamaged?: () => void;
  readonly onFatal: (error: Error) => void;
}

/** The table is too damaged to be opened, and no member has sent the state yet. */
export class AwaitsMemberError extends StrongroomError {
  readonly code = "unavailable";
}

/** The data directory cannot be used in its present state; the message says what to do. */
class UnusableDirectoryError extends StrongroomError {
  readonly code = "quarantined";
}

const JOIN_TIMEOUT_MS = 600_000;
const OWN_ELECTION_TIMEOUT_MS = 30_000;
const POLL_MS = 20;

export class ReplicaHost {
  readonly #shell: ReplicaShell;
  readonly #transport: TlsPeerTransport;
  readonly #parts: ReplicaHostParts;
  readonly #damageWatch: DamageWatch;

  private constructor(shell: ReplicaShell, transport: TlsPeerTransport, parts: ReplicaHostParts) {
    this.#shell = shell;
    this.#transport = transport;
    this.#parts = parts;
    const onCurable = (): void => parts.onDamaged?.();
    this.#damageWatch = new DamageWatch({ ...parts, transport, status: () => shell.status(), onCurable });
    this.#damageWatch.start();
  }

  /**
   * Recovers the node from its disk. With an empty disk, creates a cluster of one node or joins that of the join token.
   */
  static async open(parts: ReplicaHostParts): Promise<ReplicaHost> {
    const { settings, clock, timers, random, keys } = parts;
    let knownMembers: Members = () => [];
    const logger = withMemberNames(parts.logger, () => knownMembers());
    const directory = settings.dataDirectory;
    refuseQuarantined(directory);
    refuseUnfinishedRestore(directory);
    const identity = NodeIdentity.open(directory);
    const generations = await Generations.open(directory);
    const diskSpace = new NodeDiskSpace(directory, () => describeDisk(settings));
    await giveUpReserveIfFull(diskSpace, settings.disk);
    const onOlderMembers = olderMemberReport(parts, () => knownMembers());
    let opened: ReplicaShell | undefined;
    const succession: Succession = {
      notices: () => opened?.successionNotices(),
      onSucceeded(successor) {
        const error = new SucceededError(successor);
        quarantine(directory, error.message);
        parts.onFatal(error);
      },
    };
    const transport = new TlsPeerTransport(
      { listen: settings.clusterListen },
      { clock, timers, random, logger, onOlderMembers, succession },
    );
    const walDirectory = join(directory, "wal");
    const begin = { ...parts, identity, transport, generations, walDirectory };
    const { wal: recovered, members } = await recoverOrBegin(begin);
    const { wal, damage, hasPeers } = await healTable(recovered, begin);
    const authenticator = new SharedCommandAuthenticator(keys);
    const nodeId = wal.identity.nodeId;
    const self = { nodeId, name: settings.name };
    knownMembers = () => [self];
    // The shell is open before any file can have changed.
    generations.onCompactedDamage = (reason) => shell.damageMet(reason);
    const shell: ReplicaShell = await ReplicaShell.open(
      {
        id: nodeId,
        clusterId: () => identity.membership?.clusterId,
        clusterAddress: settings.clusterAddress,
        roundTripMsTo: (peer) => transport.roundTripMsTo(peer),
        ...timingsFor(settings.pace),
        tailLimits: DEFAULT_TAIL_LIMITS,
        flushEveryBytes: DEFAULT_FLUSH_EVERY_BYTES,
        seeds: members.map((member) => ({ id: toNodeId(member.nodeId), address: member.clusterAddress })),
        supportedVersion: SUPPORTED_VERSION,
        damage,
        scrub: DEFAULT_SCRUB,
        disk: { ...settings.disk, intervalMs: DISK_INTERVAL_MS },
      },
      {
        ...parts,
        logger,
        wal,
        openWal: (contents, events) => parts.openWal(walDirectory, contents, events),
        generations,
        transport,
        authenticator,
        snapshotAuthenticator: {
          verify: (keyId, message, mac) => authenticator.verify(keyId, message, mac, "snapshot"),
        },
        snapshotSigner: {
          sign: (message) => (keys.isOpen() ? authenticator.sign(message, "snapshot") : undefined),
        },
        incarnations: openIncarnations(wal, parts),
        diskSpace,
        onTableChecked: (found) => noteDamage(directory, found),
        onFatal: (error) => {
          if (error instanceof QuarantineError) quarantine(directory, error.message);
          const isDamage = isTableDamage(error);
          if (isDamage) noteDamage(directory, error.message);
          if (isDamage && parts.onDamaged !== undefined && shell.status().members.length > 1) parts.onDamaged();
          else parts.onFatal(error);
        },
      },
    ).catch((cause: unknown) => {
      if (isTableDamage(cause)) noteDamage(directory, asError(cause).message);
      const isNewDamage = damage === undefined && isTableDamage(cause) && damageOf(directory, wal) !== undefined;
      if (hasPeers !== true && !isNewDamage) throw cause;
      throw new AwaitsMemberError("the damaged table cannot be opened; waiting for a member with the state", { cause });
    });
    knownMembers = () => [self, ...shell.status().members.filter(({ name }) => name !== ""), ...members];
    opened = shell;
    const host = new ReplicaHost(shell, transport, parts);
    if (identity.membership === undefined) await untilInitIsApplied(shell, wal, parts);
    else await transport.start(identity);
    return host;
  }

  attach(channel: ReplicaChannel): void {
    this.#shell.attach(channel).catch((error: Error) => this.#parts.onFatal(error));
  }

  updateMetrics(): void {
    this.#shell.updateMetrics();
  }

  /** True if the table is known to be damaged, and the cluster has another member that may send the state. */
  canBeHealed(): boolean {
    const { dataDamaged, members } = this.#shell.status();
    return dataDamaged && members.length > 1;
  }

  /** The first unsealing has given the node a certificate, so the cluster port can open. */
  async certified(): Promise<void> {
    await this.#transport.start(NodeIdentity.open(this.#parts.settings.dataDirectory));
  }

  async close(handOverMs: number): Promise<void> {
    const watched = this.#damageWatch.close();
    await this.#shell.handOver(handOverMs);
    await this.#shell.close();
    await watched;
  }
}

/** After a crash, an init may be only in the log. The node would deny it until it has elected itself. */
async function untilInitIsApplied(
  shell: ReplicaShell,
  { entries }: WalContents,
  { clock, timers }: RuntimeParts,
): Promise<void> {
  const initIndex = entries.find(({ data }) => data.length > 0)?.index ?? 0;
  const deadlineMs = clock.monotonicMs() + OWN_ELECTION_TIMEOUT_MS;
  while (shell.status().appliedIndex < initIndex && clock.monotonicMs() < deadlineMs) await sleep(timers, POLL_MS);
}

/** A start writes before the first check of the disk. */
async function giveUpReserveIfFull(space: DiskSpace, thresholds: DiskThresholds): Promise<void> {
  if (new DiskWatch(thresholds).judge(await space.look()).action === "release") await space.release();
}

/** If the file is missing, the count continues from the clock in milliseconds, which exceeds any number of starts. */
function openIncarnations(wal: WalContents, { settings, clock, logger }: ReplicaHostParts): FileIncarnations {
  const hasRun = wal.entries.length > 0 || wal.base.index > BOOTSTRAP_INDEX;
  const incarnations = FileIncarnations.open(settings.dataDirectory, hasRun ? Math.floor(clock.wallMs()) : 0);
  // A restored directory has a state without entries, and never had the file.
  if (incarnations.wasMissing && wal.entries.length > 0)
    logger.warn("the file that counts this node's worker starts was missing; the count continues from the clock", {
      path: incarnations.path,
    });
  return incarnations;
}

interface BeginParts extends ReplicaHostParts, Pick<HealingParts, "identity" | "generations" | "walDirectory"> {
  readonly transport: TlsPeerTransport;
}

async function recoverOrBegin(
  parts: BeginParts,
): Promise<{ readonly wal: WalContents; readonly members: readonly JoinedMember[] }> {
  const { settings, identity, logger, walDirectory } = parts;
  const disk = new NodeWalDisk(walDirectory);
  // Recovery removes a torn tail of the log, which on a running server would be the current write.
  const recovered = await whileNodeStands(settings.dataDirectory, () => recoverWal(disk), { optional: true });
  switch (recovered.status) {
    case "ok":
      if (settings.joinToken !== undefined && identity.membership === undefined && wasNeverInitialised(recovered)) {
        logger.info("this node waited for its initialisation and has no data; it joins another cluster instead");
        await discardLog(disk, parts.generations);
        break;
      }
      if (settings.joinToken !== undefined)
        logger.info(
          "ignoring the join token: this node is already a member, and only a node with an empty data directory can join",
        );
      if (recovered.tornBytes > 0)
        logger.warn("removed an incomplete write at the end of the log", {
          bytes: recovered.tornBytes,
        });
      return { wal: recovered, members: [] };
    case "damaged":
      throw new UnusableDirectoryError(
        `The log in ${walDirectory} is damaged: ${recovered.reason}. This node cannot take part in the cluster with it. ${REPLACE_NODE}`,
      );
    case "empty":
      break;
  }
  if (settings.joinToken === undefined && identity.membership === undefined)
    return { wal: await bootstrap(parts, disk), members: [] };
  const { membership, members } = await joinByToken(parts);
  const wal = createWal(disk, {
    nodeId: toNodeId(membership.nodeId),
    clusterId: fromHex(membership.clusterId.replaceAll("-", "")),
  });
  return { wal, members };
}

/** Interrupted after any step, it leaves a directory that a node can begin with. */
async function discardLog(disk: NodeWalDisk, generations: Generations): Promise<void> {
  for (const name of disk.list()) disk.remove(name);
  await generations.retainOnly("none");
}

/** Creates a one-node cluster that waits for its init. */
async function bootstrap({ entropy, generations, logger }: BeginParts, disk: NodeWalDisk): Promise<WalContents> {
  const table = await generations.open(INITIAL_GENERATION);
  try {
    // A start that was interrupted between the two steps below has left an id, which is used now.
    const begun = table.getSync(REPLICA_STATE_KEY);
    const nodeId =
      (begun === undefined ? undefined : decodeReplicaState(begun).confState.voters[0]) ??
      toNodeId(drawNodeId(entropy));
    const installed = await bootstrapTable(table, nodeId);
    logger.info("the data directory is new: this node has no cluster until it is initialised or joins one", {
      nodeId,
    });
    return createWal(disk, { nodeId, clusterId: new Uint8Array(0) }, { installed });
  } finally {
    await table.close();
  }
}

async function joinByToken(parts: BeginParts): ReturnType<typeof joinCluster> {
  const { settings, identity, logger } = parts;
  if (settings.joinToken === undefined) {
    throw new UnusableDirectoryError(
      `${settings.dataDirectory} has the identity of a member but no log. Remove that member from the cluster, empty the directory, and start with a new join token.`,
    );
  }
  const { roundTripMs } = timingsFor(settings.pace).timings;
  const timeoutMs = settings.joinTimeoutMs ?? JOIN_TIMEOUT_MS;
  const options = { ...settings, token: settings.joinToken, identity, timeoutMs, roundTripMs };
  const joined = await joinCluster(options, parts);
  identity.adopt(joined.membership);
  logger.info("this node has joined the cluster", {
    nodeId: joined.membership.nodeId,
    clusterId: joined.membership.clusterId,
  });
  return joined;
}
