import { asError } from "@strongroom/runtime";

/** Addresses and request ids, which would make each failure a cause of its own. */
const PARTICULARS = /127\.0\.0\.1:\d+|[\da-f-]{36}/g;

/** Counts work by name, and its failures by name and cause. */
export class Tally {
  readonly done: Record<string, number> = {};
  readonly errors: Record<string, number> = {};

  /** Never rejects. */
  async attempt(name: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
      this.done[name] = (this.done[name] ?? 0) + 1;
    } catch (error) {
      const kind = `${name}: ${asError(error).message.replaceAll(PARTICULARS, "…")}`;
      this.errors[kind] = (this.errors[kind] ?? 0) + 1;
    }
  }
}
