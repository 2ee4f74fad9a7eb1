/** The last deletion that the user can undo. The offer belongs to its login and its namespace. */
import { useSyncExternalStore } from "react";
import { Listeners } from "../session/listeners.ts";
import { sessions, useSession } from "../session/store.ts";
import { currentNamespace, useNamespace } from "./location.ts";

export interface Undoable {
  /** Says what was deleted. */
  readonly text: string;
  /** Returns the lines of its result. */
  readonly undo: () => Promise<readonly string[]>;
}

export interface UndoOffer extends Undoable {
  readonly number: number;
  readonly token: string | undefined;
  readonly namespace: string;
}

let offer: UndoOffer | undefined;
let offers = 0;
const listeners = new Listeners();

export function offerUndo(undoable: Undoable): void {
  offer = { ...undoable, number: ++offers, token: sessions.current?.token, namespace: currentNamespace() };
  listeners.notify();
}

export function withdrawUndo(): void {
  offer = undefined;
  listeners.notify();
}

export function useUndoOffer(): UndoOffer | undefined {
  const last = useSyncExternalStore(listeners.subscribe, () => offer);
  const [token, namespace] = [useSession()?.token, useNamespace()];
  return last !== undefined && last.token === token && last.namespace === namespace ? last : undefined;
}
