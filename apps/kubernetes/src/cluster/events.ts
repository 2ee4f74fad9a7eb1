/** Records Kubernetes events in the background. They are advice for people, so one that cannot be sent is dropped. */
import { asError } from "@strongroom/runtime";
import { MAX_MESSAGE_LENGTH } from "./conditions.ts";
import type { KubeApi } from "./kube-api.ts";
import { type KubeObject, resourceOf, timestamp } from "./objects.ts";
import type { Program } from "./program.ts";

export interface KubeEvent {
  readonly type: "Normal" | "Warning";
  /** One word in camel case. */
  readonly reason: string;
  /** Never contains a secret's value. */
  readonly message: string;
}

interface EventParts extends Pick<Program, "clock" | "logger"> {
  readonly api: KubeApi;
}

const EVENTS = resourceOf("v1", "Event");
const MAX_WAITING = 1000;

export class EventRecorder {
  readonly #parts: EventParts;
  /** The first event is being sent. */
  readonly #waiting: { readonly namespace: string; readonly body: object }[] = [];

  constructor(parts: EventParts) {
    this.#parts = parts;
  }

  /** Call it for changes only: equal events are not merged. */
  record({ apiVersion, kind, metadata }: KubeObject, { type, reason, message }: KubeEvent): void {
    if (this.#waiting.length >= MAX_WAITING) return;
    const { name, namespace, uid } = metadata;
    const now = timestamp(this.#parts.clock.wallMs());
    const body = {
      metadata: { generateName: `${name.slice(0, 200)}-` },
      involvedObject: { apiVersion, kind, name, namespace, uid },
      source: { component: "strongroom" },
      type,
      reason,
      message: message.slice(0, MAX_MESSAGE_LENGTH),
      count: 1,
      firstTimestamp: now,
      lastTimestamp: now,
    };
    if (this.#waiting.push({ namespace: namespace ?? "default", body }) === 1) void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    const { api, logger } = this.#parts;
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      await api
        .create(EVENTS, { namespace: next.namespace }, next.body)
        .catch((error: unknown) => logger.debug("an event was dropped", { error: asError(error) }));
      this.#waiting.shift();
    }
  }
}
