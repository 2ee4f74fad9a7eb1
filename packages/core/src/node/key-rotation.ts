/**
 * Rotates the key that encrypts new rows: on request, and on the leader by age and use. The operator's settings are one
 * encrypted system row, as JSON with a version.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { type Logger, present } from "@strongroom/runtime";
import { KEYRING_KEY, type Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { CLUSTER_EPOCH, raiseEpochs } from "../common/epochs.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

/** Vault's settings, with its defaults and limits. */
export interface RotationSettings {
  readonly enabled: boolean;
  readonly maxOperations: number;
  /** 0 for no rotation by age. */
  readonly intervalMs: number;
}

export interface KeyUse {
  readonly term: number;
  readonly installedMs: number;
  /** Commands that were committed since the keyring changed. */
  readonly operations: number;
}

export const MAX_OPERATIONS = 3_865_470_566;
export const MIN_OPERATIONS = 1_000_000;
const DEFAULT_SETTINGS: RotationSettings = { enabled: true, maxOperations: MAX_OPERATIONS, intervalMs: 0 };
/** A keyring holds 1,024 keys and never loses one. The last ones are for operators. */
const AUTOMATIC_TERMS = 1_000;

const PATH = "core/key-rotation";
const ROW = new JsonRow<RotationSettings>("the row of key rotation", { version: 1 });
const CHECK_MS = 5 * 60 * 1000;

export function readRotationSettings(tx: Transaction, barrier: Barrier): RotationSettings {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH) ?? DEFAULT_SETTINGS;
}

export function writeRotationSettings(tx: Transaction, barrier: Barrier, settings: RotationSettings): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, settings);
}

export function keyUse(tx: Transaction, barrier: Barrier): KeyUse {
  const { value, revision } = present(tx.peek(KEYRING_KEY), "an unsealed cluster has a keyring");
  return { ...barrier.keyInfo(value), operations: Math.max(0, tx.appliedIndex - revision.index) };
}

/** Adds a data key and a key that authenticates commands. */
export function rotateKeyring(tx: Transaction, barrier: Barrier, nowMs: number): void {
  const { value: keyringRecord } = present(tx.get(KEYRING_KEY), "an unsealed cluster has a keyring");
  tx.put(KEYRING_KEY, 0, barrier.rotate({ keyringRecord, nowMs: Math.floor(nowMs) }));
  raiseEpochs(tx, [CLUSTER_EPOCH]);
}

export function keyRotation(barrier: Barrier, logger: Logger): BackgroundTask {
  return {
    name: "key-rotation",
    everyMs: CHECK_MS,
    async run(store) {
      const isDue = (tx: Transaction): boolean => {
        const { enabled, maxOperations, intervalMs } = readRotationSettings(tx, barrier);
        const { installedMs, operations } = keyUse(tx, barrier);
        return (
          enabled && (operations >= maxOperations || (intervalMs > 0 && store.nowMs() - installedMs >= intervalMs))
        );
      };
      if (!(await store.read(isDue))) return;
      const term = await store.write((tx) => {
        const { term: current } = keyUse(tx, barrier);
        // Another request may have rotated it meanwhile.
        if (!isDue(tx) || current >= AUTOMATIC_TERMS) return current;
        rotateKeyring(tx, barrier, store.nowMs());
        return current + 1;
      });
      if (term >= AUTOMATIC_TERMS)
        logger.warn("the encryption key is due, but only an operator can rotate it now", { term });
      else logger.info("the encryption key was rotated automatically", { term });
    },
  };
}
