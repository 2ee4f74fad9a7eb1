/**
 * `operator raft snapshot drill`: opens a snapshot in memory, without a node. Nothing here can revoke, rotate or write,
 * and only a key service is called.
 */
import { Barrier, createKeyWrap, decodeClusterRecord, SharedKeys } from "@strongroom/barrier";
import { inspectSnapshot, SnapshotRefusedError } from "@strongroom/cluster";
import { Drill, type DrillReport } from "@strongroom/core";
import { present, type SecretBytes, silentLogger, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { decodeSealRecord, findCommitment, openShares, parseShare, type SealRecord } from "@strongroom/seal";
import { CLUSTER_KEY, decodeRow, KEYRING_KEY, mapKey } from "@strongroom/storage";
import { type ConfigOverrides, parseServerConfigs, readConfigFiles } from "../config/index.ts";
import type { RestorableState } from "../replay/restore-point.ts";
import { findWrongSignature } from "../replay/signatures.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import type { DrilledWindow } from "./window-drill.ts";

export { type DrilledWindow, drillWindow } from "./window-drill.ts";

export interface DrillArguments extends RestorableState {
  /** The files from before the state, whose signatures the state's keyring verifies too. */
  readonly earlier?: DrilledWindow["signed"] | undefined;
  /** A server's configuration with the seal's key service. Empty: the snapshot is opened with key shares. */
  readonly configFiles: readonly string[];
  readonly overrides: ConfigOverrides;
  /** Returns as many key shares as the snapshot's own threshold. */
  readonly readShares: (threshold: number) => Promise<readonly string[]>;
}

export type DrilledSnapshot = Awaited<ReturnType<typeof inspectSnapshot>> & { readonly report: DrillReport };

/** Throws the errors of `inspectSnapshot` and of the seal, and `SnapshotRefusedError` for a wrong share or signature. */
export async function drillSnapshot(given: DrillArguments): Promise<DrilledSnapshot> {
  const records = new Map([KEYRING_KEY, CLUSTER_KEY].map((key) => [mapKey(key), undefined as Uint8Array | undefined]));
  const { sealRecord } = await inspectSnapshot(given.open(), (rows) => {
    for (const { key, value } of rows) {
      if (key.length === 1 && records.has(mapKey(key))) records.set(mapKey(key), decodeRow(value).value);
    }
  });
  const [keyringRecord, clusterRecord] = records.values();
  if (sealRecord === undefined || keyringRecord === undefined || clusterRecord === undefined) {
    throw new SnapshotRefusedError("The snapshot comes from a cluster that was never initialised: it holds nothing.");
  }
  const record = decodeSealRecord(sealRecord);
  const keys = SharedKeys.create();
  const barrier = new Barrier({}, { keys, entropy: nodeEntropy, logger: silentLogger });
  const rootKey = await rootKeyOf(record, given);
  try {
    const { clusterId } = decodeClusterRecord(clusterRecord);
    barrier.open({ rootKey: rootKey.expose(), barrierId: record.barrierId, clusterId, keyringRecord });
    const drill = new Drill(barrier);
    const inspected = await inspectSnapshot(given.open(), (rows) => drill.add(rows));
    const wrong =
      findWrongSignature(keys, given.replay ?? inspected, given.moment) ??
      given.earlier?.map((each) => findWrongSignature(keys, each)).find((part) => part !== undefined);
    if (wrong !== undefined) {
      throw new SnapshotRefusedError(`The ${wrong}'s signature is wrong: it was changed after it was saved.`);
    }
    return { ...inspected, report: await drill.report() };
  } finally {
    rootKey.wipe();
    barrier.seal();
  }
}

async function rootKeyOf(record: SealRecord, given: DrillArguments): Promise<SecretBytes> {
  if (record.type === "auto" && given.configFiles.length > 0) return openByKeyService(record, given);
  if (record.type === "auto" && !record.sharesOpen) {
    const named = record.sealedKeys.map(({ type, keyId }) => `${type} (${keyId})`).join(" or ");
    throw new SnapshotRefusedError(`Only the key of ${named} opens this snapshot: name its seal with -config=FILE.`);
  }
  const shares = (await given.readShares(record.threshold)).map((text) => parseShare(utf8(text)));
  try {
    if (shares.some((share) => findCommitment(share, record, record.commitments) === undefined)) {
      throw new SnapshotRefusedError(
        "A key share does not belong to this snapshot. Use the shares that were valid at its last moment.",
      );
    }
    const { sharesKey, rootKey } = await openShares(shares, record, createKeyWrap({ entropy: nodeEntropy }));
    sharesKey.wipe();
    return present(rootKey, "these shares open the seal");
  } finally {
    for (const share of shares) share.fill(0);
  }
}

async function openByKeyService(record: SealRecord, { configFiles, overrides }: DrillArguments): Promise<SecretBytes> {
  const { seal } = parseServerConfigs(readConfigFiles(configFiles), overrides);
  const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, logger: silentLogger };
  const services = openKeyServices(seal, world);
  try {
    const { unsealKey, rootKey } = await services.open(record);
    unsealKey.wipe();
    return rootKey;
  } finally {
    await services.close();
  }
}
