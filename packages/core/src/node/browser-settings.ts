/** The cluster's settings for web browsers: CORS, and the headers of pages. One encrypted system row. */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

export interface CorsSettings {
  /** The allowed origins in lower case, or only `*`. */
  readonly origins: readonly string[];
  readonly headers: readonly string[];
  /** Scripts may send client certificates and Kerberos tickets. */
  readonly allowCredentials: boolean;
}

export interface BrowserSettings {
  /** Undefined while CORS is disabled. */
  readonly cors?: CorsSettings | undefined;
  readonly pageHeaders: readonly { readonly name: string; readonly values: readonly string[] }[];
}

const PATH = "core/browsers";
const ROW = new JsonRow<BrowserSettings>("the settings for browsers", { version: 1 });

export function readBrowserSettings(tx: Transaction, barrier: Barrier): BrowserSettings {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH) ?? { pageHeaders: [] };
}

/** Keeps the settings that `change` omits. */
export function changeBrowserSettings(tx: Transaction, barrier: Barrier, change: Partial<BrowserSettings>): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, { ...readBrowserSettings(tx, barrier), ...change });
}
