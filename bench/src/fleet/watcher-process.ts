/** A process with many instances of the client library, each with its own token and connection, that watch one secret. */
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import tls from "node:tls";
import type { StrongroomClient } from "@strongroom/client";
import type { Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { inParallel } from "../in-parallel.ts";
import { type Command, type Report, SECRET, sharedClockMs } from "./watchers.ts";

const POLL_MS = 50;

/** The times at which the clients saw each version. */
const seenMs = new Map<number, number[]>();
const faults: Record<string, number> = {};

let handshakes = 0;
tls.connect = new Proxy(tls.connect, {
  apply(connect, self, args) {
    handshakes++;
    return Reflect.apply(connect, self, args) as unknown;
  },
});
const library = import(String(process.argv[2])) as Promise<{ readonly StrongroomClient: typeof StrongroomClient }>;

let turn: Promise<void> = Promise.resolve();
/**
 * Runs the timers of one client in each turn of the event loop. Clients on machines of their own do not block each other,
 * whereas a thousand reconnects in one turn would make the keepalives of all others in this process time out.
 */
const timers: Timers = {
  ...nodeTimers,
  after(delayMs, callback) {
    let cancelled = false;
    const cancel = nodeTimers.after(delayMs, () => {
      turn = turn.then(() => setImmediate()).then(() => (cancelled ? undefined : callback()));
    });
    return () => {
      cancelled = true;
      cancel();
    };
  },
};

process.on("message", (command: Command) => void obey(command).then((report) => process.send?.(report)));
process.on("disconnect", () => process.exit());

async function obey(command: Command): Promise<Report> {
  if (command.type === "connect") {
    const { tokens, addresses, caCert } = command;
    const { StrongroomClient: Client } = await library;
    await inParallel(tokens.length, async (index) => {
      const client = await Client.connect({ addresses, caCert, token: tokens[index] }, { timers });
      await new Promise<void>((connected) => void watch(client, connected));
    });
  }
  if (command.type !== "await") return { seenMs: [], faults, handshakes };
  const { version, clients, untilMs } = command;
  while ((seenMs.get(version)?.length ?? 0) < clients && sharedClockMs() < untilMs) await sleep(POLL_MS);
  return { seenMs: seenMs.get(version) ?? [], faults, handshakes };
}

/** Calls `connected` at the first message, or if the watch fails before that. */
async function watch(client: StrongroomClient, connected: () => void): Promise<void> {
  let version = 0;
  try {
    for await (const event of client.kv("secret").watch(SECRET)) {
      connected();
      if (event.type === "resync") count("resync");
      if (event.type !== "put") continue;
      if (event.version !== version + 1) count(event.version > version ? "skipped change" : "repeated change");
      if (event.version <= version) continue;
      version = event.version;
      if (!seenMs.has(version)) seenMs.set(version, []);
      seenMs.get(version)?.push(sharedClockMs());
    }
  } catch (error) {
    count(`watch ended: ${String(error)}`);
    connected();
  }
}

function count(fault: string): void {
  faults[fault] = (faults[fault] ?? 0) + 1;
}
