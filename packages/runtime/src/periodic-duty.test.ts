import { describe, expect, it } from "vitest";
import { PeriodicDuty } from "./periodic-duty.ts";
import { VirtualTime } from "./testing/virtual-time.ts";

const settle = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

class TestDuty extends PeriodicDuty {
  passes = 0;
  readonly failures: string[] = [];
  work: (signal: AbortSignal) => Promise<void> = async () => {};

  protected override pass(): Promise<void> {
    this.passes++;
    return this.work(this.signal);
  }

  protected override failed({ message }: Error): void {
    this.failures.push(message);
  }
}

function started(): { readonly time: VirtualTime; readonly duty: TestDuty } {
  const time = new VirtualTime();
  const duty = new TestDuty({ intervalMs: 100, timers: time });
  duty.start();
  duty.start();
  return { time, duty };
}

describe("PeriodicDuty", () => {
  it("adds one pass for all requests to look soon, and none after it is closed", async () => {
    const { time, duty } = started();
    duty.lookIn(10);
    duty.lookIn(20);
    for (const _ of [1, 2, 3]) {
      time.advance(10);
      await settle();
      expect(duty.passes).toBe(1);
    }
    duty.lookIn(10);
    await duty.close();
    time.advance(1000);
    expect(duty.passes).toBe(1);
  });

  it("leaves no timer behind when it is closed", async () => {
    const { time, duty } = started();
    duty.lookIn(10);
    await duty.close();
    expect(time.step(1000)).toBe(false);
  });

  it("runs at its interval, also after a failure, until it is closed", async () => {
    const { time, duty } = started();
    duty.work = () => Promise.reject(new Error("no leader"));
    time.advance(100);
    await settle();
    time.advance(100);
    await settle();
    expect(duty.failures).toEqual(["no leader", "no leader"]);
    await duty.close();
    duty.start();
    time.advance(1000);
    await duty.look();
    expect(duty.passes).toBe(2);
  });

  it("never runs two passes at a time, and runs once more for all requests during a pass", async () => {
    const { time, duty } = started();
    const work = Promise.withResolvers<void>();
    duty.work = () => work.promise;
    const first = duty.look();
    time.advance(300);
    const requests = [duty.look(), duty.look()];
    expect(duty.passes).toBe(1);
    work.resolve();
    await Promise.all([first, ...requests]);
    expect(duty.passes).toBe(2);
    await duty.look();
    expect(duty.passes).toBe(3);
  });

  it("aborts a running pass when it closes, and reports no failure", async () => {
    const { duty } = started();
    duty.work = (signal) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(new Error("aborted"))));
    void duty.look();
    await duty.close();
    expect(duty.failures).toEqual([]);
  });
});
