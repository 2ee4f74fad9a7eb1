import { TokenService } from "@strongroom/proto";
import type { Session } from "../session/session.ts";
import type { CallOptions, TokenInfo, WriteOptions } from "../types.ts";
import { uint32 } from "./arguments.ts";
import { tokenInfoFrom } from "./convert.ts";
import { withRedacted } from "./redaction.ts";

/** The properties of a new token. */
export interface CreateTokenOptions extends WriteOptions {
  /** A token role whose settings apply. */
  readonly role?: string;
  /** Default: the client's policies. */
  readonly policies?: readonly string[];
  /** Leaves out the policy `default`. */
  readonly noDefaultPolicy?: boolean;
  /** Texts that lookups and audit records show. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** The token's name in audit records. */
  readonly displayName?: string;
  /** The lifetime until the first renewal. Default: that of the role or the server. */
  readonly ttlSeconds?: number;
  /** The maximum lifetime including renewals. */
  readonly explicitMaxTtlSeconds?: number;
  /** Default: true. */
  readonly renewable?: boolean;
  /** The number of requests after which the token ends. Default: no limit. */
  readonly numUses?: number;
  /** A batch token is not stored, and cannot be renewed. Default: `service`. */
  readonly type?: "service" | "batch";
}

/** The client's token and its children. */
export class Tokens {
  readonly #session: Session;

  /** @internal */
  constructor(session: Session) {
    this.#session = session;
  }

  /** Creates a child of the client's token. It ends with its parent. */
  async create(options: CreateTokenOptions = {}): Promise<TokenInfo & { readonly token: string }> {
    const request = {
      ...options,
      policies: [...(options.policies ?? [])],
      ttlSeconds: uint32(options.ttlSeconds, "ttlSeconds"),
      explicitMaxTtlSeconds: uint32(options.explicitMaxTtlSeconds, "explicitMaxTtlSeconds"),
      numUses: uint32(options.numUses, "numUses"),
      requestId: this.#session.requestId(options),
    };
    const { token, info } = await this.#session.write(TokenService.method.createToken, request, options);
    return withRedacted({ token, ...tokenInfoFrom(info) }, ["token"]);
  }

  /** Returns the properties of the client's token. */
  async lookupSelf(options: CallOptions = {}): Promise<TokenInfo> {
    return tokenInfoFrom((await this.#session.call(TokenService.method.lookupSelf, {}, options)).info);
  }

  /** `incrementSeconds` is the new lifetime from now; by default the original one. */
  async renewSelf(options: CallOptions & { readonly incrementSeconds?: number } = {}): Promise<TokenInfo> {
    const request = { incrementSeconds: uint32(options.incrementSeconds, "incrementSeconds") };
    return tokenInfoFrom((await this.#session.call(TokenService.method.renewSelf, request, options)).info);
  }

  /** Revokes the token with its children and leases. A client with `auth` logs in again unless it is closed. */
  async revokeSelf(options: CallOptions = {}): Promise<void> {
    const { caller, token } = this.#session;
    await caller.call(TokenService.method.revokeSelf, {}, { write: true, token }, options);
  }
}
