import { DatabaseService, type DatabaseCredentials as WireCredentials } from "@strongroom/proto";
import { present } from "@strongroom/runtime";
import type { Session } from "../session/session.ts";
import type { CallOptions, DatabaseCredentials, Leased } from "../types.ts";
import { delayMs } from "./arguments.ts";
import type { Consumer } from "./consumer.ts";
import { leaseFrom } from "./convert.ts";
import type { Leases } from "./leases.ts";
import { redactedCredentials } from "./redaction.ts";
import { type RotatedCredentials, Rotating, type RotatingOptions, type Rotation } from "./rotating.ts";
import { StaticRotation } from "./static-rotation.ts";
import { watchSecrets } from "./watch.ts";

const OVERLAP_MS = 60_000;

/** Credentials from one mount of the database engine. */
export class Database {
  readonly #session: Session;
  readonly #mount: string;
  readonly #leases: Leases;
  readonly #consumer: Consumer | undefined;

  /** @internal */
  constructor(session: Session, mount: string, leases: Leases, consumer?: Consumer) {
    this.#leases = leases;
    this.#consumer = consumer;
    this.#session = session;
    this.#mount = mount;
  }

  /** Creates a user for a short job. Its lease is not renewed; `rotating` does that. */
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
    const response = await this.#readStatic(role, options);
    this.#consumer?.usesCredential(this.#mount, role, response.data);
    return response;
  }

  /**
   * Creates a user and renews its lease. It creates the next user before the lease or the client's token ends, and after a
   * revocation. The previous lease is revoked after the overlap, unless it expires earlier.
   */
  async rotating(role: string, options: RotatingOptions = {}): Promise<Rotating> {
    const { overlapMs = OVERLAP_MS, deadlineMs, onRotate } = options;
    const issue = async (): Promise<Leased<RotatedCredentials>> => {
      // No signal ends this request: `close` waits for it, so that it can revoke the lease.
      const { data, lease } = await this.credentials(role, { deadlineMs });
      return { data: redactedCredentials({ ...data, lease }), lease };
    };
    const kept = await this.#leases.keepIssued(issue, {
      ...options,
      overlapMs,
      onRotate: ({ data }) => onRotate?.(data),
    });
    const rotation: Rotation = {
      current: () => kept.current.data,
      rotate: (limits) => kept.rotate(limits),
      check: (limits) => kept.check(limits),
      close: (limits) => kept.close(limits),
    };
    return new Rotating(rotation, this.#session.context.report);
  }

  /**
   * Follows the rotations of a static role with a watch. A consumer reports the previous credential until the overlap has
   * passed, so a role with two users and `wait_for_consumers` leaves it valid that long.
   */
  async rotatingStatic(role: string, options: RotatingOptions = {}): Promise<Rotating> {
    const { overlapMs = OVERLAP_MS, deadlineMs, onRotate } = options;
    const { context } = this.#session;
    const rotation: Rotation = new StaticRotation(context, {
      overlapMs: delayMs(overlapMs, "overlapMs"),
      onRotate,
      read: (signal) => this.#readStatic(role, { deadlineMs, signal }),
      watch: (signal) => watchSecrets(this.#session, { mount: this.#mount, path: role, signal, inBackground: true }),
      onUse: (oldest) => this.#consumer?.usesCredential(this.#mount, role, oldest, rotation),
    });
    try {
      await rotation.rotate({ signal: options.signal });
    } catch (error) {
      rotation.close({}).catch(context.report);
      throw error;
    }
    return new Rotating(rotation, context.report);
  }

  async #readStatic(role: string, options: CallOptions): Promise<{ data: DatabaseCredentials; ttlSeconds: number }> {
    const request = { mount: this.#mount, role };
    const response = await this.#session.call(DatabaseService.method.getStaticCredentials, request, options);
    return { data: credentialsFrom(response.credentials), ttlSeconds: Number(response.ttlSeconds) };
  }
}

function credentialsFrom(message: WireCredentials | undefined): DatabaseCredentials {
  const { username, password, privateKey, clientCertificate } = present(message, "the response has credentials");
  return redactedCredentials({ username, password, privateKey, clientCertificate });
}
