/** Gives a job or an effect the transactions and audit records of work without a token. */
import type { DelegatedWork } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { auditStep, type JobAuditParts } from "../audit/job-audit.ts";
import { type Namespace, ownedBy } from "../common/namespace.ts";
import type { EngineWork, EngineWorkParts } from "../mounts/engine-work.ts";
import { NamespaceNotFoundError, requireUnlocked } from "../namespaces/errors.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { type MandateParts, mandateOf } from "./mandate.ts";

export interface DelegatedWorkParts extends MandateParts {
  readonly dependencies: MandateParts["dependencies"] & JobAuditParts;
  readonly namespaces: NamespaceStore;
}

/** `commands` are bound to the namespace. */
export function delegatedWork(
  parts: DelegatedWorkParts,
  namespace: Namespace,
  work: EngineWork,
  commands: EngineWorkParts["commands"],
): DelegatedWork {
  const delegated =
    (mode: "read" | "write"): DelegatedWork["readAs"] =>
    (delegation, body) =>
      commands[mode]((tx) => {
        requireUnlockedNow(parts.namespaces, tx, namespace);
        const mandate = mandateOf(parts, tx, delegation, mode);
        return body(work.storage(tx), mandate, parts.mounts.finder(tx));
      });
  return {
    async audited(step, perform) {
      const mount = await commands.read((tx) => {
        requireUnlockedNow(parts.namespaces, tx, namespace);
        return work.current(tx, step.mountUuid).entry;
      });
      return auditStep(parts.dependencies, { namespace, mount }, step, perform);
    },
    readAs: delegated("read"),
    writeAs: delegated("write"),
  };
}

/** Throws if the namespace or one above it is locked in the transaction's state. A later lock fails the commit. */
export function requireUnlockedNow(namespaces: NamespaceStore, tx: Transaction, namespace: Namespace): void {
  const current = namespaces.tree(tx, "read").ownerOf(ownedBy(namespace));
  if (current === undefined) throw new NamespaceNotFoundError();
  requireUnlocked(current);
  namespaces.guard(tx, current);
}
