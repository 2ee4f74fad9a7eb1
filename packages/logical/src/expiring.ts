/** An engine's part of `sys/expiring`, the list of what needs an operator's attention. */

import type { LogicalStorage } from "./storage.ts";

interface Reported {
  /** Paths below the mount. The list shows the first, and only to a token that may read one of them. */
  readonly paths: readonly [string, ...string[]];
}

/** The object that a job works on. It is listed while the job fails or is late. */
export interface JobSubject extends Reported {
  /** The kind of entry for a failure (default: `failed_rotation`). */
  readonly kind?: "failed_link" | "waiting_rotation";
  /** The reason why the last attempt failed, if the engine keeps it. The job must then be due within a day. */
  readonly error?: string | undefined;
  /** Set if a person must replace the object by this time. Its job must then be due by that time or within a day. */
  readonly dueMs?: number;
  /** Says why the object is due, if its age is not the reason. */
  readonly detail?: string;
  /** The job replaces the credential with which the mount itself logs in, so a restored one may be dead. */
  readonly rotatesRoot?: true;
  /** The job replaces a password that clients get, and a write to this path does the same. A restored one may be dead. */
  readonly rotatedAt?: string | undefined;
  /** The rotation needs a plugin, which does not run on hold. */
  readonly needsPlugin?: boolean;
}

/** The certificate of a CA. */
export interface Authority extends Reported {
  readonly name: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** True if another CA has taken its place, so that its end is no fault. */
  readonly isReplaced?: boolean;
}

/** A mount's part in a search for secrets that are due by their age. */
export interface AgeSurvey {
  readonly storage: Pick<LogicalStorage, "get" | "decoded" | "pacer"> & {
    /** Returns a page of the rows below a folder, at any depth. `after` is the `storageKey` of the previous page's last. */
    walk(
      folder: string,
      page: { readonly after?: Uint8Array | undefined; readonly limit: number },
    ): Promise<readonly { readonly path: string; readonly storageKey: Uint8Array; value(): Uint8Array }[]>;
  };
  readonly nowMs: number;
  readonly untilMs: number;
  readonly add: (secret: Reported & { readonly dueMs: number; readonly detail: string }) => void;
}
