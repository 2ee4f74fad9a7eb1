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
import { Session } from "./session/session.ts";
import { type ClientParts, checkConsumerName, settingsFrom } from "./settings.ts";
import { Caller } from "./transport/caller.ts";
import { Channel } from "./transport/channel.ts";
import { trustFrom } from "./transport/credentials.ts";
import type { ConnectOptions } from "./types.ts";

export interface Services {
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

export async function openServices(options: ConnectOptions, given: Partial<ClientParts>): Promise<Services> {
  const { clock = nodeClock, timers = nodeTimers, random = nodeRandom, entropy = nodeEntropy } = given;
  const { auth, signal, onError = (error) => process.emitWarning(error) } = options;
  const settings = settingsFrom(options, given.environment ?? process.env);
  const name =
    options.consumer && checkConsumerName({ ...options.consumer, host: options.consumer.host ?? hostname() });
  const trust = await trustFrom(settings, timers, signal);
  const backgroundTimers = given.timers ?? nodeBackgroundTimers;
  const channels = settings.addresses.map(
    (address) => new Channel(address, trust, settings, { clock, timers, backgroundTimers }),
  );
  const caller = new Caller({ ...settings, channels }, { clock, timers, random });
  const session = new Session(caller, auth ?? settings.token, {
    clock,
    timers,
    backgroundTimers,
    random,
    entropy,
    deadlineMs: settings.deadlineMs,
    report: onError,
  });
  await session.open({ signal });
  const consumer = name && new Consumer(session, name);
  const logical = new Logical(session);
  return {
    sys: new Sys(caller),
    logical,
    leases: new Leases(session, logical),
    tokens: new Tokens(session),
    kv: (mount) => new Kv(session, mount, settings.cache, consumer),
    transit: (mount) => new Transit(session, mount),
    database: (mount) => new Database(session, mount, consumer),
    withdraw: async () => consumer?.close({ withdraw: true }),
    close: () => session.close(),
  };
}
