/** Opens and closes sessions with MongoDB. A session has one connection to the primary, and one that watches each member. */
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { invalidField, NetworkError } from "@strongroom/logical";
import { secureContextOf } from "@strongroom/network/tls";
import type { AuthMechanism, Document, MongoClient, MongoClientOptions, TopologyDescription } from "mongodb";
import type { ConnectionSettings, Login } from "../../driver.ts";
import { OwnedSockets } from "../owned-sockets.ts";
import type { SessionKind } from "../session-pool.ts";
import { ADMIN, type MongoTarget } from "./connection-url.ts";

type Library = Pick<typeof import("mongodb"), "MongoClient">;

/** An election takes about 12 seconds. */
const PRIMARY_WAIT_MS = 20_000;
const CONNECT_MS = 10_000;
/** A server that does not answer a check, or the end of a session, is left after this time. */
const SHORT_WAIT_MS = 3000;
/** The options of the URL that the library reads by itself. */
const PASSED = ["appname", "directconnection", "loadbalanced", "replicaset", "srvservicename"];

export interface MongoSession {
  readonly client: MongoClient;
  readonly sockets: OwnedSockets;
}

/** Sends a command to the primary. */
export function command({ client, sockets }: MongoSession, database: string, body: Document): Promise<Document> {
  return sockets.run(() => client.db(database).command(body));
}

export class MongoSessions implements SessionKind<MongoSession> {
  readonly #library: Library;
  readonly #settings: ConnectionSettings;
  readonly #target: MongoTarget;

  constructor(library: Library, settings: ConnectionSettings, target: MongoTarget) {
    this.#library = library;
    this.#settings = settings;
    this.#target = target;
  }

  /** Returns the sessions of a static role's user. */
  as({ username, password, database = this.#target.database }: Login): MongoSessions {
    const options = new Map([...this.#target.options].filter(([name]) => name !== "authmechanism"));
    const target = { ...this.#target, username, password, authSource: database, options };
    return new MongoSessions(this.#library, this.#settings, target);
  }

  async open(signal: AbortSignal): Promise<MongoSession> {
    const client = new this.#library.MongoClient(urlOf(this.#target), optionsOf(this.#settings, this.#target));
    const sockets = new OwnedSockets();
    sockets.onDestroy(() => void client.close().catch(() => undefined));
    client.on("topologyDescriptionChanged", ({ newDescription }) => {
      const failure = failureOf(newDescription);
      // The library goes on with the description after the event, so it is closed only then.
      if (failure !== undefined) queueMicrotask(() => sockets.destroy(failure));
    });
    try {
      await sockets.runUntil(signal, () => client.connect());
      return { client, sockets };
    } catch (error) {
      sockets.destroy();
      throw error;
    }
  }

  /** A session with a former primary is replaced, although the library would soon notice the change. */
  isAlive(session: MongoSession): Promise<boolean> {
    return session.sockets
      .runUntil(AbortSignal.timeout(SHORT_WAIT_MS), () => session.client.db(ADMIN).command({ hello: 1 }))
      .then(
        (reply) => reply["isWritablePrimary"] === true,
        () => false,
      );
  }

  end({ client, sockets }: MongoSession): void {
    const destroy = (): void => sockets.destroy();
    sockets.runUntil(AbortSignal.timeout(SHORT_WAIT_MS), () => client.close()).then(destroy, destroy);
  }

  destroy({ sockets }: MongoSession): void {
    sockets.destroy();
  }
}

/** Settings for TLS turn it on, whatever the URL says. Throws `LogicalError` for certificates that cannot be used. */
export function tlsOptionsOf({ tls, extra }: ConnectionSettings, { isSrv, options }: MongoTarget): MongoClientOptions {
  const pair = extra.get("tls_certificate_key") || undefined;
  const isOn = (name: string): boolean => options.get(name) === "true";
  const isChosen = (options.get("tls") ?? options.get("ssl") ?? String(isSrv)) === "true";
  if (!isChosen && tls === undefined && pair === undefined) return { tls: false };
  const insecure = tls?.skipVerify === true || isOn("tlsinsecure") || isOn("tlsallowinvalidcertificates");
  const own = { cert: pair ?? tls?.certificate, key: pair ?? tls?.privateKey };
  try {
    return {
      tls: true,
      secureContext: secureContextOf({ ca: tls?.ca, ...own, insecure }),
      rejectUnauthorized: !insecure,
      checkServerIdentity: (host: string, certificate: PeerCertificate) =>
        checkServerIdentity(tls?.serverName ?? host, certificate),
    };
  } catch {
    throw invalidField(
      "tls_ca must hold certificates, and tls_certificate_key a certificate and its private key, as PEM",
    );
  }
}

function urlOf({ isSrv, hosts, options }: MongoTarget): string {
  const addresses = hosts.map(({ host, port }) =>
    isSrv ? host : `${host.includes(":") ? `[${host}]` : host}:${port}`,
  );
  const query = [...options].flatMap(([name, value]) =>
    PASSED.includes(name) ? [`${name}=${encodeURIComponent(value)}`] : [],
  );
  return `mongodb${isSrv ? "+srv" : ""}://${addresses.join(",")}/?${query.join("&")}`;
}

function optionsOf(settings: ConnectionSettings, target: MongoTarget): MongoClientOptions {
  const { username, password, authSource, options } = target;
  const authMechanism = options.get("authmechanism") as AuthMechanism | undefined;
  return {
    ...(authMechanism === "MONGODB-X509" ? {} : { auth: { username, password } }),
    ...(authMechanism === undefined ? {} : { authMechanism }),
    authSource,
    ...tlsOptionsOf(settings, target),
    maxPoolSize: 1,
    serverMonitoringMode: "poll",
    connectTimeoutMS: Number(options.get("connecttimeoutms") ?? 0) || CONNECT_MS,
    serverSelectionTimeoutMS: Number(options.get("serverselectiontimeoutms") ?? 0) || PRIMARY_WAIT_MS,
    // Otherwise a variable of the environment turns on a log of the commands.
    mongodbLogComponentSeverities: { default: "off" },
  };
}

/** Returns why waiting for a primary is pointless. The library would wait even if no member can be reached. */
function failureOf({ servers }: TopologyDescription): unknown {
  if ([...servers.keys()].some((address) => address.endsWith(".sock"))) {
    return new NetworkError("the server names a Unix socket as a member of its replica set", { unsent: false });
  }
  const errors = [...servers.values()].map(({ error }) => error);
  return errors.every((error) => error !== null && error.name !== "MongoServerError") ? errors[0] : undefined;
}
