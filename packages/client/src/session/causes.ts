/** Tells a new cause of failure from one that retries repeat, or that several tasks meet at once. */
import { CallError } from "../errors.ts";
import { isInvalidToken } from "../transport/failure.ts";

/** Bounds the memory of a task whose every error has another text. */
const CAUSES_MAX = 16;

export class Causes {
  /** The causes of each task's failures since its last success. */
  readonly #byTask = new Map<object, readonly string[]>();

  /** Returns true unless some task already fails for this cause. A `task` keeps the cause until `forget`. */
  isNew(error: Error, task?: object): boolean {
    const cause = causeOf(error);
    const isKnown = [...this.#byTask.values()].some((causes) => causes.includes(cause));
    if (task !== undefined) {
      const others = this.#byTask.get(task)?.filter((other) => other !== cause) ?? [];
      this.#byTask.set(task, [...others, cause].slice(-CAUSES_MAX));
    }
    return !isKnown;
  }

  /** Notes that a task has succeeded or ended. */
  forget(task: object): void {
    this.#byTask.delete(task);
  }
}

/** The text of an outage differs by the node, and by the moment at which its connection broke. An ended token fails every path. */
function causeOf(error: Error): string {
  if (!(error instanceof CallError)) return error.message;
  return JSON.stringify([error.code, error.subcode, error.retryable || isInvalidToken(error) ? "" : error.message]);
}
