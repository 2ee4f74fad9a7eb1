import { watch } from "node:fs";
import type { Cancel } from "@strongroom/runtime";

/**
 * Calls `onChange` once, at the next write to a file or to an entry of a directory, by any thread. Returns undefined if
 * the system cannot report that, for example because the user has no watches left. The caller then has to poll.
 */
export function onNextChange(path: string, onChange: () => void): Cancel | undefined {
  try {
    const watcher = watch(path, { persistent: false });
    const end = (): void => {
      watcher.close();
      onChange();
    };
    watcher.once("change", end).on("error", end);
    return () => watcher.close();
  } catch {
    return undefined;
  }
}
