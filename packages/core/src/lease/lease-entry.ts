/** The stored form of a lease: JSON with a version, encrypted by the barrier. It does not contain the leased secret. */
import { type Internal, JsonRow, type Origin } from "@strongroom/logical";
import { fromHex, toHex } from "@strongroom/runtime";
import type { NewLease, Provenance } from "./new-lease.ts";

export interface LeaseEntry extends Pick<NewLease, "kind" | "tokenHash" | "renewable"> {
  /** The time of issue, in log time, like all times here. */
  readonly issueTimeMs: number;
  readonly expireTimeMs: number;
  /** 0: never renewed. */
  readonly lastRenewalMs: number;
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  /** The backend's data, as `LeaseInternals` has encrypted it. */
  readonly internal: Internal;
  /**
   * `live`: usable until it expires. `revoking`: it has ended, and its external effect is being undone. `irrevocable`:
   * that failed six times, and is retried only with the probes of its lane, or on request.
   */
  readonly state: "live" | "revoking" | "irrevocable";
  /** Its position in the index of due leases; meaningless for an irrevocable one. */
  readonly dueMs: number;
  /** Until then a worker is revoking it, or has died while doing so. */
  readonly claimedUntilMs: number;
  /** Attempts to undo its effect since the last request. */
  readonly attempts: number;
  /** The last attempt's error; empty if there was none. */
  readonly error: string;
  /** The lease is deleted even if undoing its effect fails. */
  readonly force: boolean;
  /** Index of the log entry that created it, which gives the order of creation; 0: being created. */
  readonly madeAtIndex: number;
  /** The lease-count quota that counts it, if there is one. */
  readonly quotaId?: string | undefined;
  /** The auth method's role, for the token of a login. */
  readonly loginRole?: string | undefined;
  /** Set for the secret of a batch token. */
  readonly batch?: Provenance | undefined;
  /** Set for a secret. A lease from before cluster version 12 has no creators, and one from before version 10 no bounds. */
  readonly origin?: Pick<Origin, "bounds" | "creator" | "credentialOwner"> | undefined;
  /** The ID of the complete move that has brought it. */
  readonly move?: string | undefined;
  /** Set until shortly after that move's cut-over. The lease is then in no index of due leases, unless it is forced. */
  readonly isDormant?: true | undefined;
}

type Stored = Omit<LeaseEntry, "tokenHash"> & { readonly token: string };

const ROW = new JsonRow<Stored>("a lease's row", { version: 1 });

export function encodeLeaseEntry({ tokenHash, ...entry }: LeaseEntry): Uint8Array {
  return ROW.encode({ ...entry, token: tokenHash === undefined ? "" : toHex(tokenHash) });
}

/** `writtenAtIndex` is the row's: the creation index of a lease that was never written again. */
export function decodeLeaseEntry(bytes: Uint8Array, writtenAtIndex: number): LeaseEntry {
  const { token, ...entry } = ROW.decode(bytes);
  const madeAtIndex = entry.madeAtIndex || writtenAtIndex;
  return { ...entry, madeAtIndex, tokenHash: token === "" ? undefined : fromHex(token) };
}
