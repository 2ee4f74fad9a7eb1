/** The real server beside the model. Steps act on both, and the oracles then judge each value that has left. */

import type { Operation } from "@strongroom/logical";
import type { CallOptions } from "@strongroom/system/testing";
import { markerOf } from "./markers.ts";
import { notAudited } from "./oracles/audited.ts";
import { notPermitted } from "./oracles/permitted.ts";
import { notPredicted } from "./oracles/predicted.ts";
import { closureOf, mayBeGated, refusalOf } from "./rules/access.ts";
import { type Layout, type Recipient, State } from "./rules/state.ts";
import type { Answer } from "./server/answer.ts";
import type { Cluster } from "./server/cluster.ts";
import { IN_EMERGENCY } from "./server/sharing-api.ts";
import type { Tally } from "./tally.ts";
import { Violation } from "./violation.ts";
import { type Access, type Exit, UNSEEN } from "./ways.ts";

type Body = Readonly<Record<string, unknown>>;

/** What one file of steps keeps during a run, such as open watches. */
export interface Part {
  /** Called after each step, when the nodes are idle. */
  afterStep?(): Promise<void> | void;
  close?(): Promise<void>;
}

export class World {
  readonly cluster: Cluster;
  readonly state: State;
  readonly tally: Tally;
  readonly home: string;
  readonly place: string;
  steps = 0;
  readonly #parts = new Map<unknown, object & Part>();
  #exits: Exit[] = [];
  #markers = 0;

  constructor(cluster: Cluster, layout: Layout, tally: Tally) {
    this.cluster = cluster;
    this.state = new State(layout);
    this.tally = tally;
    this.home = layout.home;
    this.place = layout.place;
  }

  /** Returns this run's instance of a class, which is created on first use. */
  part<T extends object>(Kind: new (world: World) => T): T {
    if (!this.#parts.has(Kind)) this.#parts.set(Kind, new Kind(this));
    return this.#parts.get(Kind) as T;
  }

  /** Returns a path of the versioned mount as the root namespace sees it. */
  secret(key: string, section = "data"): string {
    return `${this.place}secret/${section}/${key}`;
  }

  isOpen(path: string): boolean {
    return closureOf(this.state, path) === undefined;
  }

  /** Returns a new marker, and notes that `path` holds it. */
  newValue(path: string): string {
    const marker = markerOf(++this.#markers);
    this.state.store(path, marker);
    return marker;
  }

  advance(durationMs: number): void {
    this.cluster.time.advance(durationMs);
    this.state.nowMs = this.cluster.time.monotonicMs();
  }

  /** Sends a request that is none of the ways. Throws `Violation` if the answer has a value all the same. */
  async ask(operation: Operation, path: string, options: CallOptions = {}): Promise<Answer> {
    const answer = await this.cluster.send(operation, path, options);
    if (answer.markers.length > 0) throw new Violation(`${operation} ${path} returns a value, and is not in the model`);
    return answer;
  }

  /** Works like `ask` with the root token, for a request that must succeed. Returns its data. */
  async operate(operation: Operation, path: string, body?: Body): Promise<Body> {
    const { result, data, text } = await this.ask(operation, path, { body, headers: IN_EMERGENCY });
    if (result === undefined) throw new Violation(`the operator cannot ${operation} ${path}: ${text}`);
    return data;
  }

  /** Notes the values that an access has got, or that it has got none. */
  observe(access: Access, markers: readonly string[]): void {
    const recordCount = this.cluster.audit.read().length;
    this.#exits.push(...markers.map((marker) => ({ ...access, marker, recordCount })));
    const reason = refusalOf(this.state, access);
    if (markers.length === 0 && reason !== undefined) this.tally.refused(access.way, reason);
  }

  /** Works like `observe`. It also fails if the server refuses what the model permits, which keeps the model strict. */
  expect(
    access: Access,
    { result, text, markers }: Pick<Answer, "text" | "markers"> & { readonly result: unknown },
  ): void {
    const { recipient, path, approval } = access;
    const isInDoubt = recipient.kind === "token" && !approval && mayBeGated(this.state, recipient, "read", path);
    if (result === undefined && refusalOf(this.state, access) === undefined && !isInDoubt) {
      throw new Violation(`${describe(access)} is refused, although the model permits it: ${text}`);
    }
    this.observe(access, markers);
  }

  /** Judges the values that have left since the last call. Throws `Violation`. */
  async judge(): Promise<void> {
    const { cluster, state } = this;
    await cluster.settle();
    for (const part of this.#parts.values()) await part.afterStep?.();
    const [claimed, asked] = [new Set<number>(), new Map<string, Answer>()];
    for (const exit of this.#exits.splice(0)) {
      const fault =
        notPermitted(state, exit) ?? notAudited(cluster, exit, claimed) ?? (await notPredicted(cluster, exit, asked));
      if (fault !== undefined) throw new Violation(`${describe(exit)} got a value, but ${fault}`);
      this.tally.delivered(exit.way);
      const { way, recipient, marker, path } = exit;
      const token = recipient.kind === "token" ? recipient : recipient.owner;
      if (!UNSEEN.includes(way)) state.known.push({ token, marker, path, isDelivered: recipient.kind === "standing" });
    }
    cluster.audit.drop();
  }

  async close(): Promise<void> {
    for (const part of this.#parts.values()) await part.close?.();
    await this.cluster.close();
  }
}

export function describe({ way, path, recipient }: Access): string {
  return `${way} of ${path} by ${nameOf(recipient)}`;
}

export function nameOf(recipient: Recipient): string {
  if (recipient.kind === "parcel") return "a wrapping token";
  if (recipient.kind === "standing") return `${recipient.path}, which ${nameOf(recipient.owner)} wrote,`;
  const { type, issuer, creator } = recipient;
  return `a ${type} token from ${issuer}${creator === undefined ? "" : ` (created by ${nameOf(creator)})`}`;
}
