/**
 * Controls who can open the barrier: custodians hold shares of an unseal key, and in a ceremony enough of them unseal
 * the whole cluster at once.
 */
export type { CeremonySelector, CeremonyStep } from "./ceremony-journal.ts";
export type {
  CeremonyCounts,
  CeremonyReply,
  CollectorQuestion,
  RekeyOptions,
  RekeyOutcome,
  RekeyPhase,
  RekeyStatus,
  TokenEncoding,
} from "./ceremony-messages.ts";
export type { OperationPhase, OperationReply, OperationsHost, RekeyProgress } from "./ceremony-operations.ts";
export { Operations } from "./ceremony-operations.ts";
export type { CeremonyParts, CeremonyPeers, KeyBackup, RekeyChange } from "./ceremony-parts.ts";
export { CEREMONY_METHOD } from "./ceremony-parts.ts";
export { decodeReply, encodeReply } from "./ceremony-replies.ts";
export { decodeRequest, encodeRequest } from "./ceremony-requests.ts";
export type { CeremonyStatus, ShareOutcome } from "./ceremony-service.ts";
export { CeremonyService, splitShares } from "./ceremony-service.ts";
export type { CeremonyKind, CeremonyState, CeremonyView, CustodianView } from "./ceremony-view.ts";
export { isFinal, progressOf } from "./ceremony-view.ts";
export type { AutoSealKey, NewSeal, NewSealOptions } from "./create-seal.ts";
export { createSeal, sealRootKey } from "./create-seal.ts";
export type { Custodian } from "./custodians.ts";
export { checkLabels, decodeCustodians, encodeCustodians, unproven } from "./custodians.ts";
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
export type { EncryptedBytes, KeyService } from "./key-service.ts";
export { KEY_SERVICE_KINDS } from "./key-service-kinds.ts";
export type { Environment } from "./key-service-settings.ts";
export { KeyServiceSettings, withEnvironment } from "./key-service-settings.ts";
export type { ConfiguredKeyService, OpenedSeal } from "./key-services.ts";
export { KeyServices } from "./key-services.ts";
export type { CeremonyMember, MemberProof } from "./member-proof.ts";
export { openShares } from "./open-seal.ts";
export type { PgpKey } from "./pgp.ts";
export { encryptShares, encryptToPgpKey, parsePgpKey } from "./pgp.ts";
export { servePkcs11 } from "./pkcs11/pkcs11-process.ts";
export type { KeyWrap, SealedUnsealKey, SealRecord, SealType, WrappedKey } from "./seal-record.ts";
export { decodeSealRecord, encodeSealRecord } from "./seal-record.ts";
export type { EphemeralKey } from "./sealed-message.ts";
export { createEphemeralKey, openSealed, sealTo } from "./sealed-message.ts";
export type { SealConfig } from "./shamir.ts";
export { checkSealConfig, checkShare, combineShares, splitKey, UNSEAL_KEY_BYTES } from "./shamir.ts";
export type { ShareProof, ShareScope } from "./share-commitment.ts";
export { findCommitment, isShareProof, proveShare, shareCommitment } from "./share-commitment.ts";
export { formatShare, hexText, parseShare } from "./share-text.ts";
export type { AddShareResult } from "./unseal-ceremony.ts";
export { CEREMONY_TTL_MS, UnsealCeremony } from "./unseal-ceremony.ts";
export type { JoinLeader } from "./vouching/join-client.ts";
export { requestJoinToken } from "./vouching/join-client.ts";
export type { JoinAdmission, JoinAnswer, JoinChallenge } from "./vouching/join-messages.ts";
export { JoinVoucher } from "./vouching/join-voucher.ts";
