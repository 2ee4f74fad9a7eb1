/**
 * The definition of the server's own endpoints, `sys/…` and `auth/token/…`: one file each. Like an engine's paths they
 * have fields and help. In addition they declare who has access, whether the handler runs inside a transaction, and the
 * format of the response.
 */
import {
  type Backend,
  type DeclaredEffect,
  definePath,
  type FieldSchemas,
  type Fields,
  type JsonNode,
  type LogicalRequest,
  type LogicalResponse,
  type MountInfo,
  type Operation,
  type OperationDefinition,
  type PathAccess,
  type PathDefinition,
  type PrepareContext,
  type TouchContext,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { JsonMembers, OpenCeremony } from "../request/request.ts";
import type { ReplyForm } from "../request/result.ts";
import type { ConditionSource } from "./condition-source.ts";
import type { PublicPart } from "./public-part.ts";
import { SystemContext } from "./system-context.ts";
import type { TrashKind } from "./trash-kind.ts";

interface SystemAccess {
  /**
   * `open`: no token, works on a sealed node too. `login`: no token, but an unsealed node. `authenticated`: any valid
   * token. `policy`: a token whose policies grant the path. `sudo`: the same, with the sudo capability.
   */
  readonly access: "open" | "login" | "authenticated" | "policy" | "sudo";
  /** The handler itself requires the rules for this other path, which therefore answer questions about access. */
  readonly checkedAs?: string;
  /** Operations that are `open`, whatever `access` requires for the others. */
  readonly open?: readonly Operation[];
  /** Answers a read in place of the error, if the node is in no state to check the token. */
  readonly publicPart?: PublicPart;
  /** The endpoint starts or cancels this ceremony. With `listenerMayOpen`, a listener can serve it without a token. */
  readonly ceremony?: { readonly kind: OpenCeremony; readonly listenerMayOpen: boolean };
  /**
   * `transaction`: the handler reads and changes only replicated state, and may run again. `effect`: it runs once,
   * after the token was checked, without a transaction.
   */
  readonly run: "transaction" | "effect";
  readonly reply: ReplyForm;
  /**
   * Repeating the operation has no further effect. No idempotency key is stored; the handler itself detects what was
   * done before.
   */
  readonly idempotent?: true;
  /**
   * The client libraries repeat a write with its idempotency key if the answer is lost. Set it only if the previous release honors
   * the key, on all paths that begin like this one.
   */
  readonly repeatable?: true;
  /**
   * No field is taken from a write's body, however long it is. `ignored`: it is never read. `streamed`: the handler
   * reads it from `request.upload`.
   */
  readonly body?: "ignored" | "streamed";
  /**
   * The request runs in another namespace than the one that it names, and policies are checked there. `token`: that of
   * its own token. `lease`: that of the lease in its path or body. `path`: the one that the capture `path` leads into.
   */
  readonly follows?: "token" | "lease" | "path";
  /**
   * The last capture is a path of a mount, such as a lease id or a prefix of one. Policies and quotas then see the names in it as
   * that mount normalizes them.
   */
  readonly mountedPath?: string;
  /**
   * The handler makes a request for each part, and `CoreRequest.engine` applies to the parts. With `writes` it has
   * `SystemContext.batchOf`.
   */
  readonly batch?: "reads" | "writes";
  /**
   * The last approval applies a held write to this path, as it does one to a KV engine. `secrets`: only if its `mountedPath` is in
   * such an engine. The path must run in a transaction.
   */
  readonly appliesOnApproval?: true | "secrets";
  /** The body is audited only with the writes of its batch. */
  readonly omitsAuditedBody?: true;
  /** The handler does nothing for a token with limited uses, so the request spends none of them. */
  readonly sparesUses?: true;
  /** The audit record of the response omits its data, which is large and has no secret without a record of its own. */
  readonly omitsAuditedData?: true;
  /** Returns what approvers need to know about a held write besides its fields, as further members of its `change`. */
  readonly explain?: (context: SystemContext, write: ExplainedWrite) => Promise<JsonMembers>;
  /** Restores what the handler gives to `SystemContext.putInTrash`. */
  readonly trash?: TrashKind;
  /**
   * A token needs no rule for the path, or none for its writes, because the handler asks the policies about its object. Denies and
   * gates apply.
   */
  readonly needsNoRule?: true | "writes";
  /** Finds the conditions that follow from the rows which the endpoint shows or mends. */
  readonly conditions?: ConditionSource;
}

interface ExplainedWrite {
  readonly operation: Operation;
  readonly captures: ReadonlyMap<string, string>;
  readonly fields: FieldSchemas;
  readonly body: JsonNode | undefined;
  /** The client may learn whose access changes, and the transaction guards none of the rows that it reads for that. */
  readonly listsHolders: boolean;
}

/** An endpoint as the router and the pipeline use it. */
export interface SystemPath extends SystemAccess {
  readonly path: PathDefinition;
  /** True if every namespace has the endpoint, and not only the root; `system-backend.ts` decides. */
  readonly namespaced?: true;
  /** Describes the stored state that a write acts on, as in `SystemPathDefinition`. */
  source?(this: void, tx: Transaction, fields: Fields<FieldSchemas>): unknown;
}

/** What a handler gets that runs without a transaction. */
type EffectContext = Omit<SystemContext, "transaction">;

type Preparing = Pick<PrepareContext, "deadlineMs" | "kdf" | "signal">;

/** What the functions of a declared effect get. */
export interface SystemTouchContext extends TouchContext {
  readonly transaction: Transaction;
}

export interface SystemOperation<S extends FieldSchemas, Context>
  extends Pick<OperationDefinition, "summary" | "longestMs" | "writes" | "scans" | "preparesOnDemand"> {
  /** Replaces the `effect` of the path. */
  readonly effect?: DeclaredEffect<S, SystemTouchContext>;
  /** Runs before the transaction, on a read-only one. The handler receives the result as `context.prepared`. */
  prepare?(this: void, context: Context & Preparing, fields: Fields<S>, request: LogicalRequest): Promise<unknown>;
  /** `request` has the body and the query as they were sent, for the few endpoints whose fields do not describe them. */
  handler(
    this: void,
    context: Context,
    fields: Fields<S>,
    request: LogicalRequest,
  ): LogicalResponse | Promise<LogicalResponse>;
}

type Run = SystemAccess["run"];

/** The patterns, fields and texts are those of `PathDefinition`. */
export interface SystemPathDefinition<S extends FieldSchemas, R extends Run>
  extends Omit<SystemAccess, "run" | "reply">,
    Pick<
      PathDefinition<S>,
      | "pattern"
      | "synopsis"
      | "description"
      | "takesArbitraryInput"
      | "returnsSecrets"
      | "object"
      | "withoutTrash"
      | "openSettings"
      | "rewrite"
      | "comparison"
      | "move"
    >,
    Pick<
      PathDefinition<S>,
      "names" | "caseless" | "keepsSpelling" | "requestHeaders" | "emptyIsAbsent" | "form" | "task"
    > {
  readonly fields?: S;
  /** What the operations do to objects, as in `PathDefinition`. It is unrelated to `run`. */
  readonly effect?: DeclaredEffect<S, SystemTouchContext>;
  /** Describes, as JSON, the stored state that a write acts on, if no read returns it. An approval does not outlast a change of it. */
  source?(this: void, tx: Transaction, fields: Fields<S>): unknown;
  /** The default is `transaction`. */
  readonly run?: R;
  /** The default is `envelope`. */
  readonly reply?: ReplyForm;
  readonly operations: Readonly<
    Partial<Record<Operation, SystemOperation<S, R extends "effect" ? EffectContext : SystemContext>>>
  >;
  /** Turns an `update` of something absent into a `create` before the policy check. Receives the captures only. */
  existence?(this: void, context: SystemContext, fields: Fields<S>): boolean;
}

/** Defines an endpoint of the server's own, and type-checks its fields against its handlers. */
export function defineSystemPath<
  const S extends FieldSchemas = Record<never, never>,
  const R extends Run = "transaction",
>(definition: SystemPathDefinition<S, R>): SystemPath {
  // The router's `access` and `trash` are those of engines, and have other values.
  const { access: _access, trash: _trash, fields = {} as S, existence, ...declared } = definition;
  const operations = Object.entries(definition.operations).map(([name, operation]) => [name, forRouter(operation)]);
  const path = definePath<S>({
    ...declared,
    fields,
    operations: Object.fromEntries(operations),
    ...(existence && {
      existence: (context, _request, captures) => existence(SystemContext.of(context), captures),
    }),
  });
  return { run: "transaction", reply: "envelope", ...definition, path };
}

/** The router calls each handler as an engine's. */
function forRouter<S extends FieldSchemas>(operation: SystemOperation<S, SystemContext>): OperationDefinition<S> {
  const { prepare, handler, ...declared } = operation;
  return {
    ...declared,
    ...(prepare && {
      prepare: async (context, request, fields) => prepare(SystemContext.of(context), fields, request),
    }),
    handler: (context, request, fields) => handler(SystemContext.of(context), fields, request),
  };
}

/** True if the operation needs no token and also works on a sealed node. */
export function isOpen(declared: SystemPath | undefined, operation: Operation | "help"): boolean {
  if (operation === "help") return false;
  return declared?.access === "open" || declared?.open?.includes(operation) === true;
}

/** Describes the access to a path, for help and OpenAPI. */
export function accessOf({ access }: SystemPath): PathAccess {
  return { unauthenticated: access === "open" || access === "login", sudo: access === "sudo" };
}

export interface SystemBackend {
  readonly mount: MountInfo;
  readonly backend: Backend;
  /** Endpoints that take precedence in a namespace with a seal of its own. */
  readonly withOwnSeal?: SystemBackend;
  /** The declaration of one of the backend's own paths. */
  declaration(path: PathDefinition): SystemPath;
}
