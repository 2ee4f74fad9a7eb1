/** The trash for an object that is one JSON value under a name. */
import type { RestoreReport, SystemContext, TrashKind } from "@strongroom/core/endpoint";
import { nameTaken } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

interface NamedKind<T> {
  readonly noun: string;
  /** Returns the canonical path below the mount. */
  path(name: string): string;
  /** The path that creates such an object, if its own does not. */
  readonly createdAt?: string;
  find(tx: Transaction, name: string): T | undefined;
  /** Stores the object under its free name, after those checks of a creation that depend on other objects. */
  put(context: SystemContext, name: string, row: T): void | Promise<void>;
  report?(name: string, row: T): RestoreReport;
}

export interface NamedTrash<T> extends TrashKind<{ readonly name: string; readonly row: T }> {
  /** Gives the object to the trash, if it exists. Call it before the deletion. */
  keep(context: SystemContext, name: string): void;
}

export function namedTrash<T>(kind: NamedKind<T>): NamedTrash<T> {
  return {
    noun: kind.noun,
    keep({ transaction: tx, putInTrash }, name) {
      const [row, path] = [kind.find(tx, name), kind.path(name)];
      if (row !== undefined)
        putInTrash?.(tx, { paths: [path], createdAt: [kind.createdAt ?? path], value: { name, row } });
    },
    async restore(context, { name, row }) {
      if (kind.find(context.transaction, name) !== undefined) throw nameTaken();
      await kind.put(context, name, row);
      return kind.report?.(name, row) ?? {};
    },
  };
}
