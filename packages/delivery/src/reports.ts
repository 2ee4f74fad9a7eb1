/** Reports the versions that subscriptions have delivered, under the name of each one's consumer. */
import {
  type ApiRequest,
  type ConsumerName,
  type HeldSecret,
  type HttpSession,
  type JsonObject,
  Reporter,
} from "@strongroom/client/http";
import { valueDigest } from "@strongroom/json/digest";
import { sleep } from "@strongroom/runtime";
import type { DeliveryOptions, Secret } from "./types.ts";

interface Wanted {
  readonly request: Pick<ApiRequest, "path" | "query">;
  readonly watched?: { readonly complete: boolean } | undefined;
  readonly folder?: { readonly path: string } | undefined;
}

type Versions = ReadonlyMap<{ readonly wanted: Wanted }, { readonly secret: Secret | undefined } | undefined>;

/** A program that ends sooner causes no renewal. */
const KEEP_TOKEN_AFTER_MS = 2000;

export class Reports {
  readonly #session: HttpSession;
  readonly #options: Pick<DeliveryOptions, "consumer" | "follows">;
  readonly #byName = new Map<string, Reporter>();
  /** The paths that each subscription has reported. */
  readonly #paths = new Map<object, readonly string[]>();

  constructor(session: HttpSession, options: Pick<DeliveryOptions, "consumer" | "follows">) {
    this.#options = options;
    this.#session = session;
  }

  get isActive(): boolean {
    return this.#paths.size > 0;
  }

  /** The name for a read that these subscriptions share. It has none if one of them will not report the value. */
  nameOfRead(subscriptions: Iterable<{ readonly reportAs: ConsumerName | undefined }>): ConsumerName | undefined {
    const names = Array.from(subscriptions, ({ reportAs }) => reportAs ?? this.#options.consumer);
    return names.includes(undefined) ? undefined : (names[0] ?? this.#options.consumer);
  }

  /** Replaces all that `subscription` has reported. */
  set(subscription: object, reportAs: ConsumerName | undefined, delivered: readonly HeldSecret[]): void {
    const name = reportAs ?? this.#options.consumer;
    if (name === undefined) return;
    // A subscription may read two versions of one secret. The older one comes last, and so counts. So does a kept one.
    const secrets = delivered.toSorted(
      (a, b) => Number(a.kept === true) - Number(b.kept === true) || (b.version ?? 0) - (a.version ?? 0),
    );
    const held = new Map(secrets.map((secret) => [secret.path, secret]));
    for (const path of new Set([...(this.#paths.get(subscription) ?? []), ...held.keys()])) {
      this.#reporterOf(name).hold(subscription, path, held.get(path));
    }
    if (held.size > 0) this.#paths.set(subscription, [...held.keys()]);
    else if (this.#paths.delete(subscription)) this.#dropIdle();
  }

  /** Forgets a subscription whose target keeps its values, and leaves its reports to expire. */
  abandon(subscription: object, reportAs: ConsumerName | undefined): void {
    const name = reportAs ?? this.#options.consumer;
    for (const path of this.#paths.get(subscription) ?? [])
      if (name) this.#reporterOf(name).abandon(subscription, path);
    this.#paths.delete(subscription);
  }

  repeat(): void {
    for (const reporter of this.#byName.values()) reporter.repeat();
  }

  async close(options: Parameters<Reporter["close"]>[0]): Promise<void> {
    await Promise.all([...this.#byName.values()].map((reporter) => reporter.close(options)));
  }

  #reporterOf(name: ConsumerName): Reporter {
    const key = JSON.stringify([name.host, name.instance]);
    const reporter =
      this.#byName.get(key) ??
      new Reporter(this.#session, name, async (path, data, options) => {
        const { body } = await this.#session.call({ method: "POST", path, data, consumer: name }, options);
        const answer = (body["data"] ?? {}) as JsonObject;
        if (this.#options.follows === false && answer["refresh_seconds"] !== 0) this.#keepToken();
        return answer;
      });
    this.#byName.set(key, reporter);
    return reporter;
  }

  /** A report that is not withdrawn stays, so the token must last as long as the values are in use. */
  #keepToken(): void {
    const { timers, closed } = this.#session.context;
    void sleep(timers, KEEP_TOKEN_AFTER_MS, closed).then(() => closed.aborted || this.#session.keepAlive());
  }

  #dropIdle(): void {
    for (const [key, reporter] of this.#byName) {
      if (!reporter.isIdle) continue;
      this.#byName.delete(key);
      void reporter.close({ withdraw: false });
    }
  }
}

export function reportsOf(versions: Versions): readonly HeldSecret[] {
  return [...versions].flatMap(([{ wanted }, version]) =>
    wanted.folder ? { path: wanted.folder.path } : (version?.secret?.report ?? []),
  );
}

/** Undefined unless the response has the value of a KV secret or a static role. */
export function heldIn({ request, watched }: Wanted, secret: Secret): HeldSecret | undefined {
  if (watched === undefined || request.query?.["list"] !== undefined) return undefined;
  const [{ path }, { data, kvVersion }] = [request, secret];
  if (kvVersion === 1) return { path, digest: valueDigest(data) };
  if (kvVersion === 2) {
    const { version, created_time: time } = (data["metadata"] ?? {}) as JsonObject;
    return watched.complete && typeof version === "number" ? { path, version, time: textOf(time) } : undefined;
  }
  const digest = valueDigest(data["password"] ?? data["rsa_private_key"] ?? "");
  return { path, username: textOf(data["username"]), time: textOf(data["last_vault_rotation"]), digest };
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}
