/** What a backend gets of the logins, leases and credentials that a complete move brings from Vault (ADR 84). */
import type { JsonNode } from "@strongroom/json";
import { refused } from "./errors.ts";
import type { Internal, TokenGrant } from "./grant.ts";
import type { Caller, RequestContext } from "./request.ts";
import type { LogicalStorage } from "./storage.ts";
import type { Times } from "./times.ts";

/** The `internal_data` that Vault's backend has stored with a lease. A member of another type counts as absent. */
export class VaultData {
  readonly #node: JsonNode | undefined;

  constructor(node: JsonNode | undefined) {
    this.#node = node;
  }

  /** Returns a text or the digits of a number, and "" for an absent member. */
  text(...path: readonly string[]): string {
    const value = this.#node?.at(...path);
    return value?.asString() ?? value?.asNumberText() ?? "";
  }

  /** Works like `text`. Throws `LogicalError` in place of returning "". */
  required(...path: readonly string[]): string {
    const text = this.text(...path);
    if (text === "") throw refused(`its internal data has no ${path.join(".")}`);
    return text;
  }

  texts(name: string): string[] {
    const value = this.#node?.at(name);
    return (value?.kind === "array" ? value.elements() : value ? [value] : []).flatMap((each) => each.asString() || []);
  }

  /** Returns the whole object as JSON text, with its numbers unchanged. */
  json(): string {
    return this.#node?.isObject() ? Buffer.from(this.#node.bytes()).toString() : "{}";
  }

  flag(name: string): boolean {
    return this.#node?.at(name)?.asBoolean() === true;
  }
}

/** The token of a login at Vault. */
export interface VaultLogin {
  readonly metadata: ReadonlyMap<string, string>;
  readonly data: VaultData;
  /** What a plugin has answered to the login, which a renewal sends back. Only the token of a plugin has it. */
  readonly grant?: VaultData;
}

export interface ImportedLogin extends Pick<TokenGrant, "role" | "rolePath"> {
  /** The data for `renewLogin`. Undefined if Vault has stored too little for a renewal here. */
  readonly internal: Internal | undefined;
}

export interface VaultLease {
  readonly data: VaultData;
  /** The data of the response that the client got. Only the lease of a plugin has it. */
  readonly response?: VaultData;
  /** The ID of the move, for `RequestContext.importState`. */
  readonly move: string;
  /** The token that it belongs to, if that has moved. */
  readonly holder: Pick<Caller, "entityId" | "tokenHash"> | undefined;
}

/** Neither hook calls another system. */
export interface ImportedLeaseHooks {
  /**
   * Returns the data for `renew` and `revoke`, and writes the rows that the lease stands for. Throws `LogicalError`, before
   * any write, for a lease that the mount could not revoke.
   */
  add(context: RequestContext, lease: VaultLease): Internal;
  /** Removes those rows, because the lease has ended at Vault or stays there. */
  remove?(storage: LogicalStorage, internal: Internal): void;
}

/** Finds a moved credential in its mount. It contains no secret. */
export type CredentialHandle = Internal;

/** A secret ID as Vault stores it. Times are milliseconds since 1970. */
export interface VaultSecretId {
  readonly role: string;
  /** The role's own key, and the HMAC-SHA-256 of the secret ID under it in hexadecimal. */
  readonly key: string;
  readonly hmac: string;
  readonly accessor: string;
  readonly creationMs: number;
  readonly lastUpdatedMs: number;
  /** 0: never. */
  readonly expirationMs: number;
  readonly ttlSeconds: number;
  /** 0: unlimited. */
  readonly numUses: number;
  readonly metadata: Readonly<Record<string, string>>;
  readonly cidrList: readonly string[];
  readonly tokenBoundCidrs: readonly string[];
}

export interface ImportedSecretIdHooks {
  /** Stores or updates one. Returns undefined if it was destroyed here before the move. Throws `LogicalError` before any write. */
  put(storage: LogicalStorage, secretId: VaultSecretId, move: string): CredentialHandle | undefined;
  exists(storage: LogicalStorage, handle: CredentialHandle): boolean;
  remove(storage: LogicalStorage, handle: CredentialHandle): void;
}

/** What a mount keeps of the rehearsal of a move, besides tokens and leases (ADR 148). */
export interface RehearsalHooks {
  /** The credentials that each import ends. */
  readonly issued?: {
    /** A plural, such as "secret IDs". */
    readonly noun: string;
    /** Yields those that were issued here after the log time `sinceMs`. */
    list(storage: LogicalStorage, sinceMs: number): AsyncIterable<CredentialHandle>;
    /** Ends one, which may be gone already. */
    discard(context: Times & { readonly storage: LogicalStorage }, handle: CredentialHandle): void;
  };
  /** Returns the paths of the objects whose credentials the old server has not given. An import replaces those of its copies. */
  readonly changed?: (storage: LogicalStorage) => Promise<readonly string[]>;
}

/** Throws `LogicalError` if `move` has brought the thing, and the old server still spends or ends it. */
export function requireCutOver(
  context: Pick<RequestContext, "importState">,
  move: string | undefined,
  what: string,
): void {
  if (awaitsCutOver(context, move)) throw refused(beforeCutOver(what));
}

export function awaitsCutOver({ importState }: Pick<RequestContext, "importState">, move: string | undefined): boolean {
  return move !== undefined && importState?.(move) !== "cut-over";
}

/** The reason for which a moved thing is refused. `what` says what the old server does, such as "renews this lease". */
export function beforeCutOver(what: string): string {
  return `only the old server ${what} until an operator runs \`strongroom cut-over\``;
}
