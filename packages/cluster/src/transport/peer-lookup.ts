/**
 * Resolves peers' host names. `dns.lookup` blocks a thread of libuv's pool, which the whole process shares with
 * LevelDB, for as long as a name server takes. So at most two lookups run at a time, and never two for one name. Once a
 * name was resolved, further calls return the last addresses at once and refresh them in the background; a peer that
 * moved is found at the second attempt. A name may have several addresses of both families, some of them unreachable,
 * so each is tried.
 */
import { lookup } from "node:dns/promises";
import { connect, isIP, type LookupFunction, type TcpSocketConnectOpts } from "node:net";
import { asError, present, type Timers } from "@strongroom/runtime";
import type { HostPort } from "./address.ts";

export interface ResolvedAddress {
  readonly address: string;
  /** 4 or 6. */
  readonly family: number;
}

const MAX_RUNNING = 2;
/**
 * For each address except the last: longer than the round trip of any pace, and short enough to reach the next one
 * within a handshake's timeout.
 */
const ATTEMPT_MS = 1_250;
const REACH_MS = 5_000;

type Resolve = (hostname: string) => Promise<readonly ResolvedAddress[]>;

export class PeerLookup {
  readonly #resolve: Resolve;
  readonly #known = new Map<string, readonly ResolvedAddress[]>();
  readonly #running = new Map<string, Promise<readonly ResolvedAddress[]>>();
  readonly #waiting: (() => void)[] = [];
  #slots: number = MAX_RUNNING;

  /** `resolve` is the system's resolver except in tests. */
  constructor(resolve: Resolve = (hostname) => lookup(hostname, { all: true })) {
    this.#resolve = resolve;
  }

  readonly #lookUpForSocket: LookupFunction = (hostname, options, callback) => {
    this.resolve(hostname).then(
      (found) => {
        const { address, family } = present(found[0], "a name that was found has an address");
        if (options.all === true) callback(null, [...found]);
        else callback(null, address, family);
      },
      (error: unknown) => callback(asError(error), "", 0),
    );
  };

  /** Options for `net.connect` and `tls.connect` that make a socket try each address of its host. */
  readonly forSocket: Readonly<
    Required<Pick<TcpSocketConnectOpts, "lookup" | "autoSelectFamily" | "autoSelectFamilyAttemptTimeout">>
  > = {
    lookup: (hostname, options, callback) => this.#lookUpForSocket(hostname, options, callback),
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
  };

  /** The address of a host that accepts connections on the port. Rejects with the error of the last one tried. */
  async reachable({ host, port }: HostPort, timers: Pick<Timers, "after">): Promise<ResolvedAddress> {
    const [first, ...more] = await this.resolve(host);
    if (first !== undefined && more.length === 0) return first;
    const socket = connect({ host, port, ...this.forSocket });
    const cancel = timers.after(REACH_MS, () => socket.destroy(new Error("none of its addresses can be reached")));
    try {
      await new Promise<void>((resolve, reject) => socket.once("connect", resolve).on("error", reject));
      const address = present(socket.remoteAddress, "a connected socket has a peer");
      return { address, family: isIP(address) };
    } finally {
      cancel();
      socket.destroy();
    }
  }

  /** The addresses of `hostname`, at least one. Rejects with the system's error if none was ever found. */
  async resolve(hostname: string): Promise<readonly ResolvedAddress[]> {
    const family = isIP(hostname);
    if (family !== 0) return [{ address: hostname, family }];
    const fresh = this.#lookUp(hostname);
    const known = this.#known.get(hostname);
    if (known === undefined) return fresh;
    fresh.catch(() => {}); // The known addresses stay; the next try asks again.
    return known;
  }

  #lookUp(hostname: string): Promise<readonly ResolvedAddress[]> {
    const running = this.#running.get(hostname);
    if (running !== undefined) return running;
    const started = this.#inSlot(async () => {
      const found = await this.#resolve(hostname);
      this.#known.set(hostname, found);
      return found;
    }).finally(() => this.#running.delete(hostname));
    this.#running.set(hostname, started);
    return started;
  }

  async #inSlot<T>(work: () => Promise<T>): Promise<T> {
    if (this.#slots > 0) this.#slots--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      // A free slot goes to the next waiting lookup or back to the pool.
      const next = this.#waiting.shift();
      if (next === undefined) this.#slots++;
      else next();
    }
  }
}
