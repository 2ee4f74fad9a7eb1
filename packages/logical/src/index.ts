/**
 * The contract of a secrets engine or auth method, with helpers for both sides: engines declare paths with `definePath`
 * and `defineBackend`; the core resolves and dispatches. It passes on the errors, JSON and durations of `runtime`.
 */

export type { JsonKind, JsonLimits, JsonMember, JsonValue } from "@strongroom/json";
export {
  DEFAULT_JSON_LIMITS,
  encodeJson,
  isArray,
  isMembers,
  JsonDocument,
  JsonError,
  JsonNode,
  JsonScanner,
  mergePatch,
  parseJson,
  RawJson,
  scanJson,
  UNAUTHENTICATED_JSON_LIMITS,
} from "@strongroom/json";
export type { Wait } from "@strongroom/network";
export {
  boundedWait,
  describeNetworkFailure,
  endingIn,
  NetworkError,
  networkFailureOf,
  WAIT_LIMIT_MS,
} from "@strongroom/network";
export type { LogicalErrorCode, LogicalErrorOptions } from "@strongroom/runtime";
export { formatDuration, LOGICAL_ERROR_STATUS, LogicalError, parseDuration, parseInteger } from "@strongroom/runtime";
export type { Pacer } from "@strongroom/storage";
export type { AffectedSecret, SecretAction, SecretState } from "./affected-secret.ts";
export type { ApplicationLogin, ApplicationLoginHooks } from "./application-logins.ts";
export type {
  AliasCase,
  Backend,
  BackendFactory,
  LoginRole,
  OperationDefinition,
  PastLogin,
  PathDefinition,
} from "./backend.ts";
export { defineBackend, definePath } from "./backend.ts";
export { checkBodyPath } from "./body-path.ts";
export type { JobMemory } from "./budgets.ts";
export { CA_RULE_FIELDS, CaRule, type CaRuleFields } from "./ca-rule.ts";
export type { ChangeKind, SecretChange, SecretVersion, Watchable } from "./change.ts";
export type { ChangedKeys, ChangeLog, LoggedSecret } from "./change-log.ts";
export type { ClientCertificates } from "./client-certificates.ts";
export { coerceField } from "./coerce.ts";
export type { ConsumerName, ConsumerReport, ReportState } from "./consumers.ts";
export {
  CONSUMER_HEADER,
  consumerHeaderIn,
  isSameVersion,
  mayHaveLiveReports,
  REPORT_FOLDERS,
  REPORT_REFRESH_MS,
  REPORT_ROW,
  REPORTS_FOLDER,
  REPORTS_JOB,
  ReportPlace,
  reportsAbout,
  shortHash,
  stateOfReport,
} from "./consumers.ts";
export { parseSchedule } from "./cron.ts";
export type { DecodedFolder, WalkedStorage } from "./decoded-folder.ts";
export type {
  DelegatingLogin,
  DelegatingToken,
  Delegation,
  Mandate,
  StandingOwner,
} from "./delegation.ts";
export { UNBOUND_MANDATE } from "./delegation.ts";
export type { Captures, DeletedRows } from "./deleted-rows.ts";
export { type Call, callOf, countsAsAbsent, dispatch, fieldsOf, resolveOperation, runCall } from "./dispatch.ts";
export {
  type EffectContext,
  type EngineTransactions,
  NoEffectError,
  OUTSIDE_LIMIT_MS,
  type RevokeContext,
} from "./effect.ts";
export type { RefusalSubcode } from "./errors.ts";
export { addressWarnings, denied, invalid, invalidField, refused, refusedField, warningsOf } from "./errors.ts";
export type { AgeSurvey, Authority, JobSubject } from "./expiring.ts";
export type {
  AuthoredPage,
  AuthoredVersion,
  AuthorTest,
  Exposure,
  ExposureHooks,
  Marks,
  PastRead,
} from "./exposure.ts";
export type { FieldElement, FieldSchema, FieldSchemas, FieldType, Meaning, PublicPart, TextPlace } from "./field.ts";
export { Fields } from "./field.ts";
export {
  commaSeparated,
  elementsOf,
  isCollection,
  namesOfSetting,
} from "./field-meaning.ts";
export {
  HIDDEN_VALUE,
  publicAddress,
  publicMembers,
  publicPem,
  publicText,
  publicValue,
  secrecyOf,
} from "./field-secret.ts";
export { checkChoice, defaultSettings, type SettingsOf, updatedSettings } from "./field-settings.ts";
export { maxTextLength } from "./field-size.ts";
export { type FormCondition, type FormHints, isChoice, isMultiline } from "./form.ts";
export { checkMatchCost, matchesGlob } from "./glob.ts";
export type { HeldLease, HeldLogin, Internal, InternalValue, LeaseGrant, TokenGrant, TokenType } from "./grant.ts";
export { type Help, helpFor, openApiDocument, openApiPaths, type PathAccess } from "./help.ts";
export { metadataOf } from "./identity-metadata.ts";
export { IgnoredInput } from "./ignored-input.ts";
export {
  awaitsCutOver,
  beforeCutOver,
  type CredentialHandle,
  type ImportedLeaseHooks,
  type ImportedLogin,
  type ImportedSecretIdHooks,
  type RehearsalHooks,
  requireCutOver,
  VaultData,
  type VaultLease,
  type VaultLogin,
  type VaultSecretId,
} from "./imported.ts";
export type { IrrevocableCredential, IrrevocableHooks, IrrevocableKind } from "./irrevocable-credential.ts";
export type { CredentialHooks, IssuedCredential } from "./issued-credential.ts";
export type { JobContext, JobKind, JobPlan, JobRule, NamedJob } from "./job.ts";
export { expiringRows, isLocalJob, jobAt, jobsAffectedBy } from "./job.ts";
export type { ChangeLogHooks, KeptVersion, VersionSurvey } from "./kept-version.ts";
export type { KeyNameHooks } from "./key-names.ts";
export { descriptionOf, noEffect, readBack, unsupported } from "./lacking-field.ts";
export { type MissingOperations, missingOperation } from "./missing-operation.ts";
export { isMountPath } from "./mount-path.ts";
export { lowerCase, type NamedMatch, withoutIgnored } from "./names.ts";
export { objectFields } from "./object-fields.ts";
export { httpsFor, skippedVerification, unusedCa } from "./open-connection.ts";
export { isOpen, type Match, type Mend, type OpenSetting, objectPaths } from "./open-setting.ts";
export { OPERATIONS, type Operation } from "./operation.ts";
export type {
  Change,
  DeclaredEffect,
  EffectClass,
  ObjectKind,
  ObjectName,
  OperationEffect,
  StaticEffect,
  Touch,
  TouchContext,
} from "./operation-effect.ts";
export { effectOf, NEW_NAME, pathOfName, relatedRoutes, staticEffectOf } from "./operation-effect.ts";
export { creatorEntities, type GatedCreator, type MembershipBound, type Origin, type TokenCreators } from "./origin.ts";
export { type FailedOutcome, OutsideChange } from "./outside-change.ts";
export { flatMapPaced } from "./paced.ts";
export type { PasswordHooks } from "./password-hooks.ts";
export { asRefusal, readPemField } from "./pem-field.ts";
export {
  type FindPlugin,
  isPluginName,
  PLUGIN_TYPES,
  type PluginEntry,
  type PluginType,
  type PluginUse,
  type RegisteredPlugin,
} from "./plugin.ts";
export {
  DatabasePluginError,
  type DatabasePluginFailure,
  type DatabasePlugins,
  type PluginCreation,
  type PluginCredential,
  type PluginDatabaseConnection,
  type PluginSetting,
  type PluginSettings,
  type PluginTarget,
  type PluginUser,
} from "./plugin-database.ts";
export type {
  PluginAnswer,
  PluginBackends,
  PluginCall,
  PluginCaller,
  PluginConnection,
  PluginEntity,
  PluginFailure,
  PluginGroup,
  PluginInstance,
  PluginLogin,
  PluginMount,
  PluginPaths,
  PluginRequest,
  PluginRows,
  PluginSystem,
  PluginWrapping,
} from "./plugin-instance.ts";
export {
  markedChild,
  PLUGIN_ROWS,
  pluginFolderPath,
  pluginKeyOf,
  pluginRowPath,
  unmarkedChild,
} from "./plugin-row-path.ts";
export { canonicalPolicyName, MAX_POLICY_NAME_LENGTH, policyNameOf } from "./policy-name.ts";
export type { PasswordHasher, PrepareContext } from "./prepare.ts";
export { admitsStrangers, bindsNoOwner, publicIssuerOf } from "./public-issuers.ts";
export { randomAlphanumeric, randomPassword } from "./random-text.ts";
export { unusedSettings } from "./read-back.ts";
export type {
  Caller,
  Ended,
  FolderMove,
  ImportState,
  JsonObject,
  LogicalRequest,
  MountConfig,
  Mounted,
  MountInfo,
  MountWith,
  MoveEnd,
  OtherPaths,
  RequestContext,
  SecretMove,
  Trashing,
  UserLockout,
} from "./request.ts";
export type {
  AuthResponse,
  DataResponse,
  EffectResponse,
  EffectResult,
  ListResponse,
  LogicalResponse,
  NeedResponse,
  RawResponse,
} from "./response.ts";
export { listResponse, NEEDS_PREPARE, withWarnings } from "./response.ts";
export type {
  CertificateName,
  KeptRevocation,
  RevocationCheck,
  RevocationPage,
  Revoker,
} from "./revoked-certificate.ts";
export { type RootCredential, rootRotated, rootRotatedMs, scheduledRoot } from "./root-schedule.ts";
export type { Rotatable, RotationContext } from "./rotation.ts";
export { claimRotation, completeRotation, rotatePassword, rotationBusyError, rotationFreeMs } from "./rotation.ts";
export { changedTimes, MIN_ROTATION_SECONDS, nextRotationAfter, type RotationTimes } from "./rotation-times.ts";
export { checkPath, type RouteMatch, Router } from "./router.ts";
export { JsonRow, type RowFormat } from "./rows/json-row.ts";
export { listPath, PAGE_FIELDS, pageOf } from "./rows/list-path.ts";
export { NamedRows } from "./rows/named-rows.ts";
export { segmentOf } from "./rows/segment.ts";
export { SingleRow } from "./rows/single-row.ts";
export { isScan, scanNames } from "./scan.ts";
export type { MountTrash, MovedEntry, MoveFinding, MovePlan, MoveQuestion } from "./secret-move.ts";
export { BySpelling, type Normalizer, respelled, type Spelling, spellingBelow } from "./spelling.ts";
export type {
  AuditedStep,
  DelegatedWork,
  Flow,
  FlowEnd,
  Follower,
  SecretSelection,
  StandingAccess,
  StandingContext,
  StandingHooks,
  StandingScope,
} from "./standing.ts";
export type { ListOptions, LogicalStorage, RowReader } from "./storage.ts";
export { STORED_JSON_LIMITS } from "./stored-json.ts";
export { aheadMs, presentAt, type Times, timesOf } from "./times.ts";
export { formatTimestamp } from "./timestamp.ts";
export { fromBase32, toBase32 } from "./totp/base32.ts";
export type { OneTimeCodeAlgorithm, OneTimeCodeSettings } from "./totp/one-time-code.ts";
export { codeOf, ONE_TIME_CODE_ALGORITHMS, periodAt, periodsToKeep } from "./totp/one-time-code.ts";
export { type OtpauthKey, readOtpauthUrl, type UrlParts, writeOtpauthUrl } from "./totp/otpauth-url.ts";
export { qrImage } from "./totp/qr-image.ts";
export {
  nameTaken,
  type RestoreContext,
  type Restored,
  reinserted,
  type TrashRule,
  trashRuleOf,
} from "./trash.ts";
export type { WebhookCall, WebhookFailure, WebhookReceiver } from "./webhook.ts";
export {
  checkWebhookSecret,
  checkWebhookUrl,
  newWebhookSecret,
  sendWebhook,
  UNUSED_WEBHOOK_CA,
  WEBHOOK_CA,
} from "./webhook.ts";
