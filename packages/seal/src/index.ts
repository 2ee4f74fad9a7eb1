/**
 * Controls who can open the barrier: custodians hold shares of an unseal key, and in a ceremony enough of them unseal
 * the whole cluster at once.
 */

export { type Environment, KeyServiceSettings, withEnvironment } from "@strongroom/cloud/key-service";
export type { CeremonySelector, CeremonyStep } from "./ceremony/ceremony-journal.ts";
export type {
  AnswerMessage,
  CollectorQuestion,
  RekeyOptions,
  RekeyPhase,
  RekeyProgress,
  RekeyStatus,
  TokenEncoding,
} from "./ceremony/ceremony-messages.ts";
export type { OperationPhase, OperationReply, OperationsHost } from "./ceremony/ceremony-operations.ts";
export { Operations } from "./ceremony/ceremony-operations.ts";
export type { CeremonyParts, CeremonyPeers, KeyBackup, RekeyChange } from "./ceremony/ceremony-parts.ts";
export { CEREMONY_METHOD, RESULT_WAIT_MS } from "./ceremony/ceremony-parts.ts";
export { decodeReply, encodeReply } from "./ceremony/ceremony-replies.ts";
export { decodeRequest, encodeRequest } from "./ceremony/ceremony-requests.ts";
export { CeremonyService, type CeremonyStatus, type ShareOutcome } from "./ceremony/ceremony-service.ts";
export type { CeremonyKind, CeremonyState, CeremonyView, CustodianView } from "./ceremony/ceremony-view.ts";
export { isFinal, progressOf } from "./ceremony/ceremony-view.ts";
export { sealIdOf, sharesFor, splitShares } from "./ceremony/rekey-answer.ts";
export { createEphemeralKey, type EphemeralKey, openSealed, sealTo } from "./ceremony/sealed-message.ts";
export { type AddShareResult, CEREMONY_TTL_MS, UnsealCeremony } from "./ceremony/unseal-ceremony.ts";
export { type AutoSealKey, createSeal, type NewSeal, type NewSealOptions, sealRootKey } from "./create-seal.ts";
export { type Custodian, checkLabels, decodeCustodians, encodeCustodians, unproven } from "./custodians.ts";
export type { KeyServiceProblem } from "./errors.ts";
export {
  CeremonyRefusedError,
  CeremonyUnavailableError,
  InvalidPgpKeyError,
  InvalidShareError,
  KeyServiceError,
  NotInitializedError,
  SealConfigError,
  SealedMessageError,
  SealRecordError,
  SecondHolderError,
  StateUnprovenError,
  UnsealFailedError,
  WrongShareError,
} from "./errors.ts";
export type { EncryptedBytes, KeyService, LocalKey } from "./key-services/key-service.ts";
export { KEY_SERVICE_KINDS } from "./key-services/key-service-kinds.ts";
export type { ConfiguredKeyService, OpenedSeal, SealFilter } from "./key-services/key-services.ts";
export { isStaticSeal, KeyServices } from "./key-services/key-services.ts";
export { servePkcs11 } from "./key-services/pkcs11/pkcs11-process.ts";
export { readStaticKey } from "./key-services/static/static-kind.ts";
export { openShares } from "./open-seal.ts";
export { encryptShares, encryptToPgpKey, type PgpKey, parsePgpKey } from "./pgp.ts";
export type { KeyWrap, SealedUnsealKey, SealRecord, SealType, WrappedKey } from "./seal-record.ts";
export { decodeSealRecord, encodeSealRecord } from "./seal-record.ts";
export { checkSealConfig, checkShare, combineShares, type SealConfig, splitKey, UNSEAL_KEY_BYTES } from "./shamir.ts";
export { findCommitment, isShareProof, proveShare, shareCommitment } from "./share-commitment.ts";
export { formatShare, hexText, parseShare } from "./share-text.ts";
export { type JoinLeader, requestJoinToken } from "./vouching/join-client.ts";
export { JoinVoucher } from "./vouching/join-voucher.ts";
