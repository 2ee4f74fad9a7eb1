/** Finds what the holders of memberships that have ended set up for others. */
import { formatTimestamp } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace } from "../common/namespace.ts";
import type { Bounds } from "../identity/bounds.ts";
import type { Identities } from "../identity/identities.ts";
import { type TimedChange, timedChanges } from "../identity/timed-changes.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { openNamespaces, type Source, type Survey } from "./entry.ts";

interface Parts {
  readonly bounds: Bounds;
  readonly identities: Identities;
  readonly namespaces: NamespaceStore;
  readonly namespaceKeys: NamespaceKeys;
}

type Scope = Pick<Survey, "tx" | "namespace" | "nowMs">;

interface LeftChange {
  readonly change: TimedChange;
  /** Leads from the scope's namespace to that of the group. */
  readonly prefix: string;
  forget(): void;
}

/** Bounds a command. A repeated dismissal continues. */
const DISMISSED_AT_ONCE = 500;

export function timedChangeSource(parts: Parts): Source {
  return {
    kinds: ["left_access"],
    countEveryMs: 60_000,
    async search(survey) {
      for await (const { change, prefix } of leftChanges(parts, survey)) {
        const { bound, entityName, groupName, path, operation, accessor, timeMs } = change;
        if (!survey.viewer.may("read", `${prefix}identity/group/id/${bound.groupId}`)) continue;
        const deed = accessor ? `made the credential ${accessor}` : operation === "delete" ? "deleted it" : "wrote it";
        const detail = `${entityName} ${deed} at ${formatTimestamp(timeMs)}, as a temporary member of ${groupName}`;
        survey.add({ kind: "left_access", name: prefix + path, timeMs, detail });
      }
    },
  };
}

/** Takes the items with this name off the list. Returns false if there is none. */
export async function dismissTimedChanges(
  parts: Parts & { readonly dependencies: { readonly barrier: { answeredList(tx: Transaction): void } } },
  scope: Scope,
  name: string,
): Promise<boolean> {
  const found: LeftChange[] = [];
  for await (const each of leftChanges(parts, scope)) {
    if (each.prefix + each.change.path === name && found.push(each) === DISMISSED_AT_ONCE) break;
  }
  // A row that the walk has missed stays on the list.
  parts.dependencies.barrier.answeredList(scope.tx);
  for (const each of found) {
    each.forget();
    await scope.tx.pacer.step();
  }
  return found.length > 0;
}

/** A member can extend its own membership, or make it a lasting one, so the end that it had at the change counts too. */
async function* leftChanges(parts: Parts, scope: Scope): AsyncGenerator<LeftChange> {
  const { bounds, identities } = parts;
  const { tx, nowMs } = scope;
  for (const { namespace, prefix } of openNamespaces(parts, scope)) {
    const view = inNamespace(tx, namespace, () => identities.rows.view(tx));
    for await (const [row, change] of timedChanges(view)) {
      const hasEnded = nowMs >= change.bound.endMs || nowMs >= bounds.endOf(tx, [change.bound]);
      if (hasEnded) yield { change, prefix, forget: () => view.delete(row) };
    }
  }
}
