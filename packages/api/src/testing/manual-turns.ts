import { setImmediate } from "node:timers/promises";
import type { Cancel } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";

/** Virtual time in which a test ends each turn of the event loop itself. */
export class ManualTurns extends VirtualTime {
  readonly #immediates: (() => void)[] = [];

  override immediate(callback: () => void): Cancel {
    this.#immediates.push(callback);
    return () => {};
  }

  async turn(count = 1): Promise<void> {
    for (let index = 0; index < count; index++) {
      for (const callback of this.#immediates.splice(0)) callback();
      await setImmediate();
    }
  }
}
