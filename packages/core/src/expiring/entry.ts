/** The entries of `sys/expiring`, and the question that each of their sources answers. */
import type { KeyedRow, KeyRange, Transaction } from "@strongroom/storage";
import { isBehindSeal, isWithin, lockedBy, type Namespace } from "../common/namespace.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";

export type EntryKind =
  | "due_secret"
  | "old_secret"
  | "failed_rotation"
  | "waiting_rotation"
  | "failed_link"
  | "broken_reference"
  | "stopped_access"
  | "stopped_rollout"
  | "unowned_access"
  | "left_access"
  | "policy"
  | "ca"
  | "listener_certificate"
  | "token"
  | "permanent_token";

export interface Entry {
  readonly kind: EntryKind;
  /** A path below the survey's namespace. For a token or a listener, the accessor or the address. */
  readonly name: string;
  /** When the object expires or was due. Undefined for a token that never expires. */
  readonly timeMs: number | undefined;
  readonly detail: string;
  /** For a CA that is in use, the time from which it is near its end. */
  readonly nearEndMs?: number;
}

/** The policies of the client. Paths begin at the survey's namespace. */
export interface Viewer {
  may(operation: "read" | "list", path: string): boolean;
  /** False if nothing below the mount is allowed, so that its rows need not be read. */
  reaches(mountPath: string): boolean;
  /** Set for a count that includes locked namespaces. No client may get the names that it finds. */
  readonly passesLocks?: true;
}

/** The viewer of the metrics, which count everything. */
export const OPERATOR: Viewer = { may: () => true, reaches: () => true };

export interface Survey {
  /** Bound to `namespace`. The survey covers that namespace and those below it. */
  readonly tx: Transaction;
  readonly namespace: Namespace;
  readonly nowMs: number;
  readonly untilMs: number;
  readonly viewer: Viewer;
  add(entry: Entry): void;
  /** Reports that the list lacks something. */
  warn(text: string): void;
}

export interface Source {
  readonly kinds: readonly EntryKind[];
  /** The shortest time between two counts for the metric. */
  readonly countEveryMs: number;
  search(survey: Survey): Promise<void>;
}

/** The path from the survey's namespace to `inner`. Undefined if a request from there cannot reach it. */
export function pathTo(
  { namespace, viewer }: Pick<Survey, "namespace"> & { readonly viewer?: Viewer },
  inner: Namespace | undefined,
): string | undefined {
  if (inner === undefined || inner.closing || !isWithin(inner, namespace)) return undefined;
  if (lockedBy(inner) && !viewer?.passesLocks) return undefined;
  return inner.path.slice(namespace.path.length);
}

/** Yields the unsealed namespaces that the survey reaches, each with the path to it. */
export function* openNamespaces(
  { namespaces, namespaceKeys }: { readonly namespaces: NamespaceStore; readonly namespaceKeys: NamespaceKeys },
  survey: Pick<Survey, "tx" | "namespace"> & { readonly viewer?: Viewer },
): Generator<{ readonly namespace: Namespace; readonly prefix: string }> {
  for (const namespace of [survey.namespace, ...namespaces.tree(survey.tx, "read").descendants(survey.namespace)]) {
    const prefix = pathTo(survey, namespace);
    if (prefix !== undefined && !isBehindSeal(namespace) && namespaceKeys.isOpen(namespace))
      yield { namespace, prefix };
  }
}

export const MOST_ROWS = 100_000;

/** Visits at most `MOST_ROWS` rows of the range. Returns false if there are more. */
export async function visitRows(tx: Transaction, range: KeyRange, visit: (row: KeyedRow) => void): Promise<boolean> {
  let count = 0;
  for await (const row of tx.rows(range)) {
    if (++count > MOST_ROWS) return false;
    visit(row);
  }
  return true;
}
