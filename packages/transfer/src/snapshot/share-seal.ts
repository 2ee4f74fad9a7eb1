/** Asks for the source's unseal shares, and combines them. */
import { checkShare, combineShares, InvalidShareError, parseShare, SealConfigError } from "@strongroom/seal";
import { alteredError, SnapshotError } from "./errors.ts";
import { gcmOpen } from "./gcm.ts";
import type { Seal, SealSources } from "./seal.ts";
import type { StoredJson } from "./stored-json.ts";

/** `settings` is the snapshot's `core/seal-config`. Throws `SnapshotError`. */
export async function shareSeal(settings: StoredJson, { askShare }: SealSources, namespace: string): Promise<Seal> {
  const config = { shares: settings.integer("secret_shares"), threshold: settings.integer("secret_threshold") };
  const { threshold } = config;
  const owner = namespace === "" ? "snapshot" : `namespace ${namespace}`;
  const shares: Uint8Array[] = [];
  try {
    for (let number = 1; number <= threshold; number++) {
      const text = Buffer.from((await askShare({ number, threshold, namespace })).trim());
      if (text.length === 0) {
        throw new SnapshotError(`Unseal share ${number} is missing: the ${owner} needs ${threshold}, one on a line.`);
      }
      const share = parseShare(text);
      text.fill(0);
      shares.push(share);
      checkShare(share, config);
      // Shares of one split differ in their last byte.
      const first = 1 + shares.findIndex((other) => other.at(-1) === share.at(-1));
      if (first < number) {
        throw new SnapshotError(
          `Share ${number} repeats share ${first}, or is from another set. Give ${threshold} different ones.`,
        );
      }
    }
    const key = await combineShares(shares, config);
    return {
      key,
      open: async (blob) => gcmOpen(key, blob.bytes(1)),
      wrongKey: `The shares do not open the ${owner}: at least one is wrong. They must be the unseal shares that the source had when it saved the snapshot.`,
      close: () => void key.fill(0),
    };
  } catch (cause) {
    if (cause instanceof SealConfigError) throw alteredError("its seal has an impossible threshold", { cause });
    if (!(cause instanceof InvalidShareError)) throw cause;
    throw new SnapshotError(`One of the lines is no unseal share of the ${owner}: ${cause.message}.`, { cause });
  } finally {
    for (const share of shares) share.fill(0);
  }
}
