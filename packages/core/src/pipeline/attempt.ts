/**
 * One run of a request's transaction, from an authenticated token to the response: policy, body, audit, handler, its
 * grants, wrapping. A request may need several attempts.
 */

import {
  type Call,
  callOf,
  DEFAULT_JSON_LIMITS,
  type EffectResponse,
  helpFor,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  type Operation,
  type RequestContext,
  resolveOperation,
  runCall,
  UNAUTHENTICATED_JSON_LIMITS,
} from "@strongroom/logical";
import { NEXT_STAGE, present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { CoreServices } from "../endpoint/services.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import { accessOf, type SystemBackend } from "../endpoint/system-path.ts";
import {
  aclPathOf,
  declaredOf,
  type EngineTarget,
  type SystemTarget,
  type Target,
  takesPolicy,
  targetOf,
} from "../endpoint/target.ts";
import type { ResolvedRequest } from "../idempotency/answer-seal.ts";
import { renderFor } from "../identity/identities.ts";
import { engineDeadlineMs } from "../mounts/engine-deadline.ts";
import { CUBBYHOLE_MOUNT } from "../mounts/mount-entry.ts";
import { delegate } from "../policies/delegation.ts";
import type { CoreResult, ExpectedEngine } from "../request/request.ts";
import { engineResult, systemResult } from "../request/result.ts";
import { type Bearer, callerOf } from "../token/authenticator.ts";
import { cubbyholeOf } from "../token/cubbyhole.ts";
import { WRAPPING_POLICY } from "../token/policy-names.ts";
import type { Mode } from "../token/token-store.ts";
import { Authorization } from "./authorize.ts";
import { claimUntilMs } from "./engine-effect.ts";
import { filteredList, unfilterable } from "./filtered-list.ts";
import { type Grantee, grantLease, loginResult } from "./grants.ts";
import { answeredHeaders, credentialHeaders, declaredHeaders, givenHeaders, MFA_HEADER } from "./mount-headers.ts";
import { otherPaths } from "./other-paths.ts";
import { checkRoleRate } from "./rate-limit.ts";
import { changesState, type Outcome, type RequestState, RunAgain } from "./request-state.ts";
import { requireSnapshotSupport, type SnapshotUse, serveFromSnapshot, snapshotUseOf } from "./snapshot-request.ts";

interface AttemptOptions {
  readonly systems: readonly SystemBackend[];
  /** Undefined if no mount serves the path. */
  readonly target: Target | undefined;
  /** Undefined if the path needs no token. */
  readonly bearer: Bearer | undefined;
  readonly mode: Mode;
  /** The log time, constant during a run. */
  readonly nowMs: number;
  /** Runs only the operation's `prepare`. */
  readonly preparing: boolean;
}

export class Attempt {
  readonly #services: CoreServices;
  readonly #systems: readonly SystemBackend[];
  readonly #tx: Transaction;
  readonly #state: RequestState;
  readonly #target: Target | undefined;
  readonly #bearer: Bearer | undefined;
  readonly #mode: Mode;
  readonly #nowMs: number;
  readonly #preparing: boolean;
  /** Set if the request names a loaded snapshot. */
  #snapshotUse: SnapshotUse | undefined;
  /** Set if the policy hides keys from this list. */
  #showsKey: ((key: string) => boolean) | undefined;

  constructor(services: CoreServices, tx: Transaction, state: RequestState, options: AttemptOptions) {
    this.#services = services;
    this.#systems = options.systems;
    this.#tx = tx;
    this.#state = state;
    this.#target = options.target;
    this.#bearer = options.bearer;
    this.#mode = options.mode;
    this.#nowMs = options.nowMs;
    this.#preparing = options.preparing;
  }

  /** Runs the attempt. Throws if the request is refused, and `RunAgain` if it needs another attempt. */
  async run(): Promise<Outcome> {
    const { request, once } = this.#state;
    if (request.operation === "help") return this.#help();
    if (takesBody(request.operation) && request.path.endsWith("/")) {
      throw new LogicalError("invalid_request", "cannot write to a path ending in '/'");
    }
    this.#snapshotUse = snapshotUseOf(request);
    await NEXT_STAGE;
    const target = this.#target;
    const early = this.#asked(request.operation);
    const context = target === undefined ? undefined : this.#context(target);
    const operation = context === undefined ? early.operation : resolveOperation(target?.match, context, early);
    await NEXT_STAGE;
    const { sudo, body } = this.#authorize(operation);
    await NEXT_STAGE;
    this.#state.trail.request(this.#services.auditTable.settings(this.#tx), changesState(operation));
    if (target === undefined || context === undefined || (target.kind === "system" && target.declared === undefined)) {
      const refuse = (): Promise<CoreResult> => Promise.reject(noHandler(request.path));
      return { kind: "answer", result: await (once === undefined ? refuse() : once.run(this.#tx, refuse)) };
    }
    if (request.engine !== undefined && !isBatch(target)) checkEngine(target, request.engine);
    if (request.batch !== undefined) requireHarmlessRead(target);
    if (this.#snapshotUse !== undefined) requireSnapshotSupport(target, this.#snapshotUse);
    if (operation === "read" && target.kind === "engine") this.#recordAlias(target);
    const asked: LogicalRequest = { ...early, operation, body };
    if (context instanceof SystemContext) {
      if (sudo) context.grantSudo();
      if (target.kind === "system" && target.declared?.run === "effect") {
        if (this.#showsKey !== undefined) throw unfilterable();
        return { kind: "effect", target, asked, context };
      }
    }
    if (this.#preparing) {
      await this.#state.trail.written();
      return { kind: "prepared", value: await this.#prepare(target, asked, context) };
    }
    await NEXT_STAGE;
    return await this.#handle(target, asked, context);
  }

  /** Audits a read that reaches a value by another name than the one that an auditor searches for. */
  #recordAlias(target: EngineTarget): void {
    const { request, trail } = this.#state;
    const entry = this.#bearer?.entry;
    if (target.path !== request.path) trail.read(target.path);
    else if (entry?.policies[0] === WRAPPING_POLICY) trail.read(entry.path);
  }

  /** Checks policies on path and parameters. Throws `PermissionDeniedError`. */
  #authorize(operation: Operation): { readonly sudo: boolean; readonly body: LogicalRequest["body"] } {
    const { request, trail } = this.#state;
    const [tx, target, bearer, mode] = [this.#tx, this.#target, this.#bearer, this.#mode];
    const recovers = this.#snapshotUse?.recovers === true;
    if (recovers) trail.operation = "recover";
    const authorization =
      bearer === undefined || !takesPolicy(target, operation)
        ? undefined
        : Authorization.byPath(this.#services, tx, {
            bearer,
            request,
            operation: recovers ? "recover" : operation,
            target,
            mode,
          });
    const body = recovers ? undefined : this.#body(operation);
    const writes = changesState(operation);
    authorization?.checkParameters(writes ? body : request.query);
    if (operation === "list" && target !== undefined) {
      const { mounts } = this.#services;
      const folder = target.path.endsWith("/") ? target.path : `${target.path}/`;
      this.#showsKey = authorization?.keyFilter(folder, (path) =>
        aclPathOf(targetOf(this.#systems, mounts.table(tx, mode), path), path, (mount) => mounts.storage(tx, mount)),
      );
    }
    if (!recovers) trail.operation = operation;
    trail.body = body;
    trail.grantedBy = authorization?.grantedBy ?? [];
    return { sudo: authorization?.sudo ?? false, body };
  }

  async #handle(target: Target, asked: LogicalRequest, context: RequestContext): Promise<Outcome> {
    const { once } = this.#state;
    const respond = (): Promise<CoreResult> => this.#respond(target, asked, context);
    try {
      const result = await (once === undefined ? respond() : once.run(this.#tx, respond, this.#resolved(target)));
      const afterCommit = context instanceof SystemContext ? context.afterCommit : undefined;
      return { kind: "answer", result, afterCommit };
    } catch (error) {
      if (error instanceof KeptWrites) return error.outcome;
      throw error;
    }
  }

  /** The request as its handler depends on it, for the idempotency key. */
  #resolved(target: Target): ResolvedRequest {
    const { sent, request } = this.#state;
    const namespaces = sent.path.slice(0, sent.path.length - request.path.length);
    const path = target.match?.route.keepsSpelling === true ? request.path : target.path;
    return { path: namespaces + path, credentials: credentialHeaders(target, request.header) };
  }

  async #respond(target: Target, asked: LogicalRequest, context: RequestContext): Promise<CoreResult> {
    const { state, call } = { state: this.#state, call: callOf(target.match, asked) };
    const { definition } = call;
    if (definition.writes === true && this.#mode === "read") throw new RunAgain("write");
    const prepares = definition.prepare !== undefined && (definition.preparesOnDemand !== true || state.stale);
    if (prepares && state.prepared === undefined) throw new RunAgain("prepared");
    await NEXT_STAGE;
    const shows = this.#showsKey;
    const called =
      shows === undefined ? this.#call(target, call, context) : this.#filtered(target, call, context, shows);
    const response = called instanceof Promise ? await called : called;
    if (response.kind === "refusal") throw new KeptWrites({ kind: "refusal", error: response.error });
    if (response.kind === "effect") throw new KeptWrites(this.#effect(target, response));
    const { dependencies, wrapper } = this.#services;
    // A list response depends only on the listed rows, not on the token use or the wrapping.
    if (this.#mode === "write" && !changesState(asked.operation)) dependencies.barrier.answeredList(this.#tx);
    const result =
      target.kind === "system"
        ? systemAnswer(response, target, SystemContext.of(context))
        : this.#engineAnswer(response, target);
    const { request } = state;
    if (request.wrapTtlSeconds === undefined || !wrapper.wraps(result)) return result;
    state.unwrapped = result;
    return wrapper.wrap(this.#tx, result, { request, nowMs: this.#nowMs });
  }

  #call(target: Target, call: Call, context: RequestContext): LogicalResponse | Promise<LogicalResponse> {
    const [use, state, bearer] = [this.#snapshotUse, this.#state, this.#bearer];
    if (use === undefined) return runCall(call, context);
    return serveFromSnapshot(this.#services, this.#tx, { use, state, target, bearer, call, context });
  }

  #filtered(
    target: Target,
    { request, fields }: Call,
    context: RequestContext,
    shows: (key: string) => boolean,
  ): Promise<LogicalResponse> {
    const declared = target.match?.route.fields ?? {};
    return filteredList({
      query: request.query,
      limit: "after" in declared && "limit" in declared ? Number(fields.get("limit") ?? 0) : 0,
      list: (query) => this.#call(target, callOf(target.match, { ...request, query }), context),
      shows,
      timers: this.#services.dependencies.timers,
    });
  }

  /** The lease is committed with the handler's writes, claimed until the effect is over. */
  #effect(target: Target, response: EffectResponse): Outcome {
    if (this.#mode === "read") throw new RunAgain("write");
    const { clock } = this.#services.dependencies;
    const { mount } = target;
    const { lease } = response;
    const nowMs = clock.monotonicMs();
    const deadlineMs = engineDeadlineMs(nowMs, this.#state.request);
    const claimedUntilMs = claimUntilMs(this.#nowMs, deadlineMs - nowMs);
    const granted =
      lease === undefined
        ? undefined
        : grantLease(this.#tx, this.#grantee(target), lease, this.#services.tokens, { claimedUntilMs });
    return { kind: "engine-effect", mount, response, granted, deadlineMs };
  }

  #engineAnswer(response: LogicalResponse, target: EngineTarget): CoreResult {
    const { tokens } = this.#services;
    if (response.kind === "auth") {
      checkRoleRate(this.#services, this.#state, target, response.grant.role);
      const mfaHeaders = credentialHeaders(target, this.#state.request.header)?.get(MFA_HEADER) ?? [];
      const aliasCase = target.backend.aliasCase?.(this.#services.mounts.storage(this.#tx, target.engine));
      const login = loginResult(
        this.#tx,
        { ...this.#grantee(target), mfaHeaders, aliasCase, approvals: this.#state.approvals },
        response,
        this.#services,
      );
      if (login instanceof LogicalError) throw new KeptWrites({ kind: "refusal", error: login });
      return login;
    }
    const result = engineResult(response, target.mount.type);
    if (response.kind !== "data" || result.kind !== "data") return result;
    const headers = answeredHeaders(target.engine.entry, response.headers);
    const withHeaders = headers === undefined ? result : { ...result, headers };
    const { lease, ttlSeconds } = response;
    if (lease === undefined) {
      return ttlSeconds === undefined
        ? withHeaders
        : { ...withHeaders, lease: { leaseId: "", renewable: false, ttlSeconds } };
    }
    // The credential was only read, but its lease must be written.
    if (this.#mode === "read") throw new RunAgain("write");
    const granted = grantLease(this.#tx, this.#grantee(target), lease, tokens);
    const warnings = [...(result.warnings ?? []), ...granted.warnings];
    return { ...withHeaders, lease: granted.info, ...(warnings.length === 0 ? undefined : { warnings }) };
  }

  #grantee({ mount, path }: Target): Grantee {
    const { remoteAddress } = this.#state.request;
    return { mount, path, remoteAddress, bearer: this.#bearer, nowMs: this.#nowMs };
  }

  async #prepare(target: Target, asked: LogicalRequest, context: RequestContext): Promise<unknown> {
    const { definition, fields } = callOf(target.match, asked);
    const { deadlineMs, signal } = this.#state.request;
    const { kdf, logger } = this.#services.dependencies;
    return definition.prepare?.(Object.assign(context, { kdf, logger, deadlineMs, signal }), asked, fields);
  }

  #context(target: Target): RequestContext {
    return target.kind === "engine" ? this.#engineContext(target) : this.#systemContext(target);
  }

  #engineContext(target: EngineTarget): RequestContext {
    const { dependencies, identities, mounts, passwordPolicies, policies } = this.#services;
    const { entropy, timers } = dependencies;
    const { prepared } = this.#state;
    const [tx, nowMs] = [this.#tx, this.#nowMs];
    const isCubbyhole = target.engine.entry.type === CUBBYHOLE_MOUNT.type;
    const storage = isCubbyhole
      ? cubbyholeOf(tx, this.#services.namespaceKeys, this.#bearer)
      : mounts.storage(tx, target.engine);
    const generatePassword = (policy: string): string => passwordPolicies.generate(tx, policy, entropy);
    const others = otherPaths(
      mounts,
      tx,
      this.#mode,
      () => policies.aclOf(tx, present(this.#bearer, "a login involves no other paths").entry, this.#mode),
      (path) => this.#state.trail.read(path),
    );
    const entry = this.#bearer?.entry;
    const renderIdentity = (text: string): string | undefined =>
      renderFor(identities.of(tx, this.#bearer?.entry.entityId ?? ""), text);
    const context = {
      storage,
      nowMs,
      mount: target.mount,
      entropy,
      timers,
      generatePassword,
      renderIdentity,
      others,
      client: entry && { displayName: entry.displayName, entityId: entry.entityId },
      delegate: (names: readonly string[]) =>
        delegate(policies, tx, present(this.#bearer, "a login delegates nothing").entry, names),
      clusterVersion: () => this.#services.clusterVersion.of(tx),
    };
    return prepared === undefined ? context : { ...context, prepared: prepared.value };
  }

  #systemContext(target: SystemTarget): SystemContext {
    const { entropy } = this.#services.dependencies;
    const [nowMs, bearer, { request }, { mount }] = [this.#nowMs, this.#bearer, this.#state, target];
    // An effect runs after the transaction.
    const transaction = target.declared?.run === "effect" ? undefined : this.#tx;
    return new SystemContext({
      namespace: this.#state.namespace,
      nowMs,
      mount,
      entropy,
      request,
      transaction,
      bearer,
      prepared: this.#state.prepared?.value,
      approvals: this.#state.approvals,
      recordRead: (path, namespace) => this.#state.trail.read(path, namespace),
    });
  }

  #asked(operation: Operation): LogicalRequest {
    const { id, query, contentType, remoteAddress, path, header } = this.#state.request;
    const target = this.#target;
    const headers =
      target?.kind === "engine"
        ? givenHeaders(target.engine.entry, header, target.match?.route.requestHeaders)
        : declaredHeaders(header, target?.match?.route.requestHeaders);
    const asked = {
      id,
      operation,
      path: target?.below ?? path,
      query: this.#snapshotUse?.query ?? query,
      body: undefined,
      contentType,
      remoteAddress,
      clientCertificates: this.#state.request.clientCertificates,
      ...(headers && { headers }),
      ...(target?.match?.route.rawBody && { rawBody: this.#state.request.body ?? new Uint8Array(0) }),
    };
    return this.#bearer === undefined ? asked : { ...asked, caller: callerOf(this.#bearer) };
  }

  /** Throws `LogicalError` if the body is not a JSON object. */
  #body(operation: Operation): LogicalRequest["body"] {
    if (!takesBody(operation) || this.#target?.match?.route.rawBody === true) return undefined;
    return this.#state.body.object(this.#bearer === undefined ? UNAUTHENTICATED_JSON_LIMITS : DEFAULT_JSON_LIMITS);
  }

  /** The response to `?help=1`, which every valid token may request. */
  async #help(): Promise<Outcome> {
    const { request, trail } = this.#state;
    trail.request(this.#services.auditTable.settings(this.#tx), false);
    const { version } = this.#services.dependencies;
    const body = this.#target === undefined ? undefined : helpOf(this.#target, version);
    if (body === undefined) throw noHandler(request.path);
    return { kind: "answer", result: { kind: "plain", status: 200, body } };
  }
}

/** Ends the handler's run early but keeps what it wrote. */
class KeptWrites extends Error {
  readonly outcome: Outcome;

  constructor(outcome: Outcome) {
    super("the handler's writes are committed without a response");
    this.outcome = outcome;
  }
}

/** Runs before the handler, whose writes could not be taken back afterwards. Throws `LogicalError`. */
function checkEngine({ mount }: Target, expected: ExpectedEngine): void {
  const { mountPath, type, version } = expected;
  const hasVersion = version === undefined || mount.options.get("version") === version;
  if (mount.path === mountPath && mount.type === type && hasVersion) return;
  const engine = version === undefined ? `${type} engine` : `${type} engine of version ${version}`;
  throw new LogicalError("unsupported_path", `there is no ${engine} at ${mountPath}`, {
    fromState: true,
  });
}

function isBatch(target: Target): boolean {
  return target.kind === "system" && target.declared?.batch === true;
}

/** A path that can be read from a loaded snapshot depends on nothing but its rows, and issues nothing. */
function requireHarmlessRead(target: Target): void {
  if (target.kind === "engine" && target.match?.route.snapshots !== undefined) return;
  throw new LogicalError("unsupported_path", "a batch reads only the secrets of KV mounts", { fromState: true });
}

function systemAnswer(response: LogicalResponse, target: SystemTarget, context: SystemContext): CoreResult {
  const { mount } = target;
  const result = systemResult(response, mount.type, declaredOf(target).reply);
  const { auth, lease, wrap } = context;
  if (auth === undefined && lease === undefined && wrap === undefined) return result;
  const beside = { ...(auth && { auth }), ...(lease && { lease }), ...(wrap && { wrap }) };
  return result.kind === "data"
    ? { ...result, ...beside }
    : { kind: "data", status: 200, data: null, mountType: mount.type, ...beside };
}

function helpOf(target: Target, version: string): ReturnType<typeof helpFor> {
  const { backend, below } = target;
  if (target.kind === "engine") return helpFor(backend, below, version);
  return helpFor(backend, below, version, (path) => accessOf(target.system.declaration(path)));
}

function takesBody(operation: Operation): boolean {
  return operation === "create" || operation === "update" || operation === "patch";
}

function noHandler(path: string): LogicalError {
  return new LogicalError("unsupported_path", `no handler for route "${path}". route entry not found.`, {
    fromState: true,
  });
}
