import { expect, it } from "vitest";
import { Alarm } from "./alarm.ts";
import { VirtualTime } from "./testing/index.ts";

it("rings once at its newest deadline, and not when it is switched off", () => {
  const time = new VirtualTime();
  const startMs = time.monotonicMs();
  const rung: number[] = [];
  const alarm = new Alarm({ clock: time, timers: time }, () => rung.push(time.monotonicMs() - startMs));
  for (const ms of [3, 7, 7]) alarm.set(startMs + ms);
  time.advance(10);
  alarm.set(startMs + 15);
  alarm.set(undefined);
  time.advance(10);
  expect(rung).toEqual([7]);
});
