/** Connects the test nodes that share it, like the workers of one member. */
import type { WorkerCalls } from "@strongroom/core/node";

export class TestWorkerCalls implements WorkerCalls {
  reachable = true;
  readonly #handlers: Parameters<WorkerCalls["serve"]>[0][] = [];

  serve(handler: (payload: Uint8Array) => Promise<Uint8Array>): void {
    this.#handlers.push(handler);
  }

  async call(_nodeId: number, payload: Uint8Array): Promise<Uint8Array> {
    if (!this.reachable) throw new Error("the member is not reachable");
    for (const handler of this.#handlers) {
      const reply = await handler(payload);
      if (reply.length > 0) return reply;
    }
    return new Uint8Array(0);
  }
}
