import type { World } from "@strongroom/template";

/** A year, a month, a day, an hour, a minute and a second. */
const SHIFT_MS = ((((365 + 32) * 24 + 1) * 60 + 1) * 60 + 1) * 1000;

/** Returns the world at a time whose every part differs. A second rendering in it reveals a template that uses `now`. */
export function later({ clock, entropy }: World): World {
  return { clock: { wallMs: () => clock.wallMs() + SHIFT_MS, monotonicMs: () => clock.monotonicMs() }, entropy };
}
