/** A connection to a cluster: one channel for each node, typed calls, and retries. */
import type { Services } from "./open-services.ts";
import type { Database } from "./services/database.ts";
import type { Kv } from "./services/kv.ts";
import type { Leases } from "./services/leases.ts";
import type { Logical } from "./services/logical.ts";
import type { Sys } from "./services/sys.ts";
import type { Tokens } from "./services/tokens.ts";
import type { Transit } from "./services/transit.ts";
import type { ClientParts } from "./settings.ts";
import type { ConnectOptions } from "./types.ts";

/**
 * A connection to a cluster. Create one and share it.
 *
 * ```ts
 * await using client = await StrongroomClient.connect({ addresses: ["n1:8202", "n2:8202", "n3:8202"], caCertFile, token });
 * const kv = client.kv("secret");
 * const version = await kv.put("billing/db", { password });
 * const secret = await kv.get("billing/db");
 * ```
 */
export class StrongroomClient {
  /** The status and seal of a node. */
  readonly sys: Sys;
  /** Any path of the HTTP API. */
  readonly logical: Logical;
  /** The leases of dynamic secrets. */
  readonly leases: Leases;
  /** The client's token and its children. */
  readonly tokens: Tokens;
  readonly #services: Services;
  /** One object for each mount, because it owns the mount's cache. */
  readonly #kvMounts = new Map<string, Kv>();

  private constructor(services: Services) {
    this.sys = services.sys;
    this.logical = services.logical;
    this.leases = services.leases;
    this.tokens = services.tokens;
    this.#services = services;
  }

  /**
   * Fills missing `options` from the environment. Logs in, and with one address waits up to a second for the list of
   * members. Throws `ClientOptionsError`, `UnavailableError`, or the error of the login.
   */
  static async connect(options: ConnectOptions = {}, given: Partial<ClientParts> = {}): Promise<StrongroomClient> {
    // gRPC and the descriptors load here, so that a process that never connects does not pay for them.
    const { openServices } = await import("./open-services.ts");
    return new StrongroomClient(await openServices(options, given));
  }

  /** The nodes that calls now use, given or learned, in the order in which they are tried. */
  get addresses(): readonly string[] {
    return this.#services.addresses();
  }

  /** The KV engine at `mount`, such as `secret`. Makes no call. */
  kv(mount: string): Kv {
    const name = mount.replace(/\/$/, "");
    return this.#kvMounts.getOrInsertComputed(name, () => this.#services.kv(name));
  }

  /** The transit engine at `mount`. Makes no call. */
  transit(mount = "transit"): Transit {
    return this.#services.transit(mount);
  }

  /** The database engine at `mount`. Makes no call. */
  database(mount = "database"): Database {
    return this.#services.database(mount);
  }

  /** Ends renewals, watches and connections. Running calls fail. Revokes nothing. Idempotent. */
  close(): void {
    this.#services.close();
  }

  /** Reports that the `consumer` no longer uses its secrets, and closes the client. Waits two seconds at most. */
  async shutDown(): Promise<void> {
    await this.#services.withdraw();
    this.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shutDown();
  }
}
