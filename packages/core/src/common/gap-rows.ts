/** The gaps that imports have left in a namespace (docs/formats/import-record.md). */
import { createHash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import { flatMapPaced, JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "./namespace.ts";
import { type BarrierViews, scopesOf } from "./system-scope.ts";

export interface StoredGap {
  /** The name of the gap: the path of its object in the namespace. */
  readonly path: string;
  readonly state: "open" | "mended" | "dismissed";
  readonly reason: string;
  /** Names the imports that may withdraw the gap. */
  readonly source: string;
  /** A write to the path mends the gap if it has one of these fields. With an empty list, any write does. */
  readonly mendedBy?: readonly string[];
  readonly sinceMs: number;
}

/** A scrape reads only the first folder. */
const FOLDERS = { open: "core/import-gaps/open/", closed: "core/import-gaps/closed/" } as const;
const ROW = new JsonRow<StoredGap>("a gap of an import", { version: 1 });

type Folder = keyof typeof FOLDERS;

export class GapRows {
  readonly #tx: Transaction;
  readonly #view: BarrierView;

  /** The rows are those of the transaction's namespace. */
  constructor(views: Pick<BarrierViews, "view">, tx: Transaction) {
    this.#tx = tx;
    this.#view = views.view(tx, scopesOf(namespaceOf(tx)).system);
  }

  /** Guards nothing if there is no such gap. */
  find(folder: Folder, path: string): StoredGap | undefined {
    const row = rowOf(folder, path);
    return this.#tx.peek(this.#view.storageKey(row)) === undefined ? undefined : ROW.read(this.#view, row);
  }

  async all(folder: Folder): Promise<readonly StoredGap[]> {
    const names = await this.#view.list(FOLDERS[folder]);
    return await flatMapPaced(this.#view.pacer, names, (name) => ROW.read(this.#view, FOLDERS[folder] + name) ?? []);
  }

  write(gap: StoredGap): void {
    const [folder, other] = gap.state === "open" ? (["open", "closed"] as const) : (["closed", "open"] as const);
    this.#view.delete(rowOf(other, gap.path));
    ROW.write(this.#view, rowOf(folder, gap.path), gap);
  }

  /** Deletes an open gap without a trace. */
  withdraw(path: string): void {
    if (this.find("open", path) !== undefined) this.#view.delete(rowOf("open", path));
  }
}

function rowOf(folder: Folder, path: string): string {
  return FOLDERS[folder] + createHash("sha256").update(path).digest("hex");
}
