/** The clocks on the wall of an archive's scene. An *instant* is a true time, which is the monotonic one. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";

/** The archive ignores a log time that is ahead by no more than this. */
const SLACK_MS = 2_000;
/** A cluster needs a moment to notice that its clocks were set. */
const NOTICE_MS = 2_000;
const LIMIT_MS = 300_000;

export class SceneClock {
  readonly time: VirtualTime = new VirtualTime();
  /** The sum of all steps forward, by which the log time can have leapt. */
  leapsMs = 0;
  /** From each instant on, the wall shows the instant plus this offset. */
  readonly #pieces = [{ fromMs: Number.NEGATIVE_INFINITY, offsetMs: this.time.wallMs() }];

  get nowMs(): number {
    return this.time.monotonicMs();
  }

  get wasSet(): boolean {
    return this.#pieces.length > 1;
  }

  /** How far a restored moment may be from the one that was asked for. */
  get slackMs(): number {
    return this.wasSet ? SLACK_MS : 0;
  }

  /** True if the clocks were set after this instant, or too shortly before it for a mark to say so. */
  wasSetAround(instantMs: number): boolean {
    return this.#pieces.some(({ fromMs }) => fromMs + 2 * NOTICE_MS > instantMs);
  }

  set(deltaMs: number): void {
    this.time.jumpWall(deltaMs);
    this.leapsMs += Math.max(0, deltaMs);
    this.#pieces.push({ fromMs: this.nowMs, offsetMs: this.time.wallMs() - this.nowMs });
  }

  wallAt(instantMs: number): number {
    return instantMs + (this.#pieces.findLast(({ fromMs }) => fromMs <= instantMs)?.offsetMs ?? 0);
  }

  /** The instants at which the clocks showed `wallMs`, or would have if they had been set `marginMs` earlier or later. */
  instantsOf(wallMs: number, marginMs: number = NOTICE_MS): number[] {
    return this.#pieces.flatMap(({ fromMs, offsetMs }, at) => {
      const [instantMs, endMs] = [wallMs - offsetMs, this.#pieces[at + 1]?.fromMs ?? Number.POSITIVE_INFINITY];
      const toMs = Math.min(endMs + marginMs, this.nowMs + this.slackMs);
      return fromMs - marginMs <= instantMs && instantMs <= toMs ? [instantMs] : [];
    });
  }

  /** Runs one timer in each turn of the event loop, until `work` has settled. */
  async run(work: Promise<void>): Promise<void> {
    let hasSettled = false;
    const watched = work.finally(() => {
      hasSettled = true;
    });
    watched.catch(() => {});
    for (await nextTurn(); !hasSettled; await nextTurn()) {
      if (!this.time.step(LIMIT_MS)) throw new Error("the scene does not end");
    }
    return watched;
  }
}
