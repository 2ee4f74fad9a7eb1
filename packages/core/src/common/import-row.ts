/** The state of a complete move from another server (docs/formats/import-record.md). A cluster has one move at a time. */
import { type ImportState, JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "./namespace.ts";
import { type BarrierViews, SYSTEM_SCOPE } from "./system-scope.ts";

export interface ImportRow {
  /** Random. It stays the same while imports repeat. */
  readonly id: string;
  /** While the move is `open`, the old server revokes, rotates and spends counted uses. */
  readonly state: ImportState;
  /** The old server's cluster ID, a slash, and its namespace. */
  readonly source: string;
  /** The addresses of the old server's nodes, and their CA in PEM. The cut-over asks each for its seal. */
  readonly addresses: readonly string[];
  readonly caCertificate: string;
  /** The path of the namespace that is imported into. */
  readonly namespace: string;
  /** Log time. `cutOverMs` is 0 while the move is open. */
  readonly openedMs: number;
  readonly cutOverMs: number;
}

type Finished = Pick<ImportRow, "id" | "namespace" | "source">;

type Views = Pick<BarrierViews, "view">;

const PATH = "core/move";
const ROW = new JsonRow<ImportRow>("the state of a move", { version: 1 });
const FINISHED_PATH = "core/moves-cut-over";
const FINISHED = new JsonRow<{ readonly moves: readonly Finished[] }>("the moves that were cut over", { version: 1 });

/** Returns the state of a move, also of an earlier one. Undefined if it was abandoned. */
export function stateOfImport(views: Views, tx: Transaction, id: string): ImportState | undefined {
  if (finishedImports(views, tx).some((move) => move.id === id)) return "cut-over";
  return findImport(views, tx)?.id === id ? "open" : undefined;
}

export function finishedImports(views: Views, tx: Transaction): readonly Finished[] {
  return FINISHED.read(views.view(tx, SYSTEM_SCOPE), FINISHED_PATH)?.moves ?? [];
}

/** Returns the move that covers the transaction's namespace. The transaction then conflicts with the cut-over. */
export function importHere(views: Views, tx: Transaction): ImportRow | undefined {
  const move = findImport(views, tx);
  return move !== undefined && namespaceOf(tx).path.startsWith(move.namespace) ? move : undefined;
}

export function findImport(views: Views, tx: Transaction): ImportRow | undefined {
  return ROW.read(views.view(tx, SYSTEM_SCOPE), PATH);
}

/** Deletes the row if `move` is undefined. */
export function writeImport(views: Views, tx: Transaction, move: ImportRow | undefined): void {
  const view = views.view(tx, SYSTEM_SCOPE);
  if (move === undefined) view.delete(PATH);
  else ROW.write(view, PATH, move);
  if (move?.state !== "cut-over") return;
  const { id, source, namespace } = move;
  FINISHED.write(view, FINISHED_PATH, { moves: [...finishedImports(views, tx), { id, source, namespace }] });
}
