/** Spreads watching clients over several processes, and collects what they have seen. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";

/** The watched secret, which does not exist when the clients connect. */
export const SECRET = "fleet/config";

interface Connect {
  readonly addresses: readonly string[];
  readonly caCert: string;
  /** One for each client. */
  readonly tokens: readonly string[];
}

export type Command =
  | ({ readonly type: "connect" } & Connect)
  | { readonly type: "report" }
  | { readonly type: "await"; readonly version: number; readonly clients: number; readonly untilMs: number };

export interface Report {
  /** When each client that has seen the awaited version saw it, by `sharedClockMs`. */
  readonly seenMs: readonly number[];
  /** Counts since the start, by kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** The TLS handshakes that were begun since the start. */
  readonly handshakes: number;
}

/** The machine's monotonic clock, which is the same in all processes. */
export function sharedClockMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export class Watchers {
  readonly #processes: { readonly child: ChildProcess; readonly exited: Promise<unknown>; clients: number }[];

  /** `library` is the specifier of the client library's module. */
  constructor(processes: number, library: string) {
    this.#processes = Array.from({ length: processes }, () => {
      const child = fork(new URL("./watcher-process.ts", import.meta.url), [library]);
      return { child, exited: once(child, "exit"), clients: 0 };
    });
  }

  get pids(): readonly number[] {
    return this.#processes.map(({ child }) => Number(child.pid));
  }

  /** Resolves when every client has received the first message of its watch. */
  async connect({ tokens, ...cluster }: Connect): Promise<void> {
    await Promise.all(
      this.#processes.map((watcher, index) => {
        const own = tokens.filter((_, client) => client % this.#processes.length === index);
        watcher.clients += own.length;
        return ask(watcher, { type: "connect", ...cluster, tokens: own });
      }),
    );
  }

  /** Resolves when all clients have seen the version, or after the timeout. */
  async awaitVersion(version: number, timeoutMs: number): Promise<Omit<Report, "handshakes">> {
    const untilMs = sharedClockMs() + timeoutMs;
    const reports = await Promise.all(
      this.#processes.map((watcher) => ask(watcher, { type: "await", version, clients: watcher.clients, untilMs })),
    );
    const faults: Record<string, number> = {};
    for (const [kind, count] of reports.flatMap((report) => Object.entries(report.faults))) {
      faults[kind] = (faults[kind] ?? 0) + count;
    }
    return { seenMs: reports.flatMap(({ seenMs }) => seenMs), faults };
  }

  async handshakes(): Promise<number> {
    const reports = await Promise.all(this.#processes.map((watcher) => ask(watcher, { type: "report" })));
    return reports.reduce((sum, { handshakes }) => sum + handshakes, 0);
  }

  async close(): Promise<void> {
    for (const { child } of this.#processes) child.kill();
    await Promise.all(this.#processes.map(({ exited }) => exited));
  }
}

async function ask(
  { child, exited }: { readonly child: ChildProcess; readonly exited: Promise<unknown> },
  command: Command,
): Promise<Report> {
  child.send(command);
  const message = await Promise.race([once(child, "message"), exited.then(() => undefined)]);
  if (message === undefined) throw new Error("a process of watchers has ended");
  return message[0] as Report;
}
