/**
 * The secrets of a ceremony that exist only in this tab. They stay in memory until the user confirms them, whatever page
 * is open meanwhile, and the browser asks before it closes or reloads the tab.
 */
import { useSyncExternalStore } from "react";
import { Listeners } from "../../session/listeners.ts";
import { sessions } from "../../session/store.ts";

/** The new shares of an initialization or a rekey, which the server returns once. */
export interface NewShares {
  readonly shares: readonly string[];
  readonly labels: readonly string[];
  readonly threshold: number;
  readonly isEncrypted: boolean;
  /** `verified`: they take effect once they are verified. `unknown`: they may or may not have replaced the old ones. */
  readonly validity: "valid" | "verified" | "unknown";
  readonly rootToken?: string;
  readonly rekey?: Rekey;
}

/** The ceremony that has made new shares. Its verification names their custodians. */
export interface Rekey {
  readonly id: string;
  /** The generation of the shares that it replaces, if that could be read. */
  readonly oldGeneration: number | undefined;
}

interface Kept {
  /** The id of the ceremony that this tab entered with a share. */
  readonly givenTo?: string;
  readonly newShares?: NewShares | undefined;
  /** The one-time password that decodes the token of the ceremony `id`. */
  readonly password?: { readonly id: string; readonly otp: string } | undefined;
}

let kept: Kept = {};
const listeners = new Listeners();

export function keep(change: Kept): void {
  kept = { ...kept, ...change };
  if (kept.newShares === undefined && kept.password === undefined) {
    window.removeEventListener("beforeunload", askFirst);
  } else window.addEventListener("beforeunload", askFirst);
  listeners.notify();
}

/** Keeps the password until it is discarded or its user logs out. */
export function keepPassword(id: string, otp: string): void {
  keep({ password: { id, otp } });
  const stop = sessions.subscribe(() => {
    if (sessions.ended !== "logout") return;
    stop();
    keep({ password: undefined });
  });
}

export function useKept(): Kept {
  return useSyncExternalStore(listeners.subscribe, () => kept);
}

function askFirst(event: BeforeUnloadEvent): void {
  event.preventDefault();
}
