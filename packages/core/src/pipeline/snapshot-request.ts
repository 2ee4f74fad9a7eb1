/**
 * Requests that read from the loaded snapshot, or recover a secret from it. Only the mount's rows come from the
 * snapshot. The token, its policies, the namespace's lock and seal, and the mount's path are those of today.
 */
import {
  type Call,
  callOf,
  invalid,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  type RequestContext,
  refused,
  runCall,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { hasOwnKey, type SnapshotLayout } from "../backup/snapshot-layout.ts";
import { namespaceOf, ROOT_NAMESPACE } from "../common/namespace.ts";
import { scopeOf } from "../common/system-scope.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { type EngineTarget, resolveTarget, type Target } from "../endpoint/target.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import { approvalRequired } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";
import { Authorization } from "./authorize.ts";
import type { RequestState } from "./request-state.ts";

const READ_ID = "read_snapshot_id";
const RECOVER_ID = "recover_snapshot_id";
const RECOVER_SOURCE = "recover_source_path";

export interface SnapshotUse {
  readonly id: string;
  readonly recovers: boolean;
  /** It is a part of the id, because a server without it would ignore a parameter, and write in any case. */
  readonly mode: string | undefined;
  /** The path to recover from, with its mount, if it is not the request's own. */
  readonly sourcePath: string | undefined;
  /** The other parameters of the request. */
  readonly query: CoreRequest["query"];
}

/** Undefined for an ordinary request. Throws `LogicalError`, so that no write or delete ignores a snapshot's id. */
export function snapshotUseOf({ query, operation }: CoreRequest): SnapshotUse | undefined {
  if (query.size === 0) return undefined;
  const recovers = query.has(RECOVER_ID) || query.has(RECOVER_SOURCE);
  const reads = query.has(READ_ID);
  if (!recovers && !reads) return undefined;
  if (reads && operation !== "read" && operation !== "list") throw invalid(`only a read or a list takes ${READ_ID}`);
  if (recovers && operation !== "update") throw invalid(`only a POST, PUT or RECOVER takes ${RECOVER_ID}`);
  const given = query.get(recovers ? RECOVER_ID : READ_ID)?.at(-1) ?? "";
  const [id = "", mode] = recovers ? given.split(":") : [given];
  return {
    id,
    mode,
    recovers,
    sourcePath: query.get(RECOVER_SOURCE)?.at(-1) || undefined,
    query: new Map([...query].filter(([name]) => name !== READ_ID && name !== RECOVER_ID && name !== RECOVER_SOURCE)),
  };
}

/** Throws `LogicalError` unless the engine declares that the path supports the use. */
export function requireSnapshotSupport(target: Target, { recovers }: SnapshotUse): asserts target is EngineTarget {
  const support = target.kind === "engine" ? target.match?.route.snapshots : undefined;
  if (support !== undefined && (!recovers || support.recover !== undefined)) return;
  const action = recovers ? "recovered" : "read";
  throw refused(`this path cannot be ${action} from a snapshot: only the secrets of KV mounts can`);
}

export interface SnapshotRequest {
  readonly use: SnapshotUse;
  readonly state: RequestState;
  readonly target: Target;
  readonly bearer: Bearer | undefined;
  readonly call: Call;
  readonly context: RequestContext;
}

/** Serves a request that today's policies allow on its own path. Throws `LogicalError` and `PermissionDeniedError`. */
export async function serveFromSnapshot(
  services: CoreServices,
  tx: Transaction,
  asked: SnapshotRequest,
): Promise<LogicalResponse> {
  const { loadedSnapshots, mounts, namespaceKeys, dependencies } = services;
  const { use, target, call, context } = asked;
  requireSnapshotSupport(target, use);
  const source = use.sourcePath === undefined ? call : sourceCall(services, tx, asked, use.sourcePath);
  const snapshot = loadedSnapshots.current(tx);
  if (snapshot?.id !== use.id) {
    throw refused("no snapshot with this id is loaded: see sys/storage/raft/snapshot-load", "unknown_snapshot");
  }
  const entry = mountInSnapshot(services, tx, await loadedSnapshots.layoutOf(snapshot), { ...asked, target });
  const mount = { ...target.mount, options: mounts.retuned(entry, target.mount.options) };
  const isSameNamespace = entry.namespaceId === target.engine.entry.namespaceId;
  const key = isSameNamespace ? namespaceKeys.of(tx, namespaceOf(tx)) : undefined;
  const scope = scopeOf(entry);
  const past = (then: Transaction): RequestContext => ({
    storage: dependencies.barrier.view(then, scope, { key }),
    mount,
    nowMs: snapshot.logTimeMs,
    presentMs: () => snapshot.logTimeMs,
    entropy: context.entropy,
  });
  const rows = loadedSnapshots.rowsOf(snapshot);
  if (!use.recovers) return rows.read((then) => runCall(call, past(then)), tx.pacer);
  const support = present(target.match?.route.snapshots, "the path supports snapshots");
  const write = await rows.read((then) => support.recover?.(past(then), source.fields), tx.pacer);
  if (write !== undefined) return write(context, call.fields, use.mode);
  // A listing of the snapshot also has its deleted secrets, and one of them must not fail a whole batch.
  if (asked.state.write !== undefined) return { kind: "data", data: { found: "absent", written: false } };
  throw new LogicalError("unsupported_path", "the snapshot holds no secret at this path", { fromState: true });
}

/** A copy shows a secret under another name, so the token must be able to read the original without conditions. */
function sourceCall(services: CoreServices, tx: Transaction, asked: SnapshotRequest, sourcePath: string): Call {
  const { state, target, call } = asked;
  // The path may begin with namespaces, like that of the request.
  const namespaces = state.sent.path.slice(0, state.sent.path.length - state.request.path.length);
  const path = sourcePath.startsWith(namespaces) ? sourcePath.slice(namespaces.length) : sourcePath;
  if (path === state.request.path) return call;
  const source = resolveTarget(undefined, path, () => services.mounts.table(tx, "read"));
  const { wrapTtlSeconds: _, ...unwrapped } = state.request;
  const request = { ...unwrapped, operation: "read", path, query: new Map() } as const;
  const bearer = present(asked.bearer, "a path with snapshots needs a token");
  const read = { bearer, request, operation: "read", target: source, mode: "write" } as const;
  const authorization = Authorization.byPath(services, tx, read);
  if (authorization.gate !== undefined) throw approvalRequired(authorization.gate);
  authorization.checkParameters(request.query);
  if (source?.mount.uuid !== target.mount.uuid || source.match?.route !== target.match?.route) {
    throw invalid("the source of a recovery must be a secret of the same mount");
  }
  state.trail.read(path);
  const logical: LogicalRequest = { ...call.request, path: source.below };
  return callOf(source.match, logical);
}

/**
 * Finds today's mount in the snapshot, wherever it was then. A newer mount stands for the one that had its path, unless
 * that one still exists at another path, where other policies protect it.
 */
function mountInSnapshot(
  { mounts }: CoreServices,
  tx: Transaction,
  { tree, mounts: saved }: SnapshotLayout,
  { target, bearer }: Pick<SnapshotRequest, "bearer"> & { readonly target: EngineTarget },
): MountEntry {
  const { uuid, path, type } = target.engine.entry;
  const same = saved.enabled(uuid);
  if (same !== undefined && same.namespaceId === target.engine.entry.namespaceId) return same;
  const today = namespaceOf(tx);
  const then = today === ROOT_NAMESPACE ? today : tree.all.find((namespace) => namespace.path === today.path);
  // A new namespace may belong to another tenant than the deleted one of that name.
  const isReadable = then?.id === today.id || (then && !hasOwnKey(then) && bearer?.entry.namespaceId === undefined);
  const entry = then && isReadable ? saved.of(then.id).mounts.find((each) => each.path === path) : undefined;
  if (entry?.type === type && !mounts.isEnabled(tx, entry.uuid)) return entry;
  throw new LogicalError("unsupported_path", `the snapshot does not hold the mount ${path}`, { fromState: true });
}
