/** The context of the server's own endpoints: an engine's, with the transaction, the token and the request itself. */
import type {
  LogicalStorage,
  MountInfo,
  Origin,
  OtherPaths,
  PrepareContext,
  RequestContext,
  Times,
} from "@strongroom/logical";
import { assert, type Entropy } from "@strongroom/runtime";
import type { Revision, Transaction, TransactionPacer } from "@strongroom/storage";
import { accountOfToken } from "../budgets/budgets.ts";
import type { Account } from "../budgets/pool.ts";
import { type Namespace, ownerId } from "../common/namespace.ts";
import { EMPTY_IDENTITY, type Identity } from "../identity/identity.ts";
import type { Approvals } from "../identity/mfa/approvals.ts";
import type { Approval } from "../policies/permission.ts";
import {
  type AuthInfo,
  type CoreRequest,
  type CoreResult,
  type LeaseInfo,
  namespacePrefix,
  type WrapInfo,
} from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { ApprovedCall, CallAuthor, SentCall } from "./approved-call.ts";
import type { BatchWriter } from "./batch-writer.ts";
import type { CallPlanner } from "./planned-call.ts";
import type { PutInTrash } from "./trashed-object.ts";

/** Besides returning a response, a handler can add a token, a lease or a wrapping to it. */
export class SystemContext implements RequestContext {
  readonly storage: LogicalStorage = NO_STORAGE;
  readonly nowMs: Times["nowMs"];
  readonly presentMs: Times["presentMs"];
  readonly mount: MountInfo;
  readonly entropy: Entropy;
  /** The pacer of the request, and of its transaction. */
  readonly pacer: TransactionPacer;
  /** The request without its headers: a handler gets those that its path declares, in `LogicalRequest.headers`. */
  readonly request: Omit<CoreRequest, "header">;
  /** The namespace that the request runs in. */
  readonly namespace: Namespace;
  readonly prepared: unknown;
  readonly approvals: Approvals | undefined;
  readonly #transaction: Transaction | undefined;
  readonly #bearer: Bearer | undefined;
  /** Audits that the request takes the value of another path, as a read of that path. */
  readonly recordRead: (path: string, namespace: Namespace) => void;
  readonly recordEnd: RequestContext["recordEnd"];
  /** Derives the origin of what the request creates. `uses` names what the handler has relied on. Call it before any write. */
  origin: (uses?: "sudo" | "memberships") => Origin;
  /** Returns writes that can be made in the request's transaction, for a path that declares a batch of writes. */
  batchOf: BatchWriter = noBatch;
  /** Does the same for one held write, to any path that runs in a transaction. */
  approvedCall: (call: SentCall, author: CallAuthor) => ApprovedCall = noBatch;
  /** Does the same for a request that is only checked. */
  planCall: CallPlanner = noBatch;
  /** Set for a path that declares `trash`, once the cluster has one. A deletion without it is final. */
  putInTrash: PutInTrash | undefined;
  /** Set for a path that declares `needsNoRule`. */
  readonly others: OtherPaths | undefined;
  /** A handler sets it to answer with the response to this request, which runs after the transaction. */
  forwarded: CoreRequest | undefined;
  /** A handler sets it to answer with the stored response of another request. */
  replayed: CoreResult | undefined;
  /** Set if the policy hides keys from this list. The pipeline removes them, whether or not the handler does. */
  showsKey: ((key: string) => boolean) | undefined;
  /** Set if the request has passed a gate. */
  approval: Approval | undefined;
  /** A token in the response, besides its data. */
  auth: AuthInfo | undefined;
  /** A wrapping in the response, besides its data. */
  wrap: WrapInfo | undefined;
  /** A lease in the response, besides its data. */
  lease: LeaseInfo | undefined;
  /** Runs after the transaction's commit and before the response; if it fails, so does the request. */
  afterCommit: AfterCommit | undefined;
  #sudo = false;

  constructor(parts: {
    readonly nowMs: Times["nowMs"];
    readonly presentMs: Times["presentMs"];
    readonly mount: MountInfo;
    readonly entropy: Entropy;
    readonly pacer: TransactionPacer;
    readonly request: CoreRequest;
    readonly namespace: Namespace;
    readonly transaction?: Transaction | undefined;
    readonly bearer?: Bearer | undefined;
    readonly prepared?: unknown;
    readonly approvals?: Approvals | undefined;
    readonly recordRead?: SystemContext["recordRead"];
    readonly recordEnd?: RequestContext["recordEnd"];
    readonly origin?: SystemContext["origin"];
    readonly others?: OtherPaths | undefined;
  }) {
    this.nowMs = parts.nowMs;
    this.presentMs = parts.presentMs;
    this.mount = parts.mount;
    this.entropy = parts.entropy;
    this.pacer = parts.pacer;
    this.request = parts.request;
    this.namespace = parts.namespace;
    this.prepared = parts.prepared;
    this.approvals = parts.approvals;
    this.recordRead = parts.recordRead ?? noTrail;
    this.recordEnd = parts.recordEnd;
    this.origin = parts.origin ?? noOrigin;
    this.others = parts.others;
    this.#transaction = parts.transaction;
    this.#bearer = parts.bearer;
  }

  /** The same context, where the router knows it only as an engine's. */
  static of<C extends RequestContext | PrepareContext>(context: C): SystemContext & C {
    assert(context instanceof SystemContext, "an endpoint of the server's own runs in its own context");
    return context;
  }

  /** The transaction, for a path that runs in a transaction. */
  get transaction(): Transaction {
    assert(this.#transaction !== undefined, "an effect has no transaction");
    return this.#transaction;
  }

  /** The bearer, for a path that needs a token. The remaining uses of a limited token are those after this request. */
  get bearer(): Bearer {
    assert(this.#bearer !== undefined, "the path needs no token");
    return this.#bearer;
  }

  get token(): TokenEntry {
    return this.bearer.entry;
  }

  /** The token's account in the worker's budgets. */
  get account(): Account {
    return accountOfToken(this.namespace, this.token);
  }

  /** For an endpoint that follows its capture `path`: the namespaces at the start of that path. */
  get followedPrefix(): string {
    return this.namespace.path.slice(namespacePrefix(this.request).length);
  }

  /** The token's identity in the request's namespace: a token of a namespace above has none here. */
  get identity(): Identity {
    return ownerId(this.token) === this.namespace.id ? this.bearer.identity : EMPTY_IDENTITY;
  }

  /** True if the token has the sudo capability, or root's, on this path. */
  get sudo(): boolean {
    return this.#sudo;
  }

  /** For the policy check. */
  grantSudo(): void {
    this.#sudo = true;
  }

  answerAuth(auth: AuthInfo): void {
    this.auth = auth;
  }

  answerWrap(wrap: WrapInfo): void {
    this.wrap = wrap;
  }

  answerLease(lease: LeaseInfo): void {
    this.lease = lease;
  }

  doAfterCommit(work: AfterCommit): void {
    const before = this.afterCommit;
    this.afterCommit = async (...given) => {
      await before?.(...given);
      await work(...given);
    };
  }
}

/**
 * Runs commands of its own until the request's deadline. `revision`: the commit's; undefined without any writes. `warn` adds
 * warnings to the response.
 */
export type AfterCommit = (
  commands: Commands,
  revision: Revision | undefined,
  warn: (texts: readonly string[]) => void,
) => Promise<void>;

const noTrail = (): never => {
  assert(false, "a path that needs no unsealed node reads no secret");
};
const noOrigin = (): never => {
  assert(false, "outside of a transaction, only a route that issues a credential has an origin");
};
const noBatch = (): never => {
  assert(false, "only a path that declares a batch of writes makes them");
};
const noStorage = (): never => {
  assert(false, "the server's own paths have no mount to store in");
};
export const NO_STORAGE: LogicalStorage = {
  pacer: { step: noStorage },
  get: noStorage,
  decoded: noStorage,
  put: noStorage,
  delete: noStorage,
  list: noStorage,
};
