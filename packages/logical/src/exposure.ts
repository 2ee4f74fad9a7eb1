/** An engine's part of offboarding: which of the values that a client has read or written are still kept. */
import type { WalkedStorage } from "./decoded-folder.ts";
import type { AgeSurvey } from "./expiring.ts";
import type { MountInfo, MountWith, RequestContext } from "./request.ts";

/** A read that the audit trail has recorded. A write counts as a read of the values that the client has sent. */
export interface PastRead {
  readonly timeMs: number;
  /** 0 if the secret has no versions, or the record names none. */
  readonly version: number;
  /** True for the call of a webhook, which receives a value before it becomes a version. */
  readonly isWebhook: boolean;
  /** Set for a write. The client of a patch knows only the values that it has changed. */
  readonly written?: "whole" | "patch" | undefined;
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
  /** Set if all of the above is about another secret, which shares values with this one by a copy, a promotion or a reference. */
  readonly at?:
    | {
        readonly mountUuid: string;
        readonly path: string;
        /** Set if this secret has followed it, and so may have its values inside a text. Without `keys`, any key may. */
        readonly following?: { readonly keys: readonly string[] | undefined };
        /** Set if promotions lie between the two. Without `keys`, they may have taken any. */
        readonly promoted?: { readonly keys: readonly string[] | undefined };
      }
    | undefined;
}

/** A secret of which a client knows a value that is current, or that an undelete or a rollback can bring back. */
export interface Exposure {
  /** The path that reads the secret, below the mount. */
  readonly path: string;
  /** The keys that have such a value now. The other members are about these. */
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

/** A kept version whose values a client has sent. */
export type AuthoredVersion = Pick<PastRead, "timeMs" | "version" | "written">;

/** Selects authors. `actor` is the display name of the token. */
export type AuthorTest = (author: { readonly actor: string; readonly entityId: string }) => boolean;

export interface AuthoredPage {
  /** The number of secrets that were looked at. */
  readonly examined: number;
  /** Those with versions of a selected author. */
  readonly secrets: readonly { readonly path: string; readonly versions: readonly AuthoredVersion[] }[];
}

/** The values of a secret that are marked, in the engine's own form. */
export interface Marks {
  readonly sinceMs: number;
  readonly digests: readonly string[];
}

type Context = Pick<RequestContext, "storage" | "mount" | "nowMs"> & {
  readonly mountWith?: MountWith;
};

/** `path` is that of the reads, below the mount. It need not name a secret. */
export interface ExposureHooks {
  /** Returns undefined if the reads have returned no value that is still kept. */
  assess(context: Context, path: string, reads: readonly PastRead[]): Promise<Exposure | undefined>;
  /** Makes the secret due whenever it has a value of these reads. */
  markDue(context: Context, path: string, reads: readonly PastRead[]): Promise<void>;
  /** Returns a path as `paths` yields it, or undefined if it cannot name a secret. */
  presentPath(path: string, mount: MountInfo): string | undefined;
  /** Yields the paths that read the secrets of the mount. */
  paths(storage: AgeSurvey["storage"]): AsyncIterable<string>;
  /** Finds the versions of some authors, in the secrets whose paths begin with `folder`. An engine without authors yields nothing. */
  authors(storage: WalkedStorage, folder: string, selects: AuthorTest): AsyncIterable<AuthoredPage>;
  marksOf(context: Context, path: string): Marks | undefined;
  /** Marks those of the secret's current values that another secret has marked. */
  takeMarks(context: Context, path: string, marks: Marks): Promise<void>;
  /** Withdraws `markDue`. Returns false if the secret is not marked. */
  dismiss(context: Context, path: string): boolean;
}
