import { DatabaseService, type DatabaseCredentials as WireCredentials } from "@strongroom/proto";
import { present } from "@strongroom/runtime";
import type { Session } from "../session/session.ts";
import type { CallOptions, Leased } from "../types.ts";
import type { Consumer } from "./consumer.ts";
import { leaseFrom } from "./convert.ts";

/** Fields that the role's credential type does not use are empty. */
export interface DatabaseCredentials {
  /** The name of the database user. */
  readonly username: string;
  /** The user's password. */
  readonly password: string;
  /** The user's private key, in PEM. */
  readonly privateKey: string;
  /** The user's certificate, in PEM. */
  readonly clientCertificate: string;
}

/** Credentials from one mount of the database engine. */
export class Database {
  readonly #session: Session;
  readonly #mount: string;
  readonly #consumer: Consumer | undefined;

  /** @internal */
  constructor(session: Session, mount: string, consumer?: Consumer) {
    this.#consumer = consumer;
    this.#session = session;
    this.#mount = mount;
  }

  /** Creates a user for a short job. Its lease is not renewed; `leases.keep` does that. */
  async credentials(role: string, options: CallOptions = {}): Promise<Leased<DatabaseCredentials>> {
    const request = { mount: this.#mount, role };
    const response = await this.#session.call(DatabaseService.method.generateCredentials, request, options);
    return { data: credentialsFrom(response.credentials), lease: leaseFrom(response.lease) };
  }

  /** The current credentials of a static role, and the time until their next rotation. */
  async staticCredentials(
    role: string,
    options: CallOptions = {},
  ): Promise<{ data: DatabaseCredentials; ttlSeconds: number }> {
    const request = { mount: this.#mount, role };
    const response = await this.#session.call(DatabaseService.method.getStaticCredentials, request, options);
    const data = credentialsFrom(response.credentials);
    const path = `${this.#mount.replace(/\/$/, "")}/static-creds/${role}`;
    this.#consumer?.usesCredential(path, data.username, data.password || data.privateKey);
    return { data, ttlSeconds: Number(response.ttlSeconds) };
  }
}

function credentialsFrom(message: WireCredentials | undefined): DatabaseCredentials {
  const { username, password, privateKey, clientCertificate } = present(message, "the response has credentials");
  return { username, password, privateKey, clientCertificate };
}
