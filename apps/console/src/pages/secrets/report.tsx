/** The result of the last change, with the node's warnings. It stays until the user leaves the page. */
import { type ReactNode, useEffect, useRef, useSyncExternalStore } from "react";
import { Notes } from "../../components/states.tsx";
import { Listeners } from "../../session/listeners.ts";
import type { Entry } from "./store.ts";

interface Result {
  readonly path: string;
  readonly text: string;
  readonly warnings: readonly string[];
}

let last: Result | undefined;
const listeners = new Listeners();

/** Shows a result on the page of an entry, which may be opened next. */
export function report({ path }: Entry, text: string, warnings: readonly string[] = []): void {
  set({ path, text, warnings });
}

export function forgetReport({ path }: Pick<Entry, "path">): void {
  if (last?.path === path) set(undefined);
}

export function Report({ entry: { path } }: { readonly entry: Entry }): ReactNode {
  const result = useSyncExternalStore(listeners.subscribe, () => (last?.path === path ? last : undefined));
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => () => forgetReport({ path }), [path]);
  // The button that had the focus is gone with its dialog.
  useEffect(() => {
    if (result !== undefined) element.current?.focus();
  }, [result]);
  if (result === undefined) return null;
  return (
    <div ref={element} tabIndex={-1} className="report">
      <Notes tone={result.warnings.length > 0 ? "warn" : "good"} lines={[result.text, ...result.warnings]} />
    </div>
  );
}

function set(result: Result | undefined): void {
  last = result;
  listeners.notify();
}
