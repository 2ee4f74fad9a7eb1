/**
 * The login of this browser. A tab keeps it in `sessionStorage`, which survives a reload and ends with the tab. The tabs
 * pass it to each other over a channel, so a new tab needs no login and a logout reaches all of them.
 */
import { useSyncExternalStore } from "react";
import { Listeners } from "./listeners.ts";

/** The method of a login, and the path of its mount below `auth/`. */
export interface LoginWay {
  readonly method: string;
  readonly mount: string;
}

export interface Session {
  readonly token: string;
  /** The token's own namespace, or that of the login if the token can read neither itself nor its rules. */
  readonly namespace: string;
  readonly name: string;
  /** Tells whether a later login is the same user's. */
  readonly identity: string;
  /** Empty if the token belongs to no person. */
  readonly entityId: string;
  /** True if the console obtained the token, and so ends its use at the end. */
  readonly isOwned: boolean;
  readonly way?: LoginWay | undefined;
  readonly expiresAtMs: number | null;
  /** When the token should next be renewed; null if it cannot be. */
  readonly renewAtMs: number | null;
  readonly activeAtMs: number;
  /** When the server was last told that the user is active. It ends an owned login that no longer tells it so. */
  readonly reportedAtMs: number;
}

export type EndReason = "logout" | "idle" | "expired";
type Message = { readonly ask: true } | { readonly session: Session } | { readonly ended: EndReason };

const KEY = "strongroom-session";
/** A new tab shows the login page if no other tab has answered by then. A later answer still counts. */
const ANSWER_MS = 200;

class SessionStore {
  readonly #channel = new BroadcastChannel(KEY);
  readonly #listeners = new Listeners();
  readonly subscribe = this.#listeners.subscribe;
  current: Session | undefined = JSON.parse(sessionStorage.getItem(KEY) ?? "null") ?? undefined;
  /** Why the last session has ended. */
  ended: EndReason | undefined;
  /** The way of the last session, which the login page offers first. */
  lastWay: LoginWay | undefined;

  constructor() {
    this.#channel.onmessage = ({ data }: MessageEvent<Message>) => {
      if ("session" in data) this.#keep(data.session);
      else if ("ended" in data) this.#drop(data.ended);
      else if (this.current !== undefined) this.#post({ session: this.current });
    };
  }

  /** Asks the other tabs for their login. */
  async join(): Promise<void> {
    this.#post({ ask: true });
    if (this.current === undefined) await new Promise((resolve) => setTimeout(resolve, ANSWER_MS));
  }

  set(session: Session): void {
    this.#keep(session);
    this.#post({ session });
  }

  end(reason: EndReason): void {
    this.#drop(reason);
    this.#post({ ended: reason });
  }

  #post(message: Message): void {
    this.#channel.postMessage(message);
  }

  #keep(session: Session): void {
    sessionStorage.setItem(KEY, JSON.stringify(session));
    [this.current, this.ended] = [session, undefined];
    this.#listeners.notify();
  }

  #drop(reason: EndReason): void {
    sessionStorage.removeItem(KEY);
    if (this.current !== undefined) this.lastWay = this.current.way;
    [this.current, this.ended] = [undefined, reason];
    this.#listeners.notify();
  }
}

export const sessions: SessionStore = new SessionStore();

export function useSession(): Session | undefined {
  return useSyncExternalStore(sessions.subscribe, () => sessions.current);
}
