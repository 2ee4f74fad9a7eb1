/** Puts what a request deletes into the trash, in the transaction that deletes it. */
import { type LogicalResponse, trashRuleOf } from "@strongroom/logical";
import { present, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { SystemContext } from "../endpoint/system-context.ts";
import { lastMove } from "../history/later-moves.ts";
import { RowJournal } from "../trash/row-journal.ts";
import { type Contents, contentsOfValue, type TrashEntry } from "../trash/trash-entry.ts";
import type { Admitted } from "./admit.ts";
import type { Attempt } from "./request-state.ts";

interface Deletion {
  /** The request for the handler, whose writes are recorded. */
  readonly admitted: Admitted;
  /** Call it after the handler. */
  finish(response: LogicalResponse): void;
}

type Described = Pick<TrashEntry, "noun" | "paths" | "createdAt">;

/** Call it before the handler. Undefined unless an engine deletes an object; the server's own endpoints get `context.trash`. */
export function watchDeletion(attempt: Attempt, admitted: Admitted): Deletion | undefined {
  const { target, asked, context } = admitted;
  if (target.match === undefined) return undefined;
  if (target.kind === "system") {
    const { noun } = target.declared?.trash ?? {};
    if (noun === undefined || !attempt.services.trash.isAvailable(attempt.tx)) return undefined;
    SystemContext.of(context).putInTrash = (tx, { paths, createdAt = paths, value }) =>
      add(attempt, admitted, tx, { noun, paths, createdAt, contents: contentsOfValue(value) });
    return undefined;
  }
  const { route } = target.match;
  const rule = trashRuleOf(route, asked.operation);
  if (rule === undefined || !attempt.services.trash.isAvailable(attempt.tx)) return undefined;
  const captures = Object.fromEntries(target.match.captures);
  const path = target.path.slice(target.mount.path.length);
  const paths = [path, ...(rule.otherPaths?.(context.storage, captures) ?? [])];
  const journal = new RowJournal(context.storage, rule.ignores);
  for (const kept of rule.keeps?.(context.storage) ?? []) journal.keep(kept);
  return {
    admitted: { ...admitted, context: { ...context, storage: journal.storage, trash: journal } },
    finish({ kind }) {
      // What an effect deletes in another system cannot return.
      const contents = kind === "empty" || kind === "data" ? journal.contents() : undefined;
      if (contents === undefined) return;
      const noun = present(rule.noun ?? route.object?.noun, "a rule or an object names what is deleted");
      add(attempt, admitted, attempt.tx, { noun, paths, createdAt: [path], contents });
    },
  };
}

function add(
  { services, state, bearer, nowMs }: Attempt,
  { target }: Admitted,
  tx: Transaction,
  { contents, paths, ...described }: Described & { readonly contents: Contents },
): void {
  const { route, captures } = present(target.match, "a route has served the deletion");
  const { displayName, accessor, entityId, namespaceId, origin } = present(bearer, "a deletion needs a token").entry;
  const deletedMs = Math.floor(nowMs);
  const entry = {
    ...described,
    id: toHex(services.dependencies.entropy.bytes(8)),
    mountUuid: target.mount.uuid,
    pattern: route.pattern,
    captures: Object.fromEntries(captures),
    paths: [...new Set(paths)],
    by: {
      displayName,
      accessor,
      entityId,
      ...(namespaceId && { namespaceId }),
      role: origin?.role,
      creator: origin?.creator,
    },
    requestId: state.request.id,
    deletedMs,
    index: tx.appliedIndex,
    part: state.write && state.parts?.indexOf(state),
    lastMove: target.backend.planMove && lastMove(services.identities.rows, tx),
    untilMs: deletedMs + services.trash.retentionSeconds(tx) * 1000,
  };
  services.trash.add(tx, entry, contents);
}
