/**
 * Opens and closes sessions with Cassandra. A session is one connection to one of the configured hosts. Any node can change
 * users, and the addresses that the nodes announce are often neither reachable nor in their certificates.
 */
import { lookup } from "node:dns/promises";
import { type ConnectionOptions, checkServerIdentity } from "node:tls";
import { tlsOptions } from "@strongroom/network/tls";
import type { Client, types } from "cassandra-driver";
import type { Login } from "../../driver.ts";
import type { HostAndPort } from "../connection-string.ts";
import { OwnedSockets } from "../owned-sockets.ts";
import type { SessionKind } from "../session-pool.ts";
import { causeOf, isLoginRefused } from "./errors.ts";
import type { CassandraTarget } from "./target.ts";

type Library = Pick<typeof import("cassandra-driver"), "Client" | "policies" | "types">;

/** The library would begin with a vendor's version, and connect again. */
const PROTOCOL_VERSION = 4;
const PROBE = "SELECT data_center FROM system.local";

export interface CassandraSession {
  readonly client: Client;
  readonly sockets: OwnedSockets;
}

/** Runs a statement. The line break ends a comment at its end. */
export async function query({ client, sockets }: CassandraSession, cql: string): Promise<readonly types.Row[]> {
  const result = await sockets.run(() => client.execute(`${cql}\n`));
  return result.rowLength ? result.rows : [];
}

export class CassandraSessions implements SessionKind<CassandraSession> {
  readonly #library: Library;
  readonly #target: CassandraTarget;
  /** The index of the host that worked last, which is tried first. */
  #first: number;

  constructor(library: Library, target: CassandraTarget, first = 0) {
    this.#library = library;
    this.#target = target;
    this.#first = first;
  }

  /** Returns the sessions of another user. */
  as({ username, password }: Login): CassandraSessions {
    return new CassandraSessions(this.#library, { ...this.#target, username, password }, this.#first);
  }

  /** Tries the hosts in turn. One of another data centre is used only if none of the preferred one answers. */
  async open(signal: AbortSignal): Promise<CassandraSession> {
    const { hosts, datacenter } = this.#target;
    const entries = [...hosts.entries()];
    let remote: CassandraSession | undefined;
    let failure: unknown;
    for (const [index, host] of [...entries.slice(this.#first), ...entries.slice(0, this.#first)]) {
      try {
        const session = await this.#openHost(host, signal);
        if (datacenter === "" || session.client.hosts.values()[0]?.datacenter === datacenter) {
          if (remote !== undefined) this.end(remote);
          this.#first = index;
          return session;
        }
        if (remote === undefined) remote = session;
        else this.end(session);
      } catch (error) {
        failure = error;
        if (signal.aborted || isLoginRefused(error)) break;
      }
    }
    if (remote === undefined) throw failure;
    return remote;
  }

  isAlive({ client, sockets }: CassandraSession): Promise<boolean> {
    return sockets
      .runUntil(AbortSignal.timeout(this.#target.connectTimeoutMs), () => client.execute(PROBE))
      .then(
        () => true,
        () => false,
      );
  }

  /** The protocol has no goodbye. */
  end(session: CassandraSession): void {
    this.destroy(session);
  }

  destroy({ sockets }: CassandraSession): void {
    sockets.destroy();
  }

  /** Tries each address of the host's name. */
  async #openHost(host: HostAndPort, signal: AbortSignal): Promise<CassandraSession> {
    const limit = (): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(this.#target.connectTimeoutMs)]);
    const addresses = await new OwnedSockets().runUntil(limit(), () => lookup(host.host, { all: true }));
    let failure: unknown;
    for (const { address } of addresses) {
      const session = this.#newSession(host, address);
      try {
        await session.sockets.runUntil(limit(), () => session.client.connect());
        return session;
      } catch (error) {
        session.sockets.destroy();
        failure = causeOf(error);
        if (signal.aborted || isLoginRefused(failure)) break;
      }
    }
    throw failure;
  }

  #newSession({ host, port }: HostAndPort, address: string): CassandraSession {
    const { Client, policies, types } = this.#library;
    const { username, password, consistency, connectTimeoutMs, keepAliveMs } = this.#target;
    const { AllowListPolicy, RoundRobinPolicy } = policies.loadBalancing;
    const client = new Client({
      contactPoints: [address],
      protocolOptions: { port, maxVersion: PROTOCOL_VERSION },
      credentials: { username, password },
      ...this.#tlsOptions(host),
      policies: {
        loadBalancing: new AllowListPolicy(new RoundRobinPolicy(), [`${address}:${port}`]),
        retry: new policies.retry.FallthroughRetryPolicy(),
      },
      queryOptions: { consistency: types.consistencies[consistency] },
      // The engine's own wait bounds a statement.
      socketOptions: { connectTimeout: connectTimeoutMs, keepAliveDelay: keepAliveMs, readTimeout: 0 },
      pooling: { heartBeatInterval: 0 },
      isMetadataSyncEnabled: false,
      monitorReporting: { enabled: false },
    });
    // The library does not notice a socket that closes during the login, and reopens others with a password that may be old.
    const sockets = new OwnedSockets({ endsWithSocket: true });
    sockets.onDestroy(() => void client.shutdown().catch(() => undefined));
    return { client, sockets };
  }

  #tlsOptions(host: string): { readonly sslOptions?: ConnectionOptions } {
    const { tls } = this.#target;
    if (tls === undefined) return {};
    // The library connects to `host` if it is set, so the name is checked apart from it.
    const { host: _name, ...options } = tlsOptions(host, tls);
    return {
      sslOptions: {
        ...options,
        checkServerIdentity: (_address, certificate) => checkServerIdentity(tls.serverName || host, certificate),
      },
    };
  }
}
