/**
 * Tickets for browsers, which cannot send a header when they open a WebSocket. A ticket stands for a token once, for one
 * path, on any node. The stored token is encrypted with the ticket and the path, which are stored nowhere.
 */
import type { Barrier } from "@strongroom/barrier";
import { type Entropy, fromHex, toHex, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { AnswerSeal } from "../idempotency/answer-seal.ts";
import { ExpiringRows } from "../identity/expiring-rows.ts";
import { PermissionDeniedError } from "../request/errors.ts";

export const TICKET_TTL_SECONDS = 30;

interface TicketRow {
  readonly sealedToken: string;
}

interface Use {
  /** The path of the stream, from the root namespace. */
  readonly path: string;
  /** In log time. */
  readonly nowMs: number;
}

const SECRET_BYTES = 32;

export class Tickets {
  readonly #rows: ExpiringRows;
  readonly #barrier: Barrier;
  readonly #entropy: Entropy;

  constructor(rows: ExpiringRows, barrier: Barrier, entropy: Entropy) {
    this.#barrier = barrier;
    this.#rows = rows;
    this.#entropy = entropy;
  }

  issue(tx: Transaction, token: Uint8Array, { path, nowMs }: Use): string {
    const ticket = `${Math.floor(nowMs) + TICKET_TTL_SECONDS * 1000}.${toHex(this.#entropy.bytes(SECRET_BYTES))}`;
    const { id, seal } = this.#locate(ticket, path);
    const row: TicketRow = { sealedToken: toHex(seal.seal(token)) };
    // A ticket is redeemed before its request is routed.
    inNamespace(tx, ROOT_NAMESPACE, () => this.#rows.put(tx, id, row));
    return ticket;
  }

  /** Uses up the ticket and returns its token. Throws `PermissionDeniedError`. */
  redeem(tx: Transaction, ticket: string, { path, nowMs }: Use): Uint8Array {
    const { id, seal } = this.#locate(ticket, path);
    const row = this.#rows.get<TicketRow>(tx, id, nowMs);
    const token = row && seal.open(fromHex(row.sealedToken));
    if (token === undefined) {
      throw new PermissionDeniedError("permission denied: the ticket is used, expired or for another path");
    }
    this.#rows.delete(tx, id);
    return token;
  }

  #locate(ticket: string, path: string): { readonly id: string; readonly seal: AnswerSeal } {
    const id = ExpiringRows.idOf(this.#barrier.hashTokenId(utf8(ticket)), Number.parseInt(ticket, 10));
    return {
      id,
      seal: new AnswerSeal({ id: utf8(ticket), digest: utf8(path), rowKey: utf8(id), entropy: this.#entropy }),
    };
  }
}
