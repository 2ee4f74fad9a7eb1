/** What opens the seal blobs of a snapshot: the key that its shares combine to, or its key service. */
import type { Message } from "./message.ts";

export interface Seal {
  /** Returns undefined if the blob is not sealed with this key. Throws `SnapshotError` if a key service fails. */
  open(blob: Message): Promise<Buffer | undefined>;
  /** The key of the shares. A Vault from before 1.3 that was never rekeyed uses it as its root key. */
  readonly key?: Uint8Array;
  /** Says what to do if it opens nothing, in whole sentences. */
  readonly wrongKey: string;
  close(): void;
}

export interface SealSources {
  /**
   * Returns the text of one share, or "" if there is none. `number` begins at 1. `namespace` is "", or a namespace that has
   * a seal of its own.
   */
  readonly askShare: (share: { number: number; threshold: number; namespace: string }) => Promise<string>;
  /** A configuration of the source that has its `seal` block. */
  readonly sealConfig?: { readonly name: string; readonly source: string } | undefined;
  readonly environment?: Readonly<Record<string, string | undefined>>;
}
