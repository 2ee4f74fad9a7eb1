/** The rehearsal of an open move: the part of this cluster in which nothing may outlast the next import. A merge has none (ADR 148). */
import type { BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, type Namespace, ROOT_NAMESPACE } from "./namespace.ts";

export interface Rehearsal {
  /** The ID of the move. */
  readonly move: string;
  /** The path of the namespace that is imported into. */
  readonly namespace: string;
  /** The log time at which the move was opened. */
  readonly sinceMs: number;
  /** The IDs of the entities of this cluster's administrators. */
  readonly administrators: readonly string[];
  /** The accessor of the token of the last import, or the ID of its record if it is a batch token. */
  readonly importer: string;
  /** The subjects of the clients that were offboarded during the move. A cutoff may expire before the move ends. */
  readonly offboarded: readonly string[];
  /** Until this log time a cut-over runs, and only administrators may write. */
  readonly closingUntilMs: number;
}

/** The identity store, whose rows are cached. Every write reads this one. */
interface Views {
  view(tx: Transaction): BarrierView;
}

/** The name of the gap that stands for a client's change after the last import has begun. */
export const REHEARSAL_GAP = "rehearsal";

const PATH = "move-rehearsal";
const ROW = new JsonRow<Rehearsal>("the rehearsal of a move", { version: 1 });

/** Guards nothing if there is none: a request that does not see the rehearsal yet sees nothing that its import has brought. */
export function findRehearsal(views: Views, tx: Transaction): Rehearsal | undefined {
  const view = viewOf(views, tx);
  return tx.unguarded(() => ROW.readCached(view, PATH)) && ROW.readCached(view, PATH);
}

/** Deletes the row if `rehearsal` is undefined. */
export function writeRehearsal(views: Views, tx: Transaction, rehearsal: Rehearsal | undefined): void {
  const view = viewOf(views, tx);
  if (rehearsal !== undefined) ROW.write(view, PATH, rehearsal);
  else if (view.exists(PATH)) view.delete(PATH);
}

export function isRehearsed(rehearsal: Rehearsal | undefined, namespace: Namespace): boolean {
  return rehearsal !== undefined && namespace.path.startsWith(rehearsal.namespace);
}

/** Keeps the imports of an open move from bringing back the access of an offboarded client. */
export function noteOffboarding(views: Views, tx: Transaction, subjects: readonly string[]): void {
  const rehearsal = findRehearsal(views, tx);
  if (rehearsal === undefined) return;
  writeRehearsal(views, tx, { ...rehearsal, offboarded: [...new Set([...rehearsal.offboarded, ...subjects])] });
}

function viewOf(views: Views, tx: Transaction): BarrierView {
  return inNamespace(tx, ROOT_NAMESPACE, () => views.view(tx));
}
