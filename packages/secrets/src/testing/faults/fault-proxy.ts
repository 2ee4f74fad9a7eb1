/** A proxy on 127.0.0.1 that records the calls to another system, and injects a fault at one of them. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout } from "node:timers";
import { nodeClock } from "@strongroom/runtime/node";
import { afterAll, beforeAll } from "vitest";

/**
 * The system does not get a call that meets `throttling`, `server error` or `cut`. It does get one that meets `late server
 * error`, `lost answer` or `hang`. A fault that is `lasting` also meets each later call of the operation.
 *
 * A `late credential` is one that the call issues, and that the system refuses for ten seconds. An `unknown credential` is the
 * configured one, which it accepts only after the operation. A key that `only decrypts` refuses each encryption.
 */
export type FaultKind =
  | "throttling"
  | "server error"
  | "late server error"
  | "cut"
  | "lost answer"
  | "stale read"
  | "late credential"
  | "unknown credential"
  | "only decrypts"
  | "hang";

export interface Fault {
  readonly kind: FaultKind;
  readonly isLasting?: true;
}

interface Call {
  readonly name: string;
  /** The faults that the call can meet. */
  readonly faults: readonly Fault[];
}

/** The call with the index `at` meets the fault. */
export interface Plan {
  readonly at: number;
  readonly fault: Fault;
}

export const LATE_MS = 10_000;

export abstract class FaultProxy {
  port = 0;
  /** The calls since `arm`. */
  calls: Call[] = [];
  /** Whether a call has met the fault. */
  isHit = false;
  /** Until this monotonic time the system refuses a late credential. */
  lateUntilMs = 0;
  /** Is awaited before the first such refusal. */
  whileLate: (() => Promise<unknown>) | undefined;
  /** The connections that wait for an answer which never comes. */
  readonly hanging: Set<Socket> = new Set();
  readonly #sockets = new Set<Socket>();
  #plan: Plan | undefined;
  #postponed: (() => unknown) | undefined;

  /** Call it at the top of a test file or of a `describe`. */
  constructor() {
    let server: Server;
    beforeAll(async () => {
      server = this.createServer().on("connection", (socket: Socket) => {
        this.#sockets.add(socket.on("error", () => undefined));
        socket.on("close", () => {
          this.#sockets.delete(socket);
          this.hanging.delete(socket);
        });
      });
      await once(server.listen(0, "127.0.0.1"), "listening");
      this.port = (server.address() as AddressInfo).port;
    });
    afterAll(() => {
      server.close();
      this.cut();
    });
  }

  /** Begins a trial, whose stale reads show only its own past. */
  reset(): void {}

  /** Records the calls from now on. */
  arm(plan?: Plan): void {
    [this.#plan, this.calls, this.isHit] = [plan, [], false];
  }

  async disarm(): Promise<void> {
    [this.#plan, this.lateUntilMs] = [undefined, 0];
    for (const socket of this.hanging) socket.destroy();
    this.hanging.clear();
    await this.catchUp();
  }

  /** Records a call that a test has intercepted. Returns true if it meets the fault, at whose end `change` then runs. */
  postpones(kind: "late credential" | "unknown credential", change: () => unknown): boolean {
    if (this.#postponed || !this.meet({ name: kind, faults: [{ kind, isLasting: true }] })) return false;
    if (kind === "late credential") this.lateUntilMs = nodeClock.monotonicMs() + LATE_MS;
    this.#postponed = change;
    return true;
  }

  /** Lets the other client in while a credential is late, and makes the postponed change afterwards. */
  protected async catchUp(): Promise<void> {
    const [whileLate, change] = [this.whileLate, this.#postponed];
    if (nodeClock.monotonicMs() < this.lateUntilMs) {
      this.whileLate = undefined;
      await whileLate?.();
    } else if (this.#plan?.fault.kind !== "unknown credential") {
      this.#postponed = undefined;
      await change?.();
    }
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  protected abstract createServer(): Server;

  /** Records a call, and returns the fault that it meets. */
  protected meet(call: Call): FaultKind | undefined {
    const index = this.calls.push(call) - 1;
    if (this.#plan === undefined) return undefined;
    const { at, fault } = this.#plan;
    if (index < at || (index > at && !fault.isLasting) || !call.faults.some(({ kind }) => kind === fault.kind))
      return undefined;
    this.isHit = true;
    return fault.kind;
  }
}

const STREAM_FAULTS: readonly Fault[] = [
  { kind: "cut" },
  { kind: "cut", isLasting: true },
  { kind: "lost answer" },
  { kind: "hang" },
];

/** The proxy of a database or a directory. A call is what the client sends between two messages of the server. */
export class StreamProxy extends FaultProxy {
  /** A call is passed on when this has resolved. */
  beforeCall: (data: Buffer) => Promise<unknown> | undefined = () => undefined;
  /** Returns the answer to a call that the system is not to get. */
  intercept: (data: Buffer) => Buffer | undefined = () => undefined;
  /** The real time that a hang takes at least, for a server whose own timers matter. */
  minHangMs = 0;
  readonly #system: { readonly port: number };

  constructor(system: { readonly port: number }) {
    super();
    this.#system = system;
  }

  /** The last messages of earlier connections are no calls of the operation. */
  override arm(plan?: Plan): void {
    this.cut();
    super.arm(plan);
  }

  protected createServer(): Server {
    return createServer({ noDelay: true }, (client) => this.#join(client));
  }

  #join(client: Socket): void {
    const system = connect({ port: this.#system.port, host: "127.0.0.1", noDelay: true }).on("error", () => undefined);
    let isAsking = false;
    let fault: FaultKind | undefined;
    let passed: Promise<unknown> = this.catchUp();
    client.on("close", () => void passed.then(() => system.destroy()));
    system.on("close", () => client.destroy());
    client.on("data", (data: Buffer) => {
      const answer = this.intercept(data);
      if (answer !== undefined) return void client.write(answer);
      const words = data.toString("latin1").match(/[a-z_]{4,24}/gi) ?? [];
      if (!isAsking) fault ??= this.meet({ name: words.slice(0, 3).join(" "), faults: STREAM_FAULTS });
      isAsking = true;
      if (fault === "cut") client.destroy();
      else passed = passed.then(() => this.beforeCall(data)).then(() => system.write(data));
    });
    system.on("data", (data: Buffer) => {
      isAsking = false;
      if (fault === "lost answer") client.destroy();
      else if (fault === "hang") setTimeout(() => client.destroyed || this.hanging.add(client), this.minHangMs);
      else client.write(data);
    });
  }
}
