/** The controller's second job. Every replica answers kubeseal, and the leader writes the Secrets. */
import { asError } from "@strongroom/runtime";
import type { Program } from "../cluster/program.ts";
import type { Reconciler } from "../cluster/reconciler.ts";
import { connect, type UpstreamSettings } from "../upstream/settings.ts";
import { parseKeyName } from "../upstream/transit-key.ts";
import { listenForKubeseal } from "./kubeseal-listener.ts";
import { SealedSecretReconciler } from "./reconciler.ts";
import { SealingKeys } from "./sealing-keys.ts";

export interface SealingOptions extends UpstreamSettings {
  /** `MOUNT/NAME`. */
  readonly key: string;
  /** The address for kubeseal's requests. Nothing listens without it. */
  readonly listenAddress: string | undefined;
}

export interface Sealing {
  readonly reconciler: Reconciler;
  close(): Promise<void>;
}

/** Succeeds even if Strongroom is away. Throws `SetupError`. */
export async function startSealing(options: SealingOptions, program: Program): Promise<Sealing> {
  const { logger, stop } = program;
  const { key, listenAddress } = options;
  const keyName = parseKeyName(key);
  const delivery = connect(options, logger);
  const keys = new SealingKeys({ ...program, delivery }, keyName);
  let closeListener: (() => void) | undefined;
  const close = (): Promise<void> => {
    closeListener?.();
    return delivery.close({ revoke: true });
  };
  try {
    if (listenAddress !== undefined) closeListener = await listenForKubeseal(listenAddress, program, keys);
  } catch (error) {
    await close();
    throw error;
  }
  keys.current().then(
    (versions) => logger.info("the sealing keys are ready", { key, versions: versions.length }),
    (error: unknown) => stop.aborted || logger.warn("the sealing keys cannot be read", { error: asError(error) }),
  );
  return { reconciler: (term) => new SealedSecretReconciler(term, keys).run(), close };
}
