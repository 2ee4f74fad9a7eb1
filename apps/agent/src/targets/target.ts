/** What files and variables have in common: a subscription whose renderings they write. */
import type { Delivery, Reader, Subscription } from "@strongroom/delivery";
import type { Timers } from "@strongroom/runtime";
import { InputWatch } from "../templates/index.ts";

export interface TargetStatus {
  readonly name: string;
  /** True once the target has been written, and its command has succeeded, for the first time. */
  readonly written: boolean;
  /** The failure of the last attempt. */
  readonly error: Error | undefined;
  readonly failures: number;
}

export abstract class Target<Value> {
  readonly #name: string;
  protected readonly inputs: InputWatch;
  #subscription: Subscription | undefined;

  constructor(name: string, timers: Timers) {
    this.#name = name;
    this.inputs = new InputWatch(timers, () => this.refresh());
  }

  get status(): TargetStatus {
    const { deliveredAtMs, error, failures = 0 } = this.#subscription?.status ?? {};
    return { name: this.#name, written: deliveredAtMs !== undefined, error, failures };
  }

  /** `onOutcome` is called after each attempt, with its error if it failed. */
  start(delivery: Delivery, onOutcome: (error: Error | undefined) => void): void {
    this.#subscription = delivery.subscribe<Value>({
      render: (reader) => this.render(reader),
      deliver: async (value) => {
        await this.deliver(value);
        this.#subscription?.settled().then(
          () => onOutcome(undefined),
          () => {},
        );
      },
      failed: onOutcome,
    });
  }

  refresh(options?: { readonly reread: boolean }): void {
    this.#subscription?.refresh(options);
  }

  /** Stops the target's own timers. The subscription ends with its delivery, which keeps the leases. */
  close(): void {
    this.inputs.close();
  }

  protected abstract render(reader: Reader): Promise<Value>;
  protected abstract deliver(value: Value): Promise<void>;
}
