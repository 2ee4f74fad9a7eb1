/** An engine's part of offboarding: which of the values that a client has read are still in use. */
import type { AgeSurvey } from "./expiring.ts";
import type { MountInfo, MountWith, RequestContext } from "./request.ts";

/** A read that the audit trail has recorded. */
export interface PastRead {
  readonly timeMs: number;
  /** 0 if the secret has no versions, or the record names none. */
  readonly version: number;
  /** True for the call of a webhook, which receives a value before it becomes a version. */
  readonly isWebhook: boolean;
  /** Set if the client knows only these keys, which follow a secret that it has read. */
  readonly keys?: readonly string[] | undefined;
  /** Set if the client has read a secret that follows this one. `version` is then the follower's. */
  readonly through?: {
    readonly follower: { readonly mountUuid: string; readonly path: string };
    /** The keys of this secret that the follower takes; undefined if any may be among them. */
    readonly keys: readonly string[] | undefined;
    /** The time at which it stopped following; infinite if it still does. */
    readonly untilMs: number;
  };
  /** Set if all of the above is about another secret, which shares values with this one by a copy or a reference. */
  readonly at?:
    | {
        readonly mountUuid: string;
        readonly path: string;
        /** Set if this secret has followed it, and so may have its values inside a text. Without `keys`, any key may. */
        readonly following?: { readonly keys: readonly string[] | undefined };
      }
    | undefined;
}

/** A secret of which a client knows a current value. */
export interface Exposure {
  /** The path that reads the secret, below the mount. */
  readonly path: string;
  /** The keys that have those values. */
  readonly keys: readonly string[];
  /** False if the secret was written after the read, and the value that was read is gone. */
  readonly isCertain: boolean;
  /** True if `sys/expiring` lists the secret until all those values are replaced. */
  readonly isDue: boolean;
  /** The path below the mount of a request that replaces one of the values; undefined if there is none. */
  readonly rotatePath: string | undefined;
  /** The fields with which that request also ends what the old value has opened. */
  readonly rotateFields?: Readonly<Record<string, string>> | undefined;
}

type Context = Pick<RequestContext, "storage" | "mount" | "nowMs"> & {
  readonly mountWith?: MountWith;
};

/** `path` is that of the reads, below the mount. It need not name a secret. */
export interface ExposureHooks {
  /** Returns undefined if the reads have returned no value that is still current. */
  assess(context: Context, path: string, reads: readonly PastRead[]): Promise<Exposure | undefined>;
  /** Makes the secret due until the values of these reads are replaced. */
  markDue(context: Context, path: string, reads: readonly PastRead[]): Promise<void>;
  /** Returns a path as `paths` yields it, or undefined if it cannot name a secret. */
  presentPath(path: string, mount: MountInfo): string | undefined;
  /** Yields the paths that read the secrets of the mount. */
  paths(storage: AgeSurvey["storage"]): AsyncIterable<string>;
  /** Withdraws `markDue`. Returns false if the secret is not marked. */
  dismiss(context: Context, path: string): boolean;
}
