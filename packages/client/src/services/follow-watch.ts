/** A watch that the library runs for itself, to learn when it must read again. */
import { asError, sleep } from "@strongroom/runtime";
import type { Context } from "../session/context.ts";
import type { WatchEvent } from "../types.ts";

interface Follower {
  open(): AsyncIterable<Pick<WatchEvent, "type"> & { readonly path?: string }>;
  /** Receives the path that has changed, or undefined if any may have. */
  onChange(path: string | undefined): void;
}

/** The pause after the server refused the watch. */
const REWATCH_MS = 30_000;

/** Runs until `signal` aborts. A refusal is reported, and the watch is opened again after a pause. */
export async function followWatch(context: Context, signal: AbortSignal, follower: Follower): Promise<void> {
  while (!signal.aborted) {
    try {
      // A change may lie between the last read and the start of the watch.
      let isFirst = true;
      for await (const { type, path } of follower.open()) {
        if (isFirst || type !== "bookmark") follower.onChange(isFirst ? undefined : path);
        isFirst = false;
        context.recovered?.(follower);
      }
    } catch (error) {
      if (!signal.aborted) context.report(asError(error), follower);
    }
    await sleep(context.backgroundTimers, REWATCH_MS, signal);
  }
  context.recovered?.(follower);
}
