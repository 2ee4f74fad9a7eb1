/**
 * The nodes that a client can call, in the order in which it tries them: those that it was given, and the members that it
 * has learned. A learned member gets a token only while it serves, and shows the ID of the cluster that listed it.
 */

import { asError, type Clock, type Random, sleep, type Timers } from "@strongroom/runtime";
import { DiscoveryError } from "../errors.ts";
import type { JsonObject } from "../types.ts";
import { type Failure, isUntrusted } from "./failure.ts";
import { type Patience, whileAlive } from "./patience.ts";
import { linkedController } from "./signals.ts";

/** The connection to one node, over either transport. */
export interface Endpoint {
  readonly address: string;
  /** Resolves to true if the node answers that handshakes wait. Never rejects. */
  knock?(signal: AbortSignal): Promise<boolean>;
  close(): void;
}

/** What a transport does for the discovery of members. */
export interface MemberAccess<Channel> {
  /** Returns the address of an entry of `sys/members`, unless it has none that is as safe as the given ones. */
  addressOf(member: JsonObject): string | undefined;
  open(address: string): Channel;
  /** Makes one attempt of at most `limitMs`, by default `PROBE_MS`, and returns the body of the response. */
  read(channel: Channel, path: string, token?: string, limitMs?: number): Promise<JsonObject>;
  /** Classifies the error of `read`. */
  readFailure(thrown: Error, address: string): Failure;
  /** Returns the node's health, or undefined after a failure or once `signal` aborts. Only a transport that knocks has it. */
  readonly awaitHealth?: (channel: Channel, signal: AbortSignal) => Promise<JsonObject | undefined>;
}

export interface Member<Channel> {
  readonly channel: Channel;
  readonly isGiven: boolean;
  /** The time of a round trip. Undefined until it is measured, and after a failure. */
  distanceMs?: number | undefined;
  /** The monotonic time of its last sign that it serves this cluster. */
  provenMs?: number | undefined;
  /** A learned member that has failed a probe gets no call until it passes one. */
  isAside?: boolean;
  /** True from the report of its certificate until it answers. */
  isUntrusted?: boolean;
  /** True once it has its random place among the others. */
  isPlaced?: boolean;
  /** The streams that are open or opening there. Each notices by itself if the node hangs. */
  streams: number;
  probing?: Promise<JsonObject | undefined> | undefined;
  /** The running read of its health on a connection of its own. */
  recheck?: { readonly channel: Channel; readonly health: Promise<JsonObject | undefined> } | undefined;
}

interface MemberParts {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly random: Random;
}

export const PROBE_MS = 2000;
/** A request that creates a credential leaves its node only after the probes have failed for this long. */
export const DOUBT_MS: number = 3 * PROBE_MS;
/** The pause between two of those probes. */
const REPROBE_MS = 500;
/** In a longer time without a response, another server could have taken a member's address. */
const PROOF_MS = 10_000;
/** Members within this factor and margin of the nearest one count as equally near. */
const NEAR = { factor: 1.5, marginMs: 2 } as const;
const SAMPLES = 2;
/** The rounds of the discovery that a client leaves out after each one, while it only watches. */
const RESTS = 9;

export class Members<Channel extends Endpoint> {
  /** Called when a node has failed. */
  onFailure: () => void = () => {};
  /** Receives each reason why members cannot be used, once. */
  onProblem: (problem: DiscoveryError) => void = () => {};
  /** True if a call was made since the last measurement. */
  hasCalled = false;
  /** True once a stream was opened. It stays true while that stream is between two nodes. */
  hasWatched = false;
  isClosed = false;
  readonly #access: MemberAccess<Channel>;
  readonly #parts: MemberParts;
  readonly #inOrder: boolean;
  #all: readonly Member<Channel>[] = [];
  #usable: readonly Member<Channel>[] = [];
  #given: readonly Member<Channel>[] = [];
  #clusterId: unknown;
  #restsLeft = 0;

  /** With `inOrder`, the order of `given` counts instead of the distance. */
  constructor(
    given: readonly Channel[],
    { access, inOrder = false }: { readonly access: MemberAccess<Channel>; readonly inOrder?: boolean | undefined },
    parts: MemberParts,
  ) {
    this.#access = access;
    this.#parts = parts;
    this.#inOrder = inOrder;
    // Spreads many clients with the same list over the nodes, and those of a failed node over the others.
    const rest = [...given];
    const ordered = inOrder ? rest : given.flatMap(() => rest.splice(parts.random.below(rest.length), 1));
    this.#arrange(ordered.map((channel) => ({ channel, isGiven: true, streams: 0 })));
  }

  /** The nodes for a call, of which the first is preferred. Never empty. */
  get usable(): readonly Member<Channel>[] {
    return this.#usable;
  }

  /** The given nodes, in the same order. They are never dropped. */
  get given(): readonly Member<Channel>[] {
    return this.#given;
  }

  get hasStream(): boolean {
    return this.#all.some(({ streams }) => streams > 0);
  }

  /** True if a routine round of the discovery can be left out. A read of the health costs a node as much as many bookmarks. */
  rests(): boolean {
    return this.#onlyWatches() && this.#restsLeft-- > 0;
  }

  /**
   * Prefers all other nodes to one that has failed. With `isQuiet`, that starts no round of the discovery, and a client that
   * rests leaves out one more, which could fall into the failover.
   */
  leave(member: Member<Channel>, { isQuiet = false }: { readonly isQuiet?: boolean } = {}): void {
    member.distanceMs = undefined;
    member.provenMs = undefined;
    if (this.#all.includes(member)) this.#arrange([...this.#all.filter((other) => other !== member), member]);
    this.#restsLeft = Math.min(this.#restsLeft, isQuiet ? 1 : 0);
    if (!isQuiet) this.onFailure();
  }

  /** True if `member` must pass `probe` before it gets a token. */
  needsProof({ isGiven, provenMs }: Member<Channel>): boolean {
    return !isGiven && (provenMs === undefined || this.#parts.clock.monotonicMs() - provenMs > PROOF_MS);
  }

  /**
   * Returns the node's health, or undefined if it does not respond. Sets a learned member aside unless it serves. A probe
   * that `isRoutine` does not judge the silence of a node with a stream, which may only be busy.
   */
  probe(
    member: Member<Channel>,
    { isRoutine = false }: { readonly isRoutine?: boolean } = {},
  ): Promise<JsonObject | undefined> {
    member.probing ??= this.#health(member.channel).then((health) => {
      member.probing = undefined;
      if (health !== undefined || !isRoutine || member.streams === 0) this.#judge(member, health);
      return health;
    });
    return member.probing;
  }

  /** Returns how a request waits for a node. Only one that `creates` stays with a silent node for more than `quietMs`. */
  patienceWith(
    channel: Channel,
    { quietMs, creates }: { readonly quietMs: number; readonly creates: boolean },
  ): Patience {
    const isAlive = async (signal: AbortSignal): Promise<boolean> => {
      const member = this.#all.find((each) => each.channel === channel);
      if (member === undefined) return false;
      return creates ? this.#servesSoon(member, signal) : this.#servesNow(member, signal);
    };
    return { limitMs: quietMs, answerMs: creates ? DOUBT_MS : Math.min(PROBE_MS, (quietMs * 2) / 3), isAlive };
  }

  /** Works like `probe`, but waits as long as the node answers knocks. */
  async probePatiently(
    member: Member<Channel>,
    { timers, signal, longestMs }: { timers: Pick<Timers, "after">; signal: AbortSignal; longestMs: number },
  ): Promise<void> {
    const { channel } = member;
    const { awaitHealth } = this.#access;
    if (awaitHealth === undefined) {
      await this.probe(member);
      return;
    }
    const waiting = linkedController(signal);
    const isAlive = async (asking: AbortSignal): Promise<boolean> => (await channel.knock?.(asking)) === true;
    const patience = { limitMs: PROBE_MS, longestMs: Math.max(PROBE_MS, longestMs), isAlive };
    const cancel = whileAlive(timers, patience, () => waiting.abort());
    const health = await awaitHealth(channel, waiting.signal);
    cancel();
    waiting.abort();
    if (!signal.aborted) this.#judge(member, health);
  }

  /**
   * Reads the list from a node, and replaces the learned members. Returns false and learns nothing if no given address has
   * ever been a member's own: a load balancer or a forwarded port must not be bypassed. Throws if the read fails.
   */
  async learnFrom({ channel }: Member<Channel>, token: string): Promise<boolean> {
    const { data } = await this.#access.read(channel, "sys/members", token);
    const { cluster_id: clusterId, members } = data as { cluster_id: string; members: JsonObject[] };
    const listed = new Set(members.flatMap((member) => this.#access.addressOf(member)?.toLowerCase() ?? []));
    const addressOf = (member: Member<Channel>): string => member.channel.address.toLowerCase();
    if (this.isClosed) return false;
    if (this.#clusterId === undefined && !this.#given.some((member) => listed.has(addressOf(member)))) {
      if (members.length > 1) this.onProblem(noneLearned(this.#given.map(addressOf), listed));
      return false;
    }
    const stays = (member: Member<Channel>): boolean =>
      member.isGiven || (clusterId === this.#clusterId && listed.has(addressOf(member)));
    const kept = this.#all.filter(stays);
    for (const member of this.#all) if (!stays(member)) member.channel.close();
    for (const member of kept) listed.delete(addressOf(member));
    this.#clusterId = clusterId;
    this.#arrange([
      ...kept,
      ...[...listed].map((address) => ({ channel: this.#access.open(address), isGiven: false, streams: 0 })),
    ]);
    return true;
  }

  /** Measures the nodes that are new or have failed, and puts the nearest first. Returns true if all of them serve. */
  async measure(): Promise<boolean> {
    if (this.#clusterId === undefined || this.#all.length === 1) return true;
    this.#restsLeft = RESTS;
    // Each trial costs a handshake, and a client that only watches its given nodes would gain nothing.
    if (this.#onlyWatches()) return true;
    this.hasCalled = false;
    // Connections of their own keep no idle socket at each node.
    const trials = this.#all
      .filter(({ distanceMs }) => distanceMs === undefined)
      .map((member) => ({ member, channel: this.#access.open(member.channel.address) }));
    // All handshakes end first, so that they delay no timed request.
    const healths = await Promise.all(trials.map(({ channel }) => this.#health(channel)));
    for (const [index, { member, channel }] of trials.entries()) {
      member.distanceMs = this.#isOurs(healths[index]) ? await this.#distanceMs(channel) : undefined;
      member.isAside = !member.isGiven && member.distanceMs === undefined;
      channel.close();
    }
    this.#arrange(this.#inOrder ? this.#all : this.#nearestFirst());
    return this.#all.every(({ distanceMs }) => distanceMs !== undefined);
  }

  close(): void {
    this.isClosed = true;
    for (const { channel, recheck } of this.#all) {
      channel.close();
      recheck?.channel.close();
    }
  }

  /** Asks twice, since the first probe may be a shared one whose time is almost over. */
  async #servesNow(member: Member<Channel>, signal: AbortSignal): Promise<boolean> {
    const health = await this.probe(member);
    return serves(health === undefined && !signal.aborted ? await this.probe(member) : health);
  }

  /** Asks until the node serves, or `signal` aborts. */
  async #servesSoon(member: Member<Channel>, signal: AbortSignal): Promise<boolean> {
    while (!signal.aborted && !this.isClosed) {
      const health = await this.probe(member);
      if (serves(health === undefined && !signal.aborted ? await this.#recheck(member) : health)) return true;
      await sleep(this.#parts.timers, REPROBE_MS, signal);
    }
    return false;
  }

  /** Reads the health with more time than a probe has, and past the slow calls that may fill the member's connection. */
  async #recheck(member: Member<Channel>): Promise<JsonObject | undefined> {
    if (member.recheck === undefined) {
      const channel = this.#access.open(member.channel.address);
      const health = this.#health(channel, DOUBT_MS).finally(() => {
        member.recheck = undefined;
        channel.close();
      });
      member.recheck = { channel, health };
    }
    return member.recheck.health;
  }

  /** Each client gives each member a random place once, so that equally near members share the clients. */
  #nearestFirst(): Member<Channel>[] {
    const isNew = ({ isPlaced, distanceMs }: Member<Channel>): boolean => !isPlaced && distanceMs !== undefined;
    const order = this.#all.filter((member) => !isNew(member));
    for (const member of this.#all.filter(isNew)) {
      member.isPlaced = true;
      order.splice(this.#parts.random.below(order.length + 1), 0, member);
    }
    const distanceOf = ({ distanceMs = Number.MAX_SAFE_INTEGER }: Member<Channel>): number => distanceMs;
    const nearMs = Math.min(...order.map(distanceOf)) * NEAR.factor + NEAR.marginMs;
    return order.sort((a, b) => Math.max(distanceOf(a), nearMs) - Math.max(distanceOf(b), nearMs));
  }

  async #distanceMs(channel: Channel): Promise<number | undefined> {
    const { clock } = this.#parts;
    let leastMs = Number.POSITIVE_INFINITY;
    for (let sample = 0; sample < SAMPLES; sample++) {
      const startMs = clock.monotonicMs();
      if (!this.#isOurs(await this.#health(channel))) return undefined;
      leastMs = Math.min(leastMs, clock.monotonicMs() - startMs);
    }
    return leastMs;
  }

  async #health(channel: Channel, limitMs?: number): Promise<JsonObject | undefined> {
    if (this.isClosed) return undefined;
    const learned = this.#all.find((member) => !member.isGiven && member.channel.address === channel.address);
    try {
      const health = await this.#access.read(channel, "sys/health", undefined, limitMs);
      if (learned !== undefined) learned.isUntrusted = false;
      return health;
    } catch (thrown) {
      const { error: cause } = this.#access.readFailure(asError(thrown), channel.address);
      if (learned === undefined || learned.isUntrusted || !isUntrusted(cause)) return undefined;
      learned.isUntrusted = true;
      this.onProblem(new DiscoveryError(`the member ${channel.address} is not used: ${cause.message}`, { cause }));
      return undefined;
    }
  }

  /** True if the client watches, makes no calls, and depends on no learned member. */
  #onlyWatches(): boolean {
    return !this.hasCalled && this.hasWatched && this.#given.length === this.#all.length;
  }

  #judge(member: Member<Channel>, health: JsonObject | undefined): void {
    if (this.#isOurs(health)) member.provenMs = this.#parts.clock.monotonicMs();
    else if (this.#clusterId !== undefined) {
      member.isAside = !member.isGiven;
      this.leave(member);
    }
  }

  #isOurs(health: JsonObject | undefined): boolean {
    return serves(health) && health["cluster_id"] === this.#clusterId;
  }

  #arrange(all: readonly Member<Channel>[]): void {
    this.#all = all;
    this.#usable = all.filter(({ isAside }) => !isAside);
    this.#given = all.filter(({ isGiven }) => isGiven);
  }
}

/** True if a response of `sys/health` is that of a node that serves requests. */
export function serves(health: JsonObject | undefined): health is JsonObject {
  if (health?.["sealed"] !== false || health["ha_connection_healthy"] === false) return false;
  return health["data_damaged"] !== true && health["audit_unavailable"] !== true;
}

function noneLearned(given: readonly string[], listed: ReadonlySet<string>): DiscoveryError {
  const announced = [...listed].join(", ") || "none that this client can use";
  return new DiscoveryError(
    `no members were learned: none of the given addresses (${given.join(", ")}) is one that the members announce (${announced}). Give one of those, or set STRONGROOM_DISABLE_DISCOVERY=true if this is a load balancer`,
  );
}
