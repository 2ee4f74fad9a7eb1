/** The keys, roles, assignments, scopes, applications and providers in the trash. What one refers to must return first. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { nameTaken, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { type NamedTrash, namedTrash } from "../../common/named-trash.ts";

type Services = Pick<CoreServices, "identities">;

type Oidc = Services["identities"]["oidc"];
type TrashOf<K extends keyof Oidc> = Oidc[K] extends Rows<infer T> ? NamedTrash<T> : never;

interface Rows<T> {
  readonly directory: string;
  get(tx: Transaction, name: string): T | undefined;
  put(tx: Transaction, name: string, row: T): void;
}

export function trashedKey({ identities: { oidc } }: Services): TrashOf<"keys"> {
  return trashOf("OIDC key", oidc.keys);
}

export function trashedAssignment({ identities: { oidc } }: Services): TrashOf<"assignments"> {
  return trashOf("OIDC assignment", oidc.assignments);
}

export function trashedScope({ identities: { oidc } }: Services): TrashOf<"scopes"> {
  return trashOf("OIDC scope", oidc.scopes);
}

export function trashedRole({ identities: { oidc } }: Services): TrashOf<"roles"> {
  return trashOf("OIDC role", oidc.roles, ({ transaction }, _name, role) => {
    requireRow(transaction, oidc.keys, role.key);
    return role;
  });
}

export function trashedProvider({ identities: { oidc } }: Services): TrashOf<"providers"> {
  return trashOf("OIDC provider", oidc.providers, ({ transaction }, _name, provider) => {
    for (const scope of provider.scopes) requireRow(transaction, oidc.scopes, scope);
    return provider;
  });
}

/** It keeps its client ID and its secret, but not its access tokens. `builtIn` is the assignment that has no row. */
export function trashedClient({ identities: { oidc } }: Services, builtIn: string): TrashOf<"clients"> {
  return trashOf("OIDC application", oidc.clients, ({ transaction }, name, client) => {
    if (oidc.clientById(transaction, client.clientId) !== undefined) throw nameTaken("its client ID");
    requireRow(transaction, oidc.keys, client.key);
    for (const each of client.assignments) if (each !== builtIn) requireRow(transaction, oidc.assignments, each);
    oidc.indexClient(transaction, name, client);
    return { ...client, restoredAt: transaction.appliedIndex };
  });
}

/** `restored` returns the row to store, or throws `LogicalError`. */
function trashOf<T>(
  noun: string,
  rows: Rows<T>,
  restored?: (context: SystemContext, name: string, row: T) => T,
): NamedTrash<T> {
  return namedTrash({
    noun,
    path: (name) => rows.directory + name,
    find: (tx, name) => rows.get(tx, name),
    put: (context, name, row) => rows.put(context.transaction, name, restored?.(context, name, row) ?? row),
  });
}

function requireRow<T>(tx: Transaction, rows: Rows<T>, name: string): void {
  if (rows.get(tx, name) === undefined)
    throw refused(`it needs identity/${rows.directory}${name}, which is deleted: restore that first`);
}
