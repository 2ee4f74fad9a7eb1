/**
 * The ledger of a complete move: one row for each token, cubbyhole value, lease, secret ID and alias that it has brought
 * (ADR 84). A row is written in the command that brings the thing. So a repeated import sends only what has changed at
 * either server, and finds what has ended at the old one.
 */
import { createHash } from "node:crypto";
import { type BarrierView, InvalidPathError, type WalkedRow } from "@strongroom/barrier";
import { JsonRow, LogicalError, refused } from "@strongroom/logical";
import { fromHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, type Namespace, namespaceOf, type Owned, ownedBy } from "../common/namespace.ts";
import { findRehearsal } from "../common/rehearsal-row.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import type { ImportedToken, ImportScope, ImportServices, Presence } from "./imported-kind.ts";
import { type ItemOf, type KindName, kindOf } from "./imported-kinds.ts";
import type { TokenPlace } from "./imported-tokens.ts";

/** The client chooses the name, which is unique within the kind, and a digest that changes with the item. */
export interface Brought<Item> {
  readonly name: string;
  readonly digest: string;
  readonly item: Item;
}

/** `ended`: its client was offboarded here, or it has ended here outside of a rehearsal. */
export type Outcome = "here" | "ended" | { readonly refusal: string };

interface Entry extends Owned, Omit<Brought<unknown>, "item"> {
  readonly place: unknown;
}

/** The index of the newest snapshot, by the ID of each move that has a ledger. */
type Heads = Readonly<Record<string, number>>;

const HEADS_PATH = "core/move-ledgers";
const HEADS = new JsonRow<{ readonly moves: Heads }>("the ledgers of moves", { version: 1 });
const ENTRY = new JsonRow<Entry>("an entry of a move's ledger", { version: 1 });

/** Returns the IDs of the moves that have a ledger. */
export function ledgersOf({ dependencies }: ImportServices, tx: Transaction): readonly string[] {
  return Object.keys(headsOf(dependencies.barrier.view(tx, SYSTEM_SCOPE)));
}

/** The ledger of one move, within one transaction. */
export class Ledger {
  readonly #scope: ImportScope;
  readonly #view: BarrierView;

  constructor(services: ImportServices, tx: Transaction, { move, nowMs }: Pick<ImportScope, "move" | "nowMs">) {
    const isRehearsal = findRehearsal(services.identities.rows, tx)?.move === move;
    this.#scope = { services, tx, move, nowMs, isRehearsal, token: (name) => this.#token(name) };
    this.#view = services.dependencies.barrier.view(tx, SYSTEM_SCOPE);
  }

  /** Call it before any change. Throws `LogicalError` for a snapshot that is older than an earlier one. */
  advanceTo(snapshotIndex: number): void {
    const heads = headsOf(this.#view);
    const newest = heads[this.#scope.move];
    if (newest !== undefined && snapshotIndex < newest) {
      throw refused("a newer snapshot was imported already, and this one would bring back what has ended since");
    }
    if (snapshotIndex !== newest)
      HEADS.write(this.#view, HEADS_PATH, { moves: { ...heads, [this.#scope.move]: snapshotIndex } });
  }

  /** Returns the rows of a kind in storage order. */
  page(
    kind: KindName,
    page: { readonly after: Uint8Array | undefined; readonly limit: number },
  ): Promise<readonly WalkedRow[]> {
    return this.#view.walk(this.#folderOf(kind), page);
  }

  /**
   * Describes a row of `page`. The digest is null if the thing stays ended, and "" if it must be sent again or its namespace
   * is sealed.
   */
  describe(kind: KindName, row: WalkedRow): readonly [name: string, digest: string | null] {
    const entry = ENTRY.decode(row.value());
    if (this.#staysEnded(kind, entry)) return [entry.name, null];
    const presence = this.#presence(kind, entry);
    const isKept = presence === "here" || (presence === "changed" && !this.#scope.isRehearsal);
    return [entry.name, isKept ? entry.digest : ""];
  }

  /** Brings or updates a thing in the transaction's namespace. */
  put<K extends KindName>(kind: K, { name, digest, item }: Brought<ItemOf<K>>): Outcome {
    const path = this.#pathOf(kind, name);
    const earlier = ENTRY.read(this.#view, path);
    if (earlier !== undefined && this.#staysEnded(kind, earlier)) return "ended";
    const presence = earlier === undefined ? "absent" : this.#presence(kind, earlier);
    const owner = ownedBy(namespaceOf(this.#scope.tx));
    if (presence !== "absent" && earlier?.namespaceId !== owner.namespaceId) {
      return { refusal: "its name belongs to another namespace" };
    }
    try {
      const place = kindOf(kind).put(this.#scope, item, presence === "absent" ? undefined : earlier?.place);
      if (place === undefined) return "ended";
      ENTRY.write(this.#view, path, { name, digest, place, ...owner });
      return "here";
    } catch (error) {
      if (error instanceof LogicalError || error instanceof InvalidPathError) return { refusal: error.message };
      throw error;
    }
  }

  /** Takes a thing away that has ended at the old server, or is withheld. Returns false if its namespace is sealed. */
  end(kind: KindName, name: string): boolean {
    const path = this.#pathOf(kind, name);
    const entry = ENTRY.read(this.#view, path);
    if (entry === undefined) return true;
    const staysEnded = this.#staysEnded(kind, entry);
    if (!this.#remove(kind, entry)) return false;
    if (!staysEnded) this.#view.delete(path);
    return true;
  }

  /** Wakes or removes the thing at a `path` of `page`, and deletes its row. Returns false if that must wait for an unseal. */
  settle(kind: KindName, path: string, { isCutOver }: { readonly isCutOver: boolean }): boolean {
    const entry = ENTRY.read(this.#view, path);
    if (entry === undefined) return true;
    if (isCutOver) kindOf(kind).wake?.(this.#scope, entry.place);
    else if (!kindOf(kind).outlastsImport && !this.#remove(kind, entry)) return false;
    this.#view.delete(path);
    return true;
  }

  /** Forgets a ledger without rows. */
  close(): void {
    const { [this.#scope.move]: _closed, ...moves } = headsOf(this.#view);
    if (Object.keys(moves).length === 0) this.#view.delete(HEADS_PATH);
    else HEADS.write(this.#view, HEADS_PATH, { moves });
  }

  #remove(kind: KindName, entry: Entry): boolean {
    const home = this.#homeOf(entry);
    if (home === "sealed") return false;
    if (home !== undefined) inNamespace(this.#scope.tx, home, () => kindOf(kind).remove(this.#scope, entry.place));
    return true;
  }

  #presence(kind: KindName, entry: Entry): Presence | "sealed" {
    const home = this.#homeOf(entry);
    if (home === undefined || home === "sealed") return home ?? "absent";
    return inNamespace(this.#scope.tx, home, () => kindOf(kind).presence(this.#scope, entry.place));
  }

  #staysEnded(kind: KindName, entry: Entry): boolean {
    if (this.#scope.isRehearsal) return false;
    const home = this.#homeOf(entry);
    if (home === "sealed") return false;
    if (home === undefined) return kindOf(kind).endsWithNamespace === true;
    return inNamespace(this.#scope.tx, home, () => kindOf(kind).hasEnded?.(this.#scope, entry.place) === true);
  }

  #homeOf(entry: Entry): Namespace | "sealed" | undefined {
    const { services, tx } = this.#scope;
    const home = services.namespaces.tree(tx, "read").ownerOf(entry);
    if (home === undefined || home.closing) return undefined;
    return services.namespaceKeys.isOpen(home) ? home : "sealed";
  }

  #token(name: string): ImportedToken | undefined {
    const known = ENTRY.read(this.#view, this.#pathOf("tokens", name));
    const hash = known && fromHex((known.place as TokenPlace).hash);
    const entry = hash && this.#scope.services.tokens.store.lookup(this.#scope.tx, hash, "write");
    if (hash !== undefined && entry !== undefined && !entry.closing) return { hash, entry };
    if (known !== undefined && !this.#scope.isRehearsal) return undefined;
    throw refused("the token that it depends on is not here");
  }

  #folderOf(kind: KindName): string {
    return `core/move-ledger/${this.#scope.move}/${kind}/`;
  }

  /** A name may contain slashes, and be longer than a row's. */
  #pathOf(kind: KindName, name: string): string {
    return this.#folderOf(kind) + createHash("sha256").update(name).digest("base64url");
  }
}

function headsOf(view: BarrierView): Heads {
  return HEADS.read(view, HEADS_PATH)?.moves ?? {};
}
