/** Reads the secrets that are asked for in one turn with one request, which costs a fraction of a request for each. */
import { setImmediate } from "node:timers/promises";
import { isRecord } from "@strongroom/cloud/kubernetes";
import type { Delivery, JsonObject, Secret } from "@strongroom/delivery";
import { memberAt } from "./inventory.ts";

export class BatchedReads {
  readonly #delivery: Pick<Delivery, "call">;
  #next: { readonly paths: string[]; readonly results: Promise<unknown> } | undefined;
  #hasFailed = false;

  constructor(delivery: Pick<Delivery, "call">) {
    this.#delivery = delivery;
  }

  /**
   * Returns the newest version at a path of KV version 2, or undefined if only a read of its own can tell: after any
   * failure, and for values other than texts, whose digits the parser may have changed.
   */
  async read(path: string): Promise<Secret | undefined> {
    if (this.#hasFailed) return undefined;
    const batch = this.#next ?? this.#begin();
    const index = batch.paths.push(path) - 1;
    const results = await batch.results;
    const data = memberAt(Array.isArray(results) ? results[index] : undefined, "data");
    const values = memberAt(data, "data");
    if (!isRecord(values) || Object.values(values).some((value) => typeof value !== "string")) return undefined;
    const json = JSON.stringify({ data });
    return { data: data as JsonObject, json, kvVersion: 2, leaseId: "", leaseDurationSeconds: 0, renewable: false };
  }

  #begin(): { readonly paths: string[]; readonly results: Promise<unknown> } {
    const paths: string[] = [];
    const send = async (): Promise<unknown> => {
      await setImmediate();
      this.#next = undefined;
      try {
        return memberAt(
          await this.#delivery.call({ method: "POST", path: "sys/batch-read", data: { paths } }),
          "data",
          "results",
        );
      } catch {
        this.#hasFailed = true;
        return undefined;
      }
    };
    this.#next = { paths, results: send() };
    return this.#next;
  }
}
