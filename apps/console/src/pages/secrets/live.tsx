/** Reads a page of secrets again whenever it may have changed, and says so while it cannot know. */
import type { Query } from "@tanstack/react-query";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { queries } from "../../api/queries.ts";
import { hasStatus } from "../../api/request.ts";
import { useStream } from "../../api/stream.ts";
import { Notice } from "../../components/states.tsx";

const KINDS: readonly unknown[] = ["secret", "list", "scan", "read"];
const SHOWN = { type: "active", predicate: ({ queryKey }: Query) => KINDS.includes(queryKey[0]) } as const;
/** A burst of changes causes one read. */
const SETTLE_MS = 500;
const RETRY_MS = 3000;
const SLOW_MS = 10_000;

/** Give it the path as its key. `hasValues` is false if the token may read nothing there, and so cannot watch either. */
export function Live({ path, hasValues }: { readonly path: string; readonly hasValues: boolean }): ReactNode {
  const [isBehind, setBehind] = useState(false);
  const work = useRef({ isDue: false, isRunning: false, isShown: true, gaps: 0 }).current;
  const refresh = async (): Promise<void> => {
    work.isDue = true;
    if (work.isRunning) return;
    work.isRunning = true;
    for (let pauseMs = SETTLE_MS; work.isDue; ) {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      if (!work.isShown) break;
      const { gaps } = work;
      work.isDue = false;
      const slow = setTimeout(() => setBehind(true), SLOW_MS);
      const hasFailed = !(await readAgain());
      clearTimeout(slow);
      setBehind(hasFailed || gaps !== work.gaps);
      work.isDue ||= hasFailed;
      pauseMs = hasFailed ? RETRY_MS : SETTLE_MS;
    }
    work.isRunning = false;
  };
  const state = useStream<{ type: string }>({
    path: `sys/watch/${path}`,
    isSteady: true,
    // A watch reports the changes after its first message, so only a later read is known to be current.
    onMessage: ({ type }, isFirst) => {
      if (isFirst && state === "reconnecting") {
        work.gaps++;
        setBehind(true);
      }
      if (isFirst || type !== "bookmark") void refresh();
    },
  });
  useEffect(() => {
    work.isShown = true;
    return () => {
      work.isShown = false;
    };
  }, [work]);
  if (!hasValues) return null;
  if (!isBehind && (state === "live" || state === "connecting")) return null;
  return <Notice tone="warn">This page is not live, and may show old values. Reload it before you copy one.</Notice>;
}

/** Returns false if the node did not serve a read. */
async function readAgain(): Promise<boolean> {
  const shown = (): Query[] => queries.getQueryCache().findAll(SHOWN);
  // A read that is running may have begun before the change.
  await Promise.allSettled(
    shown().flatMap(({ state, promise }) => (state.fetchStatus === "fetching" && promise) || []),
  );
  await queries.invalidateQueries(SHOWN);
  return !shown().some(({ state }) => hasStatus(state.error, 0, 429, 502, 503, 504));
}
