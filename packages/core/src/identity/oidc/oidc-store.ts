/**
 * The settings for signed tokens and for the OpenID Connect provider: one row each, by kind and name. Some refer to
 * others, and a setting that is referred to cannot be deleted. Each change therefore writes one common row, which fences
 * the listings of transactions that write.
 */
import { flatMapPaced } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { type IdentityRows, readJson, readText, writeJson, writeText } from "../identity-rows.ts";
import { segmentOf } from "../names.ts";
import type { SigningKey } from "./signing-key.ts";

const FENCE = "oidc/changes";
const CONFIG = "oidc/config";

/** A role for `identity/oidc/token`. */
export interface TokenRole {
  readonly key: string;
  readonly template: string;
  readonly ttlSeconds: number;
  readonly clientId: string;
}

/** The entities and groups that may log in to a client. `*`: all. */
export interface Assignment {
  readonly entityIds: readonly string[];
  readonly groupIds: readonly string[];
}

export interface ClaimScope {
  readonly template: string;
  readonly description: string;
}

/** An application that logs people in through this server. */
export interface OidcClient {
  readonly key: string;
  readonly redirectUris: readonly string[];
  readonly assignments: readonly string[];
  readonly type: "confidential" | "public";
  readonly idTokenTtlSeconds: number;
  readonly accessTokenTtlSeconds: number;
  readonly clientId: string;
  /** Empty for a public client. */
  readonly clientSecret: string;
  /** Set once it has returned from the trash: the applied index that the restore has read. Earlier access tokens stay ended. */
  readonly restoredAt?: number | undefined;
}

export interface Provider {
  /** Scheme, host and port; empty: the cluster's own. */
  readonly issuer: string;
  readonly allowedClientIds: readonly string[];
  readonly scopes: readonly string[];
}

export class OidcStore {
  readonly #rows: IdentityRows;
  readonly keys: NamedRows<SigningKey>;
  readonly roles: NamedRows<TokenRole>;
  readonly assignments: NamedRows<Assignment>;
  readonly scopes: NamedRows<ClaimScope>;
  readonly clients: NamedRows<OidcClient>;
  readonly providers: NamedRows<Provider>;

  constructor(rows: IdentityRows) {
    this.#rows = rows;
    const of = <T extends object>(kind: string): NamedRows<T> => new NamedRows<T>(rows, kind);
    this.keys = of("key");
    this.roles = of("role");
    this.assignments = of("assignment");
    this.scopes = of("scope");
    this.clients = of("client");
    this.providers = of("provider");
  }

  /** The issuer of tokens by role: scheme, host and port, or empty. */
  issuer(tx: Transaction): string {
    return readText(this.#rows.view(tx), CONFIG) ?? "";
  }

  setIssuer(tx: Transaction, issuer: string): void {
    writeText(this.#rows.view(tx), CONFIG, issuer);
  }

  clientById(tx: Transaction, id: string): { readonly name: string; readonly client: OidcClient } | undefined {
    const name = id === "" ? undefined : readText(this.#rows.view(tx), clientIdPath(id));
    const client = name === undefined ? undefined : this.clients.get(tx, name);
    return name === undefined || client === undefined ? undefined : { name, client };
  }

  indexClient(tx: Transaction, name: string, { clientId }: OidcClient): void {
    writeText(this.#rows.view(tx), clientIdPath(clientId), name);
  }

  deleteClient(tx: Transaction, name: string, { clientId }: OidcClient): void {
    this.#rows.view(tx).delete(clientIdPath(clientId));
    this.clients.delete(tx, name);
  }
}

export class NamedRows<T extends object> {
  readonly #rows: IdentityRows;
  readonly directory: string;

  constructor(rows: IdentityRows, kind: string) {
    this.#rows = rows;
    this.directory = `oidc/${kind}/`;
  }

  get(tx: Transaction, name: string): T | undefined {
    return readJson<T>(this.#rows.view(tx), this.directory + segmentOf(name));
  }

  put(tx: Transaction, name: string, row: T): void {
    const view = this.#rows.view(tx);
    writeJson(view, this.directory + segmentOf(name), row);
    writeText(view, FENCE, "");
  }

  delete(tx: Transaction, name: string): void {
    const view = this.#rows.view(tx);
    view.delete(this.directory + segmentOf(name));
    writeText(view, FENCE, "");
  }

  /** All rows in the order of their names. The transaction may write afterwards. */
  async all(tx: Transaction): Promise<ReadonlyMap<string, T>> {
    const view = this.#rows.view(tx);
    if (!view.exists(FENCE)) return new Map();
    const names = await view.list(this.directory, { fence: view.storageKey(FENCE) });
    const rows = await flatMapPaced(tx.pacer, names.map(decodeURIComponent), (name) => [
      [name, this.get(tx, name)] as const,
    ]);
    return new Map(rows.filter((row): row is readonly [string, T] => row[1] !== undefined));
  }
}

function clientIdPath(id: string): string {
  return `oidc/client-id/${segmentOf(id)}`;
}
