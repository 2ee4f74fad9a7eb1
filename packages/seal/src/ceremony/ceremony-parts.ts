/** What a ceremony needs from its node. */
import type { Entropy, RuntimeParts, SecretBytes } from "@strongroom/runtime";
import type { KeyServices } from "../key-services/key-services.ts";
import type { KeyWrap } from "../seal-record.ts";
import type { CeremonyStep } from "./ceremony-journal.ts";
import type { CeremonyMember } from "./member-proof.ts";

/** The only method that members serve for each other. The request determines its meaning. */
export const CEREMONY_METHOD = "ceremony";

/**
 * How long a node waits for the answer to a share of a rekey or of a root token. The last answer has the only copy of the result,
 * so this outlasts the collector's own waits: two calls to a silent member, and three attempts to commit.
 */
export const RESULT_WAIT_MS = 50_000;

/** Calls to other members over mutually authenticated connections. */
export interface CeremonyPeers {
  /** Settles within seconds, or within `timeoutMs`: rejects if the member is unreachable or does not respond. */
  call(nodeId: number, method: string, payload: Uint8Array, timeoutMs?: number): Promise<Uint8Array>;
}

export interface RekeyChange {
  readonly rootKey: Uint8Array;
  readonly record: Uint8Array;
  readonly previous: Uint8Array;
  /** Labels of the new custodians, or none. Undefined if the custodians stay. */
  readonly labels: readonly string[] | undefined;
  /** The new shares, encrypted to their custodians' PGP keys, if they are to be stored. */
  readonly backup: KeyBackup | undefined;
}

export interface KeyBackup {
  /** The nonce of the rekey that created the shares. */
  readonly nonce: Uint8Array;
  /** One for each share. */
  readonly keys: readonly { readonly fingerprint: string; readonly message: Uint8Array }[];
}

export interface CeremonyParts extends RuntimeParts {
  readonly nodeId: number;
  /** Incremented and synced at each start of the node. */
  readonly bootCounter: number;
  readonly peers: CeremonyPeers;
  /**
   * The collector of shares: the leader. Without one it is `undefined`, and each node collects the shares that it
   * receives.
   */
  readonly collector: () => number | undefined;
  /** The members of the committed configuration, including this one. */
  readonly members: () => readonly CeremonyMember[];
  /** The seal record's row as stored on this node. */
  readonly sealRecord: () => Uint8Array | undefined;
  /** True if this node is unsealed. */
  readonly isOpen: () => boolean;
  /** The root key of this node, which must be unsealed. The caller wipes it. */
  readonly rootKey: () => SecretBytes;
  /** Unseals this node. The bytes are wiped once the promise has settled. Rejects if the node does not unseal. */
  readonly onOpened: (rootKey: Uint8Array) => Promise<void>;
  /** Keeps a copy of the root key of the coming rekey until the keyring changes or some minutes have passed. */
  readonly stageRootKey: (rootKey: Uint8Array) => void;
  /**
   * Commits a rekey in one command: `record` replaces `previous`, and the keyring is wrapped under `rootKey` with a new
   * data key. Labels and backup are stored with it. Resolves to whether it is known to be in force. Throws `CeremonyRefusedError` if the seal is no longer
   * `previous`, and the errors of a commit. The caller keeps all three.
   */
  readonly commitRekey: (change: RekeyChange) => Promise<"committed" | "unknown">;
  /** Creates a root token, in a command of its own. The caller wipes it. */
  readonly createRootToken: () => Promise<SecretBytes>;
  /** The labels of the custodians by index of their shares; empty without any. */
  readonly custodianLabels: () => readonly string[];
  /** Records a step of a ceremony that this node collects the shares for. */
  readonly recordStep: (step: CeremonyStep) => void;
  /** A signature by this node's identity key: Ed25519, or ECDSA with SHA-256 as DER. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly keyWrap: KeyWrap;
  /** The key services of this node's configuration. */
  readonly keyServices: KeyServices;
  readonly entropy: Entropy;
}
