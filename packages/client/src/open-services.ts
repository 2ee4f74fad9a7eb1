/** Assembles a client: channels, session and services. */
import { hostname } from "node:os";
import { nodeBackgroundTimers, nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { Consumer } from "./services/consumer.ts";
import { Database } from "./services/database.ts";
import { Kv } from "./services/kv.ts";
import { Leases } from "./services/leases.ts";
import { Logical } from "./services/logical.ts";
import { Sys } from "./services/sys.ts";
import { Tokens } from "./services/tokens.ts";
import { Transit } from "./services/transit.ts";
import { waitFor } from "./session/context.ts";
import { claimProcessSlot } from "./session/process-slot.ts";
import { Session } from "./session/session.ts";
import { type ClientParts, checkConsumerName, settingsFrom } from "./settings.ts";
import type { TargetAddress } from "./transport/address.ts";
import { Caller } from "./transport/caller.ts";
import { type CallChannel, Channel } from "./transport/channel.ts";
import { type Trust, trustFrom } from "./transport/credentials.ts";
import type { ConnectOptions } from "./types.ts";

/** The longest wait of `connect` for the list of members. */
const DISCOVERY_MS = 1000;

export interface Services {
  addresses(): string[];
  readonly sys: Sys;
  readonly logical: Logical;
  readonly leases: Leases;
  readonly tokens: Tokens;
  kv(mount: string): Kv;
  transit(mount: string): Transit;
  database(mount: string): Database;
  /** Resolves once the cluster knows that the consumer has stopped, or has not answered in time. */
  withdraw(): Promise<void>;
  close(): void;
}

/** `channelTo` replaces the network in a test. */
export async function openServices(
  options: ConnectOptions,
  given: Partial<ClientParts>,
  channelTo?: (address: TargetAddress, trust: Trust) => CallChannel,
): Promise<Services> {
  const { clock = nodeClock, timers = nodeTimers, random = nodeRandom, entropy = nodeEntropy } = given;
  const { auth, signal, onError = (error) => process.emitWarning(error) } = options;
  const settings = settingsFrom(options, given.environment ?? process.env);
  const name =
    options.consumer && checkConsumerName({ ...options.consumer, host: options.consumer.host ?? hostname() });
  const trust = await trustFrom(settings, timers, signal);
  const backgroundTimers = given.timers ?? nodeBackgroundTimers;
  const parts = { clock, timers, backgroundTimers, random };
  const open = (address: TargetAddress): CallChannel =>
    channelTo?.(address, trust) ?? new Channel(address, trust, settings, parts);
  const caller = new Caller({ ...settings, open, isPlain: trust.kind === "insecure" }, parts);
  const context = { ...parts, entropy, deadlineMs: settings.deadlineMs, report: onError };
  const session = new Session(caller, auth ?? settings.token, context, settings.storedToken);
  await session.open({ signal });
  if (settings.discovers && session.token !== undefined) {
    const listed = caller.discover({ token: () => session.token, closed: session.context.closed, report: onError });
    // Until then, a client with one address depends on that node.
    const limits = { signal, deadlineMs: Math.min(DISCOVERY_MS, settings.deadlineMs) };
    if (settings.addresses.length === 1) await waitFor(session.context, listed, limits).catch(() => undefined);
  }
  const consumer = name && new Consumer(session, name, await claimProcessSlot(name));
  const logical = new Logical(session);
  const leases = new Leases(session, logical);
  return {
    addresses: () => caller.addresses,
    sys: new Sys(caller),
    logical,
    leases,
    tokens: new Tokens(session),
    kv: (mount) => new Kv(session, mount, settings.cache, consumer),
    transit: (mount) => new Transit(session, mount),
    database: (mount) => new Database(session, mount, leases, consumer),
    withdraw: async () => consumer?.withdraw(),
    close: () => session.close(),
  };
}
