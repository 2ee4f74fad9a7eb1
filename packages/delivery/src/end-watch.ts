/** Notices when a credential has ended that a consumer's target still holds. */
import type { Cancel } from "@strongroom/runtime";
import type { Versions } from "./difference.ts";
import type { Version } from "./issuer.ts";
import { untilRotationMs } from "./responses.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Origin } from "./types.ts";

/** A credential that is replaced within this time of its end is not announced. */
const GRACE_MS = 2000;
/** A renewal, a refusal or a login may bring the end forward. */
const LOOK_MS_MAX = 10_000;

export class EndWatch {
  readonly #context: Surroundings["context"];
  readonly #onEnded: (origin: Origin) => void;
  readonly #announced = new WeakSet<Version>();
  #cancel: Cancel | undefined;

  /** `onEnded` is called once for each credential. */
  constructor(context: Surroundings["context"], onEnded: (origin: Origin) => void) {
    this.#context = context;
    this.#onEnded = onEnded;
  }

  /** Watches these versions in place of the earlier ones. Call it again when one of them may have ended early. */
  watch(held: Versions): void {
    const { clock, timers } = this.#context;
    this.#cancel?.();
    const firstMs = Math.min(...[...held.values()].map((version) => this.#endMs(version)));
    if (firstMs === Number.POSITIVE_INFINITY) return;
    const leftMs = Math.min(Math.max(0, firstMs - clock.monotonicMs()), LOOK_MS_MAX);
    this.#cancel = timers.after(Math.ceil(leftMs) + GRACE_MS, () => {
      for (const [source, version] of held) {
        if (version === undefined || this.#endMs(version) + GRACE_MS > clock.monotonicMs()) continue;
        this.#announced.add(version);
        this.#onEnded(source);
      }
      this.watch(held);
    });
  }

  #endMs(version: Version | undefined): number {
    if (version?.endMs === undefined || this.#announced.has(version)) return Number.POSITIVE_INFINITY;
    const endMs = version.endMs();
    // A rotation may be held back, so only the next password shows that one of a static role has ended.
    const isEstimate = untilRotationMs(version.secret) !== undefined && Number.isFinite(endMs);
    return isEstimate ? Number.POSITIVE_INFINITY : endMs;
  }
}
