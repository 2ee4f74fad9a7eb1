/**
 * The ids and names of a mount's issuers or keys, with the default. They share one row, so that a transaction can depend on
 * all of them: a listing guards nothing.
 */
import {
  type DeletedRows,
  invalid,
  JsonRow,
  LogicalError,
  type LogicalStorage,
  nameTaken,
  type ObjectName,
  type RowReader,
  refused,
  reinserted,
} from "@strongroom/logical";
import { checkName } from "../../common/name-field.ts";
import type { Page } from "../paging.ts";

interface Entry {
  readonly id: string;
  /** May be empty. */
  readonly name: string;
}

interface DirectoryRow {
  /** Oldest first. */
  readonly entries: readonly Entry[];
  /** Empty if there is no default. */
  readonly defaultId: string;
  /** For issuers: each new one with a key becomes the default. */
  readonly followsLatest: boolean;
}

export const MAX_ENTRIES = 256;
const EMPTY: DirectoryRow = { entries: [], defaultId: "", followsLatest: false };

const ROW = new JsonRow<DirectoryRow>("a directory of issuers or keys", { format: 1 });

class Directory {
  readonly #noun: string;
  readonly #path: string;

  constructor(noun: "issuer" | "key") {
    this.#noun = noun;
    this.#path = `config/${noun}s`;
  }

  read(storage: RowReader): DirectoryRow {
    return ROW.readCached(storage, this.#path) ?? EMPTY;
  }

  /** Ordered by id. */
  page(storage: RowReader, { after, limit }: Page): readonly Entry[] {
    const later = this.read(storage).entries.filter(({ id }) => id > after);
    return later.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, limit);
  }

  /** `reference` is an id, a name or "default". */
  find(storage: RowReader, reference: string): Entry | undefined {
    const { entries, defaultId } = this.read(storage);
    const wanted = reference === "default" ? defaultId : reference;
    return wanted === "" ? undefined : entries.find(({ id, name }) => id === wanted || name === wanted);
  }

  /** Returns every reference to an entry as the capture of its route, for gates. */
  names(storage: RowReader, reference: string): readonly ObjectName[] {
    const { id, name } = this.find(storage, reference) ?? {};
    const references = [reference, id, name, id === this.read(storage).defaultId ? "default" : ""];
    return references.filter(Boolean).map((each) => ({ [`${this.#noun}_ref`]: each }));
  }

  /** Throws `LogicalError` with `code` if there is none. */
  require(
    storage: RowReader,
    reference: string,
    code: "invalid_request" | "legacy_refusal" = "invalid_request",
  ): Entry {
    const entry = this.find(storage, reference);
    if (entry !== undefined) return entry;
    const message =
      reference === "default"
        ? `no default ${this.#noun} currently configured`
        : `unable to find PKI ${this.#noun} for reference: ${reference}`;
    throw new LogicalError(code, message, { fromState: true });
  }

  /** Adds or renames an entry. Throws `LogicalError` if the name is invalid or taken. */
  put(storage: LogicalStorage, entry: Entry): void {
    const { id, name } = entry;
    if (name !== "" && checkName(name).toLowerCase() === "default")
      throw invalid(`reserved keyword 'default' can not be used as ${this.#noun} name`);
    if ((this.find(storage, name)?.id ?? id) !== id) throw refused(`${this.#noun} name already in use`);
    const { entries } = this.read(storage);
    const at = entries.findIndex((other) => other.id === id);
    if (at < 0 && entries.length >= MAX_ENTRIES) throw refused(`a mount has at most ${MAX_ENTRIES} ${this.#noun}s`);
    this.change(storage, { entries: at < 0 ? [...entries, entry] : entries.with(at, entry) });
  }

  /** Deletes the entry and its own row. */
  delete(storage: LogicalStorage, id: string): void {
    const { entries, defaultId } = this.read(storage);
    this.change(storage, {
      entries: entries.filter((entry) => entry.id !== id),
      defaultId: defaultId === id ? "" : defaultId,
    });
    storage.delete(this.rowPath(id));
  }

  /** Returns the entries that a deletion has removed, oldest first. */
  removedBy(deleted: DeletedRows): readonly Entry[] {
    return this.read(deleted).entries.filter(({ id }) => deleted.paths.includes(this.rowPath(id)));
  }

  /** Lists a deleted entry at its old place, and as the default if it was that and there is no other. Returns warnings. */
  restore(storage: LogicalStorage, deleted: RowReader, entry: Entry): readonly string[] {
    const [before, { entries, defaultId }] = [this.read(deleted), this.read(storage)];
    if ((this.find(storage, entry.id) ?? this.find(storage, entry.name)) !== undefined)
      throw nameTaken(`the name of the ${this.#noun} ${entry.name || entry.id}`);
    this.put(storage, entry);
    const wasDefault = before.defaultId === entry.id;
    this.change(storage, {
      entries: reinserted(entry, { before: before.entries, current: entries }, ({ id }) => id),
      defaultId: wasDefault && defaultId === "" ? entry.id : defaultId,
    });
    if (!wasDefault || defaultId === "") return [];
    return [`The mount has another default ${this.#noun} now. To change that, write ${this.#path}.`];
  }

  change(storage: LogicalStorage, changes: Partial<DirectoryRow>): void {
    ROW.write(storage, this.#path, { ...this.read(storage), ...changes });
  }

  /** True for the directory's own row and for those of its entries. */
  owns(path: string): boolean {
    return path === this.#path || path.startsWith(this.rowPath(""));
  }

  rowPath(id: string): string {
    return `${this.#noun}s/${id}`;
  }
}

export const ISSUERS: Directory = new Directory("issuer");
export const KEYS: Directory = new Directory("key");

/** Declares the issuer that a request names in `issuer_ref`, for gates. */
export function namedIssuer(
  { storage }: { storage: RowReader },
  fields: { get(name: "issuer_ref"): unknown },
): readonly ObjectName[] {
  return ISSUERS.names(storage, fields.get("issuer_ref") as string);
}
