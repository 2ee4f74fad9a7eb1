/**
 * Keeps the addresses in this node's replicated row equal to its configuration. Peers learn a new cluster address from
 * the node itself as soon as it connects to them; nodes read the row when they start, and clients get the addresses
 * from it. Runs in one worker of each node.
 */
import { PeriodicDuty } from "@strongroom/runtime";
import { localRow, NotCommittedError, runTransaction, UnavailableError } from "@strongroom/storage";
import { commandWait, type DutyParts } from "../port/duty-parts.ts";
import type { WorkerStore } from "../port/worker-store.ts";
import { decodeNodeRecord, encodeNodeRecord, type NodeRecord, nodeKey } from "../state/node-record.ts";

type NodeAddresses = Pick<NodeRecord, "clusterAddress" | "apiAddress" | "grpcAddress">;

export interface AddressKeeperParts extends DutyParts {
  readonly store: WorkerStore;
  readonly addresses: NodeAddresses;
}

const LOOK_MS = 1_000;

export class AddressKeeper extends PeriodicDuty {
  readonly #parts: AddressKeeperParts;

  constructor(parts: AddressKeeperParts) {
    super({ intervalMs: LOOK_MS, timers: parts.timers });
    this.#parts = parts;
  }

  /** Updates the row if its addresses are outdated. */
  protected override async pass(): Promise<void> {
    const { store, isOpen, addresses, logger } = this.#parts;
    if (!isOpen()) return;
    const key = nodeKey(store.nodeId);
    if (changed(localRow(store, key)?.value, addresses) === undefined) return;
    await runTransaction(
      store,
      (tx) => {
        const record = changed(tx.get(key)?.value, addresses);
        if (record !== undefined) tx.put(key, 0, encodeNodeRecord(record));
      },
      { mode: "write", ...commandWait(store, this.signal) },
    );
    logger.info("the cluster has recorded this node's new addresses", { ...addresses });
  }

  protected override failed(error: Error): void {
    const isUsual = error instanceof UnavailableError || error instanceof NotCommittedError;
    if (isUsual || !this.#parts.isOpen()) return;
    this.#parts.logger.warn("this node's new addresses could not be recorded; retrying", { error });
  }
}

/** The record with `addresses`; undefined if there is no record or nothing changed. */
function changed(row: Uint8Array | undefined, addresses: NodeAddresses): NodeRecord | undefined {
  const record = row === undefined ? undefined : decodeNodeRecord(row);
  if (record === undefined) return undefined;
  const { clusterAddress, apiAddress, grpcAddress } = addresses;
  const isSame =
    record.clusterAddress === clusterAddress && record.apiAddress === apiAddress && record.grpcAddress === grpcAddress;
  return isSame ? undefined : { ...record, clusterAddress, apiAddress, grpcAddress };
}
