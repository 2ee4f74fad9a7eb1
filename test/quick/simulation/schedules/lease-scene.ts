/** A stage with read leases. Node 1 leads at first, and node 3 holds a lease. */
import type { PeerMessage } from "@strongroom/cluster";
import { expect } from "vitest";
import { RAISE_VERSION, setReadLeases } from "../replica-settings.ts";
import type { Client, Ticket } from "./client.ts";
import { Stage, type StageOptions } from "./stage.ts";

export const HOLDER = 3;

export class Scene extends Stage {
  readonly writer: Client;
  readonly second: Client;
  readonly reader: Client;
  /** The number of moments at which the reader would have answered alone from an old state. */
  staleReads = 0;

  constructor(options: Partial<StageOptions> & { readonly leases?: boolean } = {}) {
    super({ voters: 3, ...options });
    this.lead(1);
    this.writer = this.client(1).register();
    this.second = this.client(2).register();
    this.reader = this.client(HOLDER).register();
    this.writer.wait(this.writer.propose({ guards: [], mutations: [RAISE_VERSION] }));
    if (options.leases === false) return;
    this.writer.wait(this.set(true));
    this.hold();
  }

  set(enabled: boolean): Ticket {
    return this.writer.propose({ guards: [], mutations: [setReadLeases(enabled)] });
  }

  /** Reads until the client's node has a lease. */
  hold(client = this.reader): void {
    this.until(() => {
      client.read();
      this.pass(5);
      return client.readsAlone();
    }, "the node holds a lease");
  }

  /** Runs until `holds` is true, and counts the stale reads. */
  probe(holds: () => boolean, client = this.reader): void {
    this.until(() => {
      if (client.readsAlone() && client.applied < this.world.oracle.commit) this.staleReads++;
      return holds();
    }, "the schedule continues");
  }

  probeFor(ms: number, client = this.reader): void {
    const end = this.time.now + ms;
    this.probe(() => this.time.now >= end, client);
  }

  /** Writes, and returns the virtual time that the write took. */
  write(writer = this.writer, reader = this.reader): number {
    const start = this.time.now;
    const ticket = writer.put("row", String(start));
    this.probe(() => ticket.outcome !== "open", reader);
    expect(ticket.outcome).toBe("applied");
    return this.time.now - start;
  }

  /** Loses all messages from and to the nodes. The links stay up, so that nothing notices it at once. */
  silence(...ids: number[]): void {
    this.loses = (_, from, to) => ids.includes(from) || ids.includes(to);
  }

  /** Makes node 2 the leader at once. */
  handOver(): void {
    this.writer.transfer(2);
    this.probe(() => this.process(2).replica.status().state === "leader");
  }

  holders(leader = 1): readonly number[] | undefined {
    return this.process(leader).replica.status().readLeases?.holders;
  }

  requests(): number {
    return this.sent.filter(({ message }) => message.type === "lease-request").length;
  }
}

export function isCommitNotice(message: PeerMessage): boolean {
  return message.type === "MsgHeartbeat" || (message.type === "MsgApp" && message.entries.length === 0);
}
