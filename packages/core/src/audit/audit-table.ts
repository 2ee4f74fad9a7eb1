/**
 * The cluster's audit devices and the recorded headers, in one system row. Every worker reads it for its records, and
 * one worker of each node for its devices. A change raises the cluster's epoch, which notifies them all.
 */
import { type DeviceConfig, parseDevice } from "@strongroom/audit";
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { CLUSTER_EPOCH, changesEpoch, raiseEpochs } from "../common/epochs.ts";
import { StateCache } from "../common/state-cache.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

const PATH = "core/audit";
const ROW = new JsonRow<AuditTableState>("the audit table", { version: 1 });
const CACHE_KEY = "audit";

interface AuditedHeader {
  /** In lower case. */
  readonly name: string;
  readonly hmac: boolean;
}

export interface AuditTableState {
  readonly devices: readonly DeviceConfig[];
  readonly headers: readonly AuditedHeader[];
}

/** The settings that affect records. */
export interface AuditSettings extends AuditTableState {
  /** True if any device records accessors in clear text. */
  readonly clearAccessors: boolean;
}

const EMPTY: AuditTableState = { devices: [], headers: [] };

export class AuditTable {
  readonly #barrier: Barrier;
  readonly #cache = new StateCache<AuditSettings>("epoch", 1);
  #latest: AuditSettings = settingsOf(EMPTY);

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** The settings in the transaction's state. */
  settings(tx: Transaction): AuditSettings {
    let settings = this.#cache.get(tx, CACHE_KEY);
    if (settings === undefined) {
      settings = settingsOf(this.#load(tx));
      this.#cache.fill(CACHE_KEY, tx, settings);
      this.#latest = settings;
    }
    return settings;
  }

  /** The last settings read, for requests that never reach a state because the listener rejects them. */
  get latest(): AuditSettings {
    return this.#latest;
  }

  change(tx: Transaction, change: (state: AuditTableState) => AuditTableState): void {
    const { devices, headers } = change(this.#load(tx));
    ROW.write(this.#rows(tx), PATH, { devices, headers });
    raiseEpochs(tx, [CLUSTER_EPOCH]);
  }

  onInvalidation(event: Invalidation): void {
    if (changesEpoch(event, CLUSTER_EPOCH)) this.#cache.clear(event.index);
  }

  #load(tx: Transaction): AuditTableState {
    return ROW.read(this.#rows(tx), PATH) ?? EMPTY;
  }

  #rows(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, SYSTEM_SCOPE);
  }
}

function settingsOf(state: AuditTableState): AuditSettings {
  return { ...state, clearAccessors: state.devices.some(showsAccessors) };
}

function showsAccessors({ type, options }: DeviceConfig): boolean {
  try {
    return !parseDevice(type, options).hmacAccessor;
  } catch {
    // A device of a type that this version does not know gets the same records as the others.
    return false;
  }
}
