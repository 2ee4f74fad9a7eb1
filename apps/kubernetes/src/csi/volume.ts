/** The files of one volume, kept current between the driver's polls. */
import type { Delivery, Subscription } from "@strongroom/delivery";
import { type Logger, present } from "@strongroom/runtime";
import { readFiles, type VolumeFile } from "./contents.ts";
import type { SecretObject } from "./objects.ts";

export class Volume {
  readonly #subscription: Subscription;
  #files: readonly VolumeFile[] | undefined;
  #runningPolls = 0;
  #nextPoll = Promise.withResolvers<void>();

  constructor(delivery: Delivery, objects: readonly SecretObject[], logger: Logger) {
    this.#subscription = delivery.subscribe({
      render: (reader) => readFiles(reader, objects),
      vanished: (removed) => logger.warn("removed values are kept until the pod is replaced", { removed }),
      deliver: async (files) => {
        // The pod uses a replaced credential until the driver asks again, so its overlap must not begin before that.
        if (this.#runningPolls === 0) await this.#nextPoll.promise;
        this.#files = files;
      },
    });
  }

  /** Answers a poll. It makes no request unless an earlier one failed. */
  async poll(): Promise<readonly VolumeFile[]> {
    this.#runningPolls++;
    this.#wakeDelivery();
    try {
      this.#subscription.refresh();
      await this.#subscription.settled();
      return present(this.#files, "a subscription settles after a delivery");
    } finally {
      this.#runningPolls--;
    }
  }

  async close(): Promise<void> {
    const closing = this.#subscription.close();
    this.#wakeDelivery();
    await closing;
  }

  #wakeDelivery(): void {
    this.#nextPoll.resolve();
    this.#nextPoll = Promise.withResolvers();
  }
}
