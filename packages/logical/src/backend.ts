/**
 * The contract of a secrets engine or auth method: a list of paths, one file each, with declared fields and a handler for
 * each operation. Engines know this and storage, never the core.
 */

import { assert } from "@strongroom/runtime";
import type { AffectedSecret, SecretAction, SecretState } from "./affected-secret.ts";
import type { ApplicationLoginHooks } from "./application-logins.ts";
import type { BridgeHooks } from "./bridge-hooks.ts";
import type { SecretVersion, Watchable } from "./change.ts";
import type { EngineTransactions, RevokeContext } from "./effect.ts";
import type { AgeSurvey, Authority } from "./expiring.ts";
import type { ExposureHooks } from "./exposure.ts";
import type { FieldSchemas, Fields } from "./field.ts";
import type { FormHints } from "./form.ts";
import type { HeldLease, HeldLogin, LeaseGrant, TokenGrant } from "./grant.ts";
import type {
  ImportedLeaseHooks,
  ImportedLogin,
  ImportedSecretIdHooks,
  RehearsalHooks,
  VaultLogin,
} from "./imported.ts";
import type { IrrevocableHooks } from "./irrevocable-credential.ts";
import type { CredentialHooks } from "./issued-credential.ts";
import type { JobKind } from "./job.ts";
import type { ChangeLogHooks } from "./kept-version.ts";
import type { KeyNameHooks } from "./key-names.ts";
import type { MissingOperations } from "./missing-operation.ts";
import { type NamedMatch, type NamedPath, NamedRouter } from "./names.ts";
import type { OpenSetting } from "./open-setting.ts";
import type { Operation } from "./operation.ts";
import { type DeclaredEffect, faultOfEffects, type ObjectKind } from "./operation-effect.ts";
import type { PasswordHooks } from "./password-hooks.ts";
import type { PluginUse } from "./plugin.ts";
import type { PrepareContext } from "./prepare.ts";
import type { ImportState, JsonObject, LogicalRequest, MountInfo, RequestContext } from "./request.ts";
import type { LogicalResponse, NeedResponse } from "./response.ts";
import type { Revoker } from "./revoked-certificate.ts";
import { captureNames } from "./router.ts";
import type { MovePlan, MoveQuestion } from "./secret-move.ts";
import type { StandingHooks, StandingScope } from "./standing.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";
import type { Times } from "./times.ts";
import type { TrashRule } from "./trash.ts";

export interface OperationDefinition<S extends FieldSchemas = FieldSchemas> {
  /** One line for help and OpenAPI. */
  readonly summary: string;
  /** Replaces the `effect` of the path. */
  readonly effect?: DeclaredEffect<S>;
  /**
   * The longest time that the operation waits for another system, usually `OUTSIDE_LIMIT_MS`. The client libraries wait that
   * much longer for a node that is alive.
   */
  readonly longestMs?: number;
  /** Runs before the transaction, once for each attempt. The handler receives the result as `context.prepared`. */
  prepare?(context: PrepareContext, request: LogicalRequest, fields: Fields<S>): Promise<unknown>;
  /** `prepare` runs only after the handler has returned `NEEDS_PREPARE`, for an operation that rarely needs it. */
  readonly preparesOnDemand?: true;
  /** A read or list whose handler may write, such as one that creates what it shows. */
  readonly writes?: true;
  /**
   * A read whose handler uses nothing but its request and its context, and has no effect. With read leases it waits only for
   * writes to the rows that it uses; the handler may then be interrupted at any read and run again.
   */
  readonly waitsOnlyForItsRows?: true;
  /** A list whose handler also serves scans; see `isScan`. */
  readonly scans?: true;
  handler(
    context: RequestContext,
    request: LogicalRequest,
    fields: Fields<S>,
  ): LogicalResponse | Promise<LogicalResponse>;
}

/** The use of a path with a loaded snapshot. Its read and list handlers then get the snapshot's rows and time. */
interface SnapshotSupport<S extends FieldSchemas> {
  /**
   * Reads a secret of the snapshot, and returns the function that writes it to today's mount, possibly under another
   * name. Undefined if the snapshot has no such secret. It may run several times.
   */
  recover?(past: RequestContext, source: Fields<S>): Recovery<S> | undefined;
}

type Recovery<S extends FieldSchemas> = {
  /** `mode` is the text after a colon in the snapshot's id, which says when to write. */
  write(context: RequestContext, target: Fields<S>, mode: string | undefined): Promise<LogicalResponse>;
}["write"];

/** How approvers compare a write with the object that the path's read returns. By default they compare its fields. */
interface WriteComparison<S extends FieldSchemas> {
  /** The object is a map of secrets, which a write replaces and a patch merges: the whole body, or the field of this name. */
  readonly contents?: true | string;
  /** Fields that the read returns with another meaning than the write gives them. */
  readonly ignores?: readonly string[];
  /** Fields whose default the handler computes, or that the read returns in another form. They count as written. */
  readonly uncompared?: readonly string[];
  /** Text fields that select one of several objects at the path. The read gets their values as its query. */
  readonly selectedBy?: readonly string[];
  /** Further members of the read, by operation. An approval does not outlast a change of them. */
  readonly dependsOn?: Readonly<Partial<Record<Operation, readonly string[]>>>;
  /**
   * Describes, as JSON, the stored state from which the write takes its values. An approval does not outlast a change of it.
   * For a rotation the default is the settings of the object at `also`.
   */
  source?(context: Pick<RequestContext, "storage" | "mount">, fields: Fields<S>): unknown;
  /** Names an operation on secrets, if "Create", "Change" or "Delete" and the captured path would not say what it does. */
  action?(fields: Fields<S>, operation: Operation): SecretAction | undefined;
  /** Lists the secrets of a write that has no `contents`. By default it changes the secret at the captured path. */
  secrets?(
    context: Pick<RequestContext, "storage" | "mount" | "others" | "nowMs">,
    fields: Fields<S>,
    operation: Operation,
  ): readonly AffectedSecret[] | Promise<readonly AffectedSecret[]>;
}

/** The reads of a route whose responses do not depend on the values of a secret. */
interface WithoutValues {
  readonly operations: readonly ("read" | "list")[];
  /** The parameters that a read must have for that. */
  readonly parameters?: Readonly<Record<string, string>>;
  /** The read shows the keys of a secret. */
  readonly showsKeys?: true;
}

export interface PathDefinition<S extends FieldSchemas = FieldSchemas> extends NamedPath {
  /**
   * Segments: a literal, `:name` (one segment), or at the end `*name` (the rest, with its slashes, possibly empty) or
   * `*name/literal` (the rest before that literal, not empty).
   */
  readonly pattern: string;
  /** Captures are fields too, of type `string`. */
  readonly fields: S;
  readonly form?: FormHints;
  /**
   * The route's read, or else its update, is an everyday task that the console offers. `names` is the path that lists the
   * values of its capture, if it has one.
   */
  readonly task?: { readonly title: string; readonly names?: string } | undefined;
  /** The path, before the same name, whose update replaces the credential that a read returns. */
  readonly rotatedAt?: string;
  /** Its credentials have leases, so a revocation by its path ends them. */
  readonly leased?: true;
  /** Set on the one route that reads and writes such objects as a whole. Its writes then need no `effect`. */
  readonly object?: ObjectKind;
  /** Says how a deletion is undone. An `object` goes to the trash without it, and its deleted rows are put back. */
  readonly trash?: TrashRule;
  /** The reason why what the route deletes does not go to the trash. */
  readonly withoutTrash?: string;
  /** The ways in which such an object is open. The server counts them by the route's read, without its `prepare`. */
  readonly openSettings?: readonly OpenSetting[];
  /** What the operations do. Its class is that of the writes; a read has the class `none` unless it `writes`. */
  readonly effect?: DeclaredEffect<S>;
  readonly operations: Readonly<Partial<Record<Operation, OperationDefinition<S>>>>;
  readonly synopsis: string;
  readonly description: string;
  /** The members of its responses that are secrets, at any depth, besides those named like a secret field. The console masks them. */
  readonly returnsSecrets?: readonly string[];
  /** What a proposer may do on a route that ends with the path of a secret. Without it, the route counts as showing values. */
  readonly withoutValues?: WithoutValues;
  /** Serves nothing, and only tells clients of a wrong path which one to use. A rule that matches only this route has no effect. */
  readonly fallback?: true;
  /** Accepts any parameters, so unknown ones cause no warning. */
  readonly takesArbitraryInput?: boolean;
  /**
   * For a write whose object belongs to a plugin: returns a test for the parameters that the handler passes on from the body as
   * they are. Those are neither converted nor reported as unknown. Receives the captures only.
   */
  forwardedInput?(
    storage: RowReader,
    body: LogicalRequest["body"],
    fields: Fields<S>,
  ): ((name: string, declared: FieldSchemas) => boolean) | undefined;
  /**
   * An empty string counts as an absent field: the usual clients of the path send all fields. `duration`: only for fields
   * of that type, where an empty text or list has a meaning.
   */
  readonly emptyIsAbsent?: true | "duration";
  /**
   * What an update does to an object that exists, for approvers and generated forms. `whole`: it resets the omitted fields.
   * `never`: it is no edit, as when it makes a new key. `given`: it keeps them, which is the default unless the path has a patch.
   */
  readonly rewrite?: "whole" | "never" | "given";
  readonly comparison?: WriteComparison<S>;
  /** The body is not JSON. The handler receives it as `request.rawBody`; policies and the audit see no parameters. */
  readonly rawBody?: true;
  /** `login`: reachable without a token. All other paths need a token whose policies allow them. */
  readonly access?: "token" | "login";
  /**
   * True if the mount's settings make each spelling of a name an object of its own. The names in policies are then taken
   * as they are written.
   */
  isCaseSensitive?(storage: RowReader): boolean;
  /**
   * Headers of the path's protocol, in lower case, which it receives whether or not the mount is tuned to pass them on.
   * They may be credentials, so a request with an idempotency key is repeated only with the same values.
   */
  readonly requestHeaders?: readonly string[];
  /** Absent if the path cannot be read from a loaded snapshot. */
  readonly snapshots?: SnapshotSupport<S>;
  /** A write may be one of a batch (`sys/batch-write`): it changes only rows, and needs no result of a `prepare`. With "delete", only a deletion may. */
  readonly batchable?: true | "delete";
  /** Root-protected: requires the sudo capability besides the operation's own. */
  readonly sudo?: true;
  /**
   * The path takes what another server has issued, and works only while a complete move is in this state. It needs the sudo
   * capability, and a token of the root namespace.
   */
  readonly move?: ImportState;
  /** Turns an `update` of something absent into a `create` before the policy check. Receives the captures only. */
  existence?(context: RequestContext, request: LogicalRequest, fields: Fields<S>): boolean;
}

/**
 * `ignored`: a name matches its alias in any case. `significant`: only the exact spelling matches, and a login creates
 * no alias that differs from another only in case.
 */
export type AliasCase = "ignored" | "significant";

/** A role, user, group or configuration of an auth method, from which the tokens of some logins get their policies. */
export interface LoginRole {
  /** Its path below the mount, such as `role/app`. */
  readonly path: string;
  readonly policies: readonly string[];
  readonly noDefaultPolicy: boolean;
  /** The alias that all of its logins have; absent if that depends on the login. */
  readonly alias?: { readonly name: string; readonly metadata: ReadonlyMap<string, string> };
  /** The custom metadata of the aliases that its logins create. */
  readonly aliasCustomMetadata?: Readonly<Record<string, string>> | undefined;
  /** A login computes further policies from its claims. */
  readonly computesPolicies?: true;
  /** It only adds policies to logins that another system admits, so its deletion ends none. */
  readonly isMapping?: true;
  /** Differs from that of a deleted role with the same name, in a method that tells them apart. */
  readonly generation?: string;
}

/** A login, as far as its token remembers it. */
export interface PastLogin extends Pick<HeldLogin, "metadata" | "policies"> {
  /** The path of the login below the mount. */
  readonly path: string;
  /** The `role` of the grant. A batch token does not keep it. */
  readonly role: string | undefined;
}

export interface Backend {
  readonly type: string;
  /** Its name in menus. Absent if they do not offer it. */
  readonly title?: string;
  readonly paths: readonly PathDefinition[];
  readonly help: string;
  /** The operations of Vault's backend that this one lacks. */
  readonly missing?: readonly MissingOperations[];
  /**
   * Set by an auth method whose clients are users: their tokens record no role, and a user's settings are at `users/NAME`.
   * `stored`: only such a user can log in. `external`: another system knows them.
   */
  readonly users?: "external" | "stored";
  /**
   * Set by an auth method whose aliases are credentials. Its clients are then shown by their roles: `folder`, followed by
   * the alias's metadata under `key`.
   */
  readonly aliasShownAs?: { readonly folder: string; readonly key: string };
  /**
   * Most writes to this engine store nothing, such as a request to encrypt. They start on a fresh state: on one that may be
   * outdated, a handler that wrote nothing runs again whenever something else was written meanwhile.
   */
  readonly mostlyReads?: true;
  /** The path that serves `path`, or undefined. Throws `LogicalError` invalid_path for an invalid path. */
  route(path: string): NamedMatch<PathDefinition> | undefined;
  /** Runs once, in a transaction, when the mount is created. */
  initialize?(context: RequestContext): void | Promise<void>;
  /**
   * The grant for renewing a token of this auth method. A method whose grants are renewable needs it. Throws
   * `LogicalError` if the login would no longer be granted.
   */
  renewLogin?(context: RequestContext, login: HeldLogin): TokenGrant | NeedResponse | Promise<TokenGrant>;
  /**
   * Runs before the transaction of a renewal, for a method that asks another system whether the login still holds.
   * `renewLogin` receives the result as `context.prepared`, and may return `NEEDS_PREPARE`.
   */
  prepareRenewal?(context: PrepareContext, login: HeldLogin): Promise<unknown>;
  /**
   * Returns the form in which an auth method's logins report the name of a user or group, such as lower case. Operators
   * may write it differently when they create an alias. Without this hook, names are the same only if all characters
   * are.
   */
  aliasNameOf?(name: string): string;
  /** Returns how names match aliases, for an auth method that reports them as another system spells them. */
  aliasCase?(storage: LogicalStorage): AliasCase;
  /** Returns the role that the body of a login names, for limits by role, or undefined if there is none. */
  roleOfLogin?(storage: LogicalStorage, body: JsonObject): string | undefined;
  /** Returns everything in an auth method that gives policies to tokens, for reviews of access. */
  loginRoles?(storage: LogicalStorage): Promise<readonly LoginRole[]>;
  /** Returns the one of `loginRoles` that has this path, if it exists. Its deletion ends the logins with that `rolePath`. */
  loginRole?(storage: RowReader, path: string): LoginRole | undefined;
  /** Returns the path of the role that admitted a login, and then those of others that may have given it policies. */
  rolesOfLogin?(storage: LogicalStorage, login: PastLogin): Promise<readonly string[]>;
  /** The links and webhooks of a mount. */
  readonly standing?: StandingHooks;
  /** Set by an auth method whose credentials are made by tokens. */
  readonly credentials?: CredentialHooks;
  /** Set by an engine that issues credentials for days which it cannot revoke. */
  readonly irrevocable?: IrrevocableHooks;
  /** Set by an auth method whose `stored` users have passwords, and log in at `login/NAME`. */
  readonly passwords?: PasswordHooks;
  /** Set by an auth method in which the server can make the login of an application. */
  readonly applicationLogins?: ApplicationLoginHooks;
  /** Set by a backend whose credentials an import leaves at the old server. */
  readonly bridge?: BridgeHooks;
  /** True if an imported object has the key that its import lacked. For keys that arrive at another path than their object's. */
  isMended?(storage: RowReader, path: string): boolean;
  /** Translates a login that a complete move brings. Without this hook, a method with `renewLogin` cannot renew its token. */
  importedLogin?(storage: RowReader, login: VaultLogin): ImportedLogin;
  /** Set by an auth method whose secret IDs a complete move brings. */
  readonly importedSecretIds?: ImportedSecretIdHooks;
  /** Set by an engine whose leases a complete move brings. */
  readonly importedLeases?: ImportedLeaseHooks;
  /** Set by a backend with credentials that outlast tokens and leases, so that a move can discard its rehearsal. */
  readonly rehearsal?: RehearsalHooks;
  /** The grant for renewing a lease; without this hook, the lease's own. */
  renew?(context: RequestContext, lease: HeldLease): LeaseGrant | Promise<LeaseGrant>;
  /**
   * Replaces `renew` for an engine that must ask another process. It runs before the transaction of the renewal, once the
   * client's right is checked.
   */
  renewOutside?(context: Pick<PrepareContext, "mount" | "deadlineMs">, lease: HeldLease): Promise<LeaseGrant>;
  /**
   * Undoes the effect of a lease, outside of any transaction. Called again after a
   * crash or a failure, so an effect that is already undone is no error.
   */
  revoke?(context: RevokeContext, lease: HeldLease): Promise<void>;
  /**
   * Names the outside connection that `revoke` uses for a lease, within its mount. A lane that hangs delays no other lane,
   * and its failed leases are tried again as soon as one of them succeeds. Without this hook, a mount has one lane.
   */
  laneOf?(lease: HeldLease): string;
  /** Names the user that a lease stands for in the other system. A lookup of the lease shows it, so it must be no secret. */
  usernameOf?(lease: Pick<HeldLease, "internal">): string;
  /**
   * Changes the rows that a lease stands for, in the command that ends it. For an engine without `revoke`, whose leases
   * have no effect outside of its storage.
   */
  forget?(storage: LogicalStorage, lease: HeldLease, times: Times): void;
  /**
   * Extends what a renewed lease stands for, up to `lease.expireTimeMs`. Runs once, after the renewal is committed and
   * before the client gets its answer; the renewal fails with it.
   */
  extend?(context: EngineTransactions, lease: HeldLease): Promise<void>;
  /** Set by an engine that calls `storage.announce`. */
  readonly watchable?: Watchable;
  /**
   * Returns the version that a read of a secret returns now, if any. A `watchable` engine with this hook takes the reports
   * of consumers, and lists `REPORTS_JOB` among its jobs.
   */
  currentVersion?(storage: RowReader, name: string, nowMs: number): SecretVersion | undefined;
  /** Lists the secrets of a folder, without its subfolders. With this hook, consumers can also report a folder. */
  secretsIn?(storage: Pick<LogicalStorage, "list">, folder: string): Promise<readonly string[]>;
  /** Says what a move of secrets would do, and changes nothing. It may list rows. Throws `LogicalError` as the move would. */
  planMove?(context: RequestContext, question: MoveQuestion): Promise<MovePlan>;
  /** Describes a secret, so that a held write of it can keep the state that it saw. Returns undefined if there is none. */
  secretState?(storage: RowReader, name: string): SecretState | undefined;
  /**
   * Says what keeps one of these keys equal to another value, such as a reference. Its next write would show whether a new value
   * differs from the stored one, so a client that may not read the secret cannot propose these keys.
   */
  keeperOf?(context: RequestContext, name: string, keys: readonly string[]): Promise<string | undefined>;
  /** Set by a `watchable` engine with folders. True if a secret lies below `folder`, which ends in a slash. */
  hasFolder?(storage: Pick<LogicalStorage, "list">, folder: string): Promise<boolean>;
  /** Set by an engine whose secrets `sys/key-search` finds. */
  readonly keyNames?: KeyNameHooks;
  /** Set by an engine that reports its changes to `storage.log`. */
  readonly changeLog?: ChangeLogHooks;
  /** Set by an engine that keeps versions. Returns the reason why nothing may go back to one, such as "is deleted". */
  whyRetired?(scope: StandingScope, name: string, version: SecretVersion): Promise<string | undefined>;
  /** Set by an engine whose secrets stay the same from one read to the next. */
  readonly exposures?: ExposureHooks;
  /** Says which sessions of the engine's credentials outlast a revocation or a rotation. An offboarding lists that for review. */
  readonly lastingSessions?: string;
  /** Work that is due at a time that follows from a row. */
  readonly jobs?: readonly JobKind[];
  /**
   * Closes connections and forgets secrets that the engine keeps in memory: the mount was changed or disabled, or the
   * node was sealed. The backend may be used again afterwards.
   */
  release?(): void;
  /** Names the objects in other systems that rows own and no lease ends. It may stop once it has more than `limit`. */
  leftBehind?(storage: LogicalStorage, limit: number): Promise<readonly string[]>;
  /** Names the database plugins of the catalog that the mount's rows need. Their entries cannot be deleted. */
  pluginsInUse?(storage: LogicalStorage): Promise<readonly PluginUse[]>;
  /** Returns the names that an auth method has locked out after too many failed logins, ascending. */
  lockedNames?(context: RequestContext): Promise<readonly string[]>;
  /** Unlocks a name. No error if it was not locked out. */
  unlock?(context: RequestContext, name: string): void;
}

export interface BackendFactory {
  readonly type: string;
  /** Where it may be mounted: `auth` below `auth/`, `secret` elsewhere. */
  readonly category: "secret" | "auth";
  /**
   * Other names for the type at mount time, with the options that each implies: `kv-v2` is `kv` with version 2. A mount
   * keeps a name that implies none.
   */
  readonly aliases?: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** Returns the CAs that a mount signs with or trusts, for `sys/expiring`. */
  authorities?(storage: LogicalStorage, nowMs: number): readonly Authority[] | Promise<readonly Authority[]>;
  /** The names of the engine's own drivers, which the catalog lists as built-in database plugins. */
  readonly drivers?: readonly string[];
  /** Set by an engine that issues certificates. */
  readonly revoker?: Revoker;
  /** Adds the secrets of a mount that reach its maximum age. Returns false if it has not examined all of them. */
  agedSecrets?(survey: AgeSurvey): Promise<boolean>;
  /** Options that `retune` sets for the engine's own use. They are not shown with the mount. */
  readonly ownOptions?: ReadonlySet<string>;
  /**
   * Creates the backend of a mount. Throws `LogicalError` unsupported_backend if the mount's options need something
   * that this type does not support.
   */
  create(mount: Pick<MountInfo, "type" | "options">): Backend;
  /**
   * The options of a mount after a change; without this hook, `after`. Throws `LogicalError` if a mount with the
   * options `before` cannot get the options `after`.
   */
  retune?(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): ReadonlyMap<string, string>;
}

/** Type-checks a path's fields against its handlers, and returns the declaration itself. */
export function definePath<const S extends FieldSchemas>(path: PathDefinition<S>): PathDefinition {
  return path;
}

type BackendDefinition = Omit<Backend, "route">;

/**
 * Compiles the paths. A duplicate pattern, a capture without a field, a `create` without an existence check or a write
 * without an effect is a bug.
 */
export function defineBackend(definition: BackendDefinition): Backend {
  for (const path of definition.paths) {
    const { pattern, fields, operations } = path;
    for (const name of captureNames(pattern)) {
      assert(fields[name]?.type === "string", `the capture ${name} of "${pattern}" is not a string field`);
    }
    for (const name of Object.keys(path.names ?? {})) {
      assert(
        captureNames(pattern).includes(name),
        `"${pattern}" has a normalizer for ${name}, which it does not capture`,
      );
    }
    const creates = operations.create !== undefined;
    assert(
      creates === (path.existence !== undefined),
      `"${pattern}" has one of create and existence without the other`,
    );
  }
  const fault = faultOfEffects(definition.paths);
  assert(fault === undefined, `${definition.type}: ${fault}`);
  const router = new NamedRouter<PathDefinition>(definition.paths);
  return { ...definition, route: (path) => router.route(path) };
}
