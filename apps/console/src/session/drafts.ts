/**
 * Unsaved edits. They live in memory only, and survive a change of page, a seal and the end of a token. A logout or
 * another user's login discards them.
 */
import { useEffect, useSyncExternalStore } from "react";
import { useNamespace } from "../api/location.ts";
import { Listeners } from "./listeners.ts";
import { sessions } from "./store.ts";

const drafts = new Map<string, unknown>();
const listeners = new Listeners();
/** The drafts that the page now shows or could show. */
const shown = new Set<{ readonly key: string }>();

/** Ties the drafts to the user from now on, and lets the browser warn before it discards any. */
export function superviseDrafts(): void {
  let owner = sessions.current?.identity;
  sessions.subscribe(() => {
    const identity = sessions.current?.identity ?? owner;
    if (sessions.ended === "logout" || identity !== owner) drafts.clear();
    owner = identity;
  });
  addEventListener("beforeunload", (event) => {
    if (hasDrafts()) event.preventDefault();
  });
}

export function hasDrafts(): boolean {
  return drafts.size > 0;
}

/** Discards the drafts of the page, whose edit has been handed over. */
export function discardShownDrafts(): void {
  for (const { key } of shown) drafts.delete(key);
  listeners.notify();
}

/** Returns the draft of an object, such as a secret's path, and a function that replaces or discards it. */
export function useDraft<T>(name: string): [T | undefined, (draft: T | undefined) => void] {
  const key = JSON.stringify([useNamespace(), name]);
  useEffect(() => {
    const use = { key };
    shown.add(use);
    return () => void shown.delete(use);
  }, [key]);
  const set = (draft: T | undefined): void => {
    if (draft === undefined) drafts.delete(key);
    else drafts.set(key, draft);
    listeners.notify();
  };
  return [useSyncExternalStore(listeners.subscribe, () => drafts.get(key) as T | undefined), set];
}
