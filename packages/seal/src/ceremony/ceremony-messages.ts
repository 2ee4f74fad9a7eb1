/** The messages between members in a ceremony. Requests and replies are one union each. */
import { type SecretBytes, StrongroomError } from "@strongroom/runtime";
import type { PgpKey } from "../pgp.ts";
import type { SealConfig } from "../shamir.ts";
import type { CeremonySelector } from "./ceremony-journal.ts";
import type { CeremonyView } from "./ceremony-view.ts";
import type { MemberProof } from "./member-proof.ts";

export type CeremonyRequest =
  /** To the collector: open a ceremony, or identify the open one. */
  | { readonly type: "begin" }
  /** To the collector: a share, encrypted to its key for that ceremony, and its client, which alone can withdraw it. */
  | (ShareMessage<"client-share"> & { readonly client: string })
  /** The same, and the custodian approves that the seal is replaced by that of the collector's configuration. */
  | (ShareMessage<"migration-share"> & { readonly client: string })
  | { readonly type: "status" }
  /** To the collector: discard the shares that came from this client. */
  | { readonly type: "withdraw"; readonly client: string }
  /** From the collector: prove your identity for this ceremony. */
  | { readonly type: "prove"; readonly nonce: Uint8Array; readonly barrierId: Uint8Array }
  /** From the collector: the root key, encrypted to the proven key. */
  | { readonly type: "deliver"; readonly nonce: Uint8Array; readonly sealedRootKey: Uint8Array }
  /** From the collector: the root key of the coming rekey. */
  | { readonly type: "stage"; readonly nonce: Uint8Array; readonly sealedRootKey: Uint8Array }
  /** From the collector: try to open this record of a seal that is not in force yet. */
  | { readonly type: "try-seal"; readonly record: Uint8Array }
  /** To the collector, like the next three: the sender has checked a token that allows it. */
  | ({ readonly type: "rekey-begin" } & RekeyOptions)
  | { readonly type: "rekey-status" }
  | { readonly type: "rekey-cancel" }
  | { readonly type: "rekey-restart-verification" }
  /** To the collector: request the key that shares of the running rekey are encrypted to. */
  | { readonly type: "rekey-key" }
  /** To the collector: a share of the present seal, or one of the new seal to prove that it was received. */
  | (ShareMessage<"rekey-share"> & { readonly phase: RekeyPhase })
  /** To the collector, like the next: generate a root token. The sender has checked a token, or a share, that allows it. */
  | { readonly type: "root-begin"; readonly encoding: TokenEncoding }
  | { readonly type: "root-cancel" }
  /** To the collector: request the key that shares of the running root generation are encrypted to. */
  | { readonly type: "root-key" }
  | ShareMessage<"root-share">
  /** To the collector: request a ceremony's view once its revision is above `after`, or after `waitMs`. */
  | {
      readonly type: "look";
      readonly selector: CeremonySelector;
      readonly after: number;
      readonly waitMs: number;
    }
  /** To the collector: request the views of all running ceremonies. */
  | { readonly type: "running" }
  | AnswerMessage;

/** To any member: keep the encrypted last answer of a rekey, or return it. `owner` is a namespace's id, or empty. */
export type AnswerMessage =
  | { readonly type: "keep-answer"; readonly id: Uint8Array; readonly owner: string; readonly sealed: Uint8Array }
  | { readonly type: "find-answer"; readonly id: Uint8Array };

/** Requests that contain a share. */
export type GivenShareRequest = Extract<CeremonyRequest, GivenShare>;

/** Requests without secrets that the collector answers. */
export type CollectorQuestion = Exclude<
  CeremonyRequest,
  GivenShareRequest | AnswerMessage | { type: "prove" | "deliver" | "stage" | "try-seal" }
>;

/** A share that another member passes on. */
export interface GivenShare {
  readonly nonce: Uint8Array;
  readonly proof: MemberProof;
  readonly sealedShare: Uint8Array;
}

type ShareMessage<Type extends string> = GivenShare & { readonly type: Type };

/** A share and where it came from. */
export interface SubmittedShare {
  /** The caller wipes it. */
  readonly share: Uint8Array;
  /** The client's address. */
  readonly client: string;
  /** True if the custodian also approves that the seal is replaced by that of the leader's configuration. */
  readonly migrate: boolean;
}

/** The seal that a rekey creates. */
export interface RekeyOptions extends SealConfig {
  /** The new seal takes effect only after enough of its shares were given back. */
  readonly verify: boolean;
  /** One for each new share, or none. Each share is then returned only as a message to its key. */
  readonly pgpKeys: readonly PgpKey[];
  /** Store the encrypted shares in the cluster, too. */
  readonly backup: boolean;
  /** Labels of the new custodians, or none. */
  readonly labels: readonly string[];
}

/** How a new root token travels: combined with a one-time password of its length, or encrypted to a PGP key. */
export type TokenEncoding =
  | { readonly type: "otp"; readonly otp: Uint8Array }
  | { readonly type: "pgp"; readonly key: PgpKey };

/** `approve`: shares of the present seal. `verify`: shares of the new one, which is not in force yet. */
export type RekeyPhase = "approve" | "verify";

export interface RekeyStatus {
  /** Identifies the running rekey. Empty if there is none; all other fields are then zero. */
  readonly nonce: Uint8Array;
  /** The number of shares of the new seal. */
  readonly shares: number;
  readonly threshold: number;
  /** How many shares of the present seal were given. */
  readonly progress: number;
  readonly required: number;
  /** Whether the new seal takes effect only after enough of its shares were given back. */
  readonly verify: boolean;
  /** Identifies the verification. Empty until the new shares exist. */
  readonly verificationNonce: Uint8Array;
  readonly verificationProgress: number;
  /** The fingerprints of the keys that the new shares are encrypted to; none without PGP. */
  readonly pgpFingerprints: readonly string[];
  readonly backup: boolean;
}

/** The result of giving a share. `unknown`: the cluster did not report whether the new seal is in force. */
export type RekeyOutcome = "collecting" | "made" | "committed" | "unknown";

export interface RekeyProgress {
  /** The status after the share. */
  readonly status: RekeyStatus;
  readonly outcome: RekeyOutcome;
  /** The new seal's shares, if this share completed their creation. The caller wipes them. */
  readonly shares: readonly SecretBytes[];
  /** A message to each custodian's PGP key, in place of `shares`. */
  readonly pgpShares: readonly Uint8Array[];
}

export interface CeremonyCounts extends SealConfig {
  /** The number of collected shares. */
  readonly progress: number;
}

export type CeremonyReply =
  | {
      readonly type: "begun";
      readonly nonce: Uint8Array;
      readonly barrierId: Uint8Array;
      readonly publicKey: Uint8Array;
    }
  | { readonly type: "counts"; readonly counts: CeremonyCounts }
  /** A share was accepted, now or earlier. */
  | { readonly type: "taken"; readonly counts: CeremonyCounts; readonly index: number; readonly duplicate: boolean }
  /** This share completed the ceremony. */
  | {
      readonly type: "complete";
      readonly counts: CeremonyCounts;
      readonly index: number;
      readonly opened: readonly number[];
      readonly failed: readonly number[];
      /**
       * The reason why the seal was not replaced, or an empty text if it was. Undefined unless all custodians approved
       * that.
       */
      readonly migration?: string | undefined;
    }
  | { readonly type: "proof"; readonly open: boolean; readonly proof: MemberProof }
  | { readonly type: "rekey"; readonly status: RekeyStatus }
  /**
   * `sealedShares`: the new seal's shares, 33 bytes each, encrypted to the member that received the request. Empty
   * unless just created. `pgpShares`: in their place, a message to each PGP key.
   */
  | {
      readonly type: "rekey-taken";
      readonly status: RekeyStatus;
      readonly outcome: RekeyOutcome;
      readonly sealedShares: Uint8Array;
      readonly pgpShares: readonly Uint8Array[];
    }
  | { readonly type: "views"; readonly views: readonly CeremonyView[] }
  | { readonly type: "answer"; readonly sealed: Uint8Array }
  | { readonly type: "done" }
  | Refused;

export type Refused = { readonly type: "refused"; readonly reason: Refusal };

/** The reasons for a refusal, in the order of their codes. */
export const REFUSALS = [
  "not-collector",
  "not-initialized",
  "no-such-ceremony",
  "not-a-member",
  "second-holder",
  "malformed",
  "invalid-share",
  "wrong-share",
  "unseal-failed",
  "not-allowed",
  "rekey-under-way",
  "sealed",
  "not-committed",
  "state-unproven",
  "state-wrong",
  "key-service",
  "root-generation-under-way",
  "root-generation-failed",
] as const;

export type Refusal = (typeof REFUSALS)[number];

export function refused(reason: Refusal): Refused {
  return { type: "refused", reason };
}

/** The reason why a correct root key did not unseal a node, from the error. */
export function refusalOf(error: unknown): Refusal {
  return (error instanceof StrongroomError ? REFUSAL_OF_CODE.get(error.code) : undefined) ?? "unseal-failed";
}

const REFUSAL_OF_CODE: ReadonlyMap<string, Refusal> = new Map([
  ["state_unproven", "state-unproven"],
  ["quarantined", "state-wrong"],
  ["key_service", "key-service"],
]);
