/**
 * Decides which changes of secrets get a row, and writes it in their transaction (ADR 142). A plain write of one secret outside a
 * protected folder gets none, since its version says all that the log shows.
 */
import type { Justification } from "@strongroom/audit";
import type { ChangeLog, LoggedSecret } from "@strongroom/logical";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";
import { inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import { type ChangedSecret, indexesAround, WIDE_INDEX, writeChange } from "../history/change-rows.ts";
import { lastMove } from "../history/later-moves.ts";
import type { IdentityRows } from "../identity/identity-rows.ts";
import type { Mount } from "./mount-table.ts";

/** What the sender of a batch knows of one write, and its engine does not. */
export interface WriteSummary {
  /** The keys that the client has named, if the write has others too. */
  readonly sent?: readonly string[];
  readonly isRevert?: true;
  /** True if the server has filled in stored values that the client may not read. */
  readonly isBlind?: boolean;
}

type Author = Parameters<ChangeLog["add"]>[1];

interface Reported {
  readonly namespace: Namespace;
  readonly mount: Mount;
  readonly secret: LoggedSecret;
}

interface Gathered {
  readonly reported: Reported[];
  author?: Author;
  summary?: WriteSummary | undefined;
}

interface RecorderParts {
  readonly rows: IdentityRows;
  readonly isProtected: (tx: Transaction, mount: Mount, name: string) => boolean;
}

/** No version tells of these, and a move can take the protection of its folder along. */
const ALWAYS_LOGGED = ["revert", "copy", "move-in", "move-out"];
const INDEXES_MAX = 16;
/** The characters for the two lists of keys: of each secret, and of all. */
const KEYS_OF_A_SECRET = 8192;
const KEYS_OF_A_CHANGE = 64 * 1024;
const ROW_BYTES_MAX = 768 * 1024;

export class ChangeRecorder {
  readonly #parts: RecorderParts;
  readonly #justifications = new WeakMap<Transaction, Justification>();
  readonly #gathered = new WeakMap<Transaction, Gathered>();
  readonly #lastIds = new WeakMap<Transaction, string>();

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  /** Gives the further changes of a transaction these approvers and this reason. */
  justify(tx: Transaction, justification: Justification): void {
    this.#justifications.set(tx, justification);
  }

  /** The mount is one of the transaction's present namespace. */
  logOf(tx: Transaction, mount: Mount): ChangeLog {
    const namespace = namespaceOf(tx);
    return {
      wants: (name) =>
        this.#gathered.has(tx) || this.#justifications.has(tx) || this.#isProtected(tx, namespace, mount, name),
      blindOperation: () => {
        const { isBlind, isRevert } = this.#gathered.get(tx)?.summary ?? {};
        if (!isBlind) return undefined;
        return isRevert ? "revert" : "patch";
      },
      add: (secrets, author) => {
        const gathered = this.#gathered.get(tx);
        const reported = secrets.map((secret) => ({ namespace, mount, secret: summarized(secret, gathered?.summary) }));
        if (gathered === undefined) return this.#write(tx, reported, author);
        gathered.reported.push(...reported);
        gathered.author = author;
      },
    };
  }

  /** Makes one change of the writes until `finish`. Call `next` before each. */
  gather(tx: Transaction): { next(summary: WriteSummary | undefined): void; finish(): void } {
    const gathered: Gathered = { reported: [] };
    this.#gathered.set(tx, gathered);
    return {
      next(summary) {
        gathered.summary = summary;
      },
      finish: () => {
        this.#gathered.delete(tx);
        if (gathered.author !== undefined) this.#write(tx, gathered.reported, gathered.author);
      },
    };
  }

  /** Returns the ID of the last change that a transaction has written whole into one row. */
  lastIdIn(tx: Transaction): string | undefined {
    return this.#lastIds.get(tx);
  }

  #isProtected(tx: Transaction, namespace: Namespace, mount: Mount, name: string): boolean {
    return inNamespace(tx, namespace, () => this.#parts.isProtected(tx, mount, name));
  }

  #write(tx: Transaction, reported: readonly Reported[], { client, nowMs }: Author): void {
    const justification = this.#justifications.get(tx);
    const needsRow = ({ namespace, mount, secret }: Reported): boolean =>
      ALWAYS_LOGGED.includes(secret.operation) || this.#isProtected(tx, namespace, mount, secret.name);
    if (reported.length <= 1 && justification === undefined && !reported.some(needsRow)) return;
    // A member of the previous release would drop the row's job.
    if (clusterVersionOf(tx) < VERSION_OF.changeLog) return;
    const keyRoom = Math.min(KEYS_OF_A_SECRET, KEYS_OF_A_CHANGE / reported.length);
    const { rows } = this.#parts;
    for (const [namespace, own] of Map.groupBy(reported, (each) => each.namespace)) {
      const indexes = indexesOf(own);
      for (const secrets of inRows(own.map((each) => storedSecret(each, keyRoom)))) {
        const part = secrets.length < reported.length && { isPart: true as const };
        inNamespace(tx, namespace, () => {
          const change = { client, justification, lastMove: lastMove(rows, tx), secrets, indexes, ...part };
          const id = writeChange(rows.view(tx), change, nowMs);
          if (!part) this.#lastIds.set(tx, id);
        });
      }
    }
  }
}

function summarized(secret: LoggedSecret, summary: WriteSummary | undefined): LoggedSecret {
  if (summary === undefined) return secret;
  return { ...secret, sent: summary.sent ?? secret.sent, ...(summary.isRevert && { operation: "revert" }) };
}

function topOf({ entry, backend }: Mount): string {
  return entry.path + (backend.watchable?.dataPrefix ?? "");
}

function indexesOf(reported: readonly Reported[]): readonly string[] {
  const tops = new Map(
    reported.map(({ mount, secret: { name } }) => [
      topOf(mount) + name.slice(0, name.lastIndexOf("/") + 1),
      topOf(mount),
    ]),
  );
  const indexes = new Set<string>();
  for (const [folder, top] of tops) {
    for (const index of indexesAround(folder, top)) indexes.add(index);
    if (indexes.size > INDEXES_MAX) return [WIDE_INDEX];
  }
  return [...indexes];
}

function storedSecret({ mount, secret: { name, ...secret } }: Reported, keyRoom: number): ChangedSecret {
  const [sent, differing] = [secret.sent, secret.differing].map((keys) => keys && cutKeys(keys, keyRoom / 2));
  return { ...secret, sent, differing, mountUuid: mount.entry.uuid, path: topOf(mount) + name };
}

/** A list that is too long ends with null. */
function cutKeys(keys: readonly string[], room: number): readonly (string | null)[] {
  let left = room;
  for (const [index, key] of keys.entries()) {
    left -= JSON.stringify(key).length + 1;
    if (left < 0) return [...keys.slice(0, index), null];
  }
  return keys;
}

function* inRows(secrets: readonly ChangedSecret[]): Generator<readonly ChangedSecret[]> {
  let [start, bytes] = [0, 0];
  for (const [index, secret] of secrets.entries()) {
    bytes += Buffer.byteLength(JSON.stringify(secret));
    if (bytes < ROW_BYTES_MAX && index < secrets.length - 1) continue;
    yield secrets.slice(start, index + 1);
    [start, bytes] = [index + 1, 0];
  }
}
