/** One login of a store or a generator, with the delivery that serves all its ExternalSecrets. */
import { validateHeaderName, validateHeaderValue } from "node:http";
import { Delivery, type LoginMethod } from "@strongroom/delivery";
import { isLinkLocal } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { asError, caOverRemoteHttp, findUnusedCa, type Logger } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { Term } from "../cluster/reconciler.ts";
import type { Source } from "./catalog.ts";
import type { SyncMetrics } from "./external-secrets-metrics.ts";
import { loginOf } from "./login.ts";
import { passwordClient } from "./password/password-source.ts";
import { MAX_INTERVAL_MS } from "./plan.ts";
import { Probe } from "./probe.ts";
import { References } from "./references.ts";
import type { SavedState } from "./saved-state.ts";
import type { Provider } from "./specs.ts";
import type { StoreCas } from "./store-cas.ts";

export interface ConnectionParts {
  readonly term: Term;
  readonly state: SavedState;
  readonly metrics: SyncMetrics;
  readonly overlapMs: number;
  readonly storeCas: StoreCas;
  /** Receives the store or generator whose login has succeeded or failed. */
  readonly onLogin: (source: Source) => void;
  /** Receives the store or generator whose `fault` has changed. */
  readonly onFault: (source: Source) => void;
}

const RECONNECT_MS = 30_000;
const MAX_CHECKS_BETWEEN_LOGINS = 64;

export class Connection {
  readonly id: string;
  readonly source: Source;
  checkIntervalMs = 0;
  /** Each of these is called when the token's permissions have changed. */
  readonly rereaders: Set<() => void> = new Set();
  readonly #parts: ConnectionParts;
  readonly #provider: Provider;
  readonly #references: References;
  readonly #login: LoginMethod | undefined;
  readonly #logger: Logger;
  #tls = { ca: "", cert: "", key: "" };
  #opening: Promise<Delivery> | undefined;
  #delivery: Delivery | undefined;
  #probe: Probe | undefined;
  #announcedFault: string | undefined;
  #announcedWatch: boolean | undefined;
  #watchedAtMs = Number.NEGATIVE_INFINITY;
  #reported = "";
  #checkedAtMs = 0;
  #wasDenied = false;
  #deniedChecks = 0;

  /** `home` is the namespace of the references that name none. Throws `SetupError`. */
  constructor(parts: ConnectionParts, { id, source, home }: { id: string; source: Source; home: string }) {
    const { kind, metadata } = source.object;
    this.id = id;
    this.#parts = parts;
    this.source = source;
    this.#provider = source.provider;
    this.#references = new References(parts.term.api, home);
    this.#login = source.isLocal ? undefined : loginOf(source.provider, this.#references);
    this.#logger = parts.term.logger.child({ kind, namespace: home || undefined, name: metadata.name });
  }

  /** Says why no change arrives, or is undefined if nothing is known to be wrong. */
  get fault(): string | undefined {
    return this.#probe?.fault;
  }

  /** Says whether a watch brings changes. One that reconnects within a check counts. `onFault` reports a new answer. */
  isWatched(): boolean {
    const nowMs = this.#parts.term.clock.monotonicMs();
    if (this.#delivery?.status.watches) this.#watchedAtMs = nowMs;
    this.#announcedWatch = nowMs - this.#watchedAtMs <= Math.max(this.checkIntervalMs, RECONNECT_MS);
    return this.#announcedWatch;
  }

  /** Returns the delivery, which may not have logged in yet. Throws if the certificates cannot be read. */
  open(): Promise<Delivery> {
    this.#opening ??= this.#open().catch((error: unknown) => {
      this.#opening = undefined;
      throw error;
    });
    return this.#opening;
  }

  /** Notes that the server has refused a request for lack of a policy. */
  denied(): void {
    this.#wasDenied = true;
  }

  /** Follows changes to the Secrets and ConfigMaps that the provider names, and to the policies of its role. */
  checkIfDue(): void {
    const nowMs = this.#parts.term.clock.monotonicMs();
    const isDue = nowMs - this.#checkedAtMs >= this.checkIntervalMs;
    void this.#probe?.run(isDue);
    const wasWatched = this.#announcedWatch;
    const hasWatchChanged = wasWatched !== undefined && wasWatched !== this.isWatched();
    if (this.fault !== this.#announcedFault || hasWatchChanged) this.#parts.onFault(this.source);
    this.#announcedFault = this.fault;
    if (this.#delivery === undefined || !isDue) return;
    this.#checkedAtMs = nowMs;
    this.#check(this.#delivery).catch((error: unknown) => this.#report(asError(error)));
  }

  async close(options: { readonly revoke: boolean }): Promise<void> {
    const delivery = await this.#opening?.catch(() => undefined);
    await delivery?.close(options);
  }

  async #check(delivery: Delivery): Promise<void> {
    await this.#readTls();
    const { tokenSecretRef, kubernetes, jwt, gcp, azure } = this.#provider.auth ?? {};
    if (tokenSecretRef && (await this.#references.credential(tokenSecretRef)) !== delivery.token) delivery.logInAgain();
    // A token keeps the policies that it began with. A new login replaces all leases, and may use up a secret ID.
    this.#deniedChecks = this.#wasDenied ? this.#deniedChecks + 1 : 0;
    this.#wasDenied = false;
    const isDue = Number.isInteger(Math.log2(this.#deniedChecks % MAX_CHECKS_BETWEEN_LOGINS));
    if (isDue && (kubernetes ?? jwt ?? gcp ?? azure) !== undefined && delivery.status.leases === 0)
      delivery.logInAgain();
  }

  #report(error: Error): void {
    if (error.message !== this.#reported) this.#logger.warn("a login has a problem", { error });
    this.#reported = error.message;
    this.#parts.onLogin(this.source);
  }

  async #open(): Promise<Delivery> {
    await this.#readTls();
    const { term, state, metrics, overlapMs, onLogin } = this.#parts;
    const { server, namespace, headers, auth } = this.#provider;
    this.#checkedAtMs = term.clock.monotonicMs();
    const { isLocal } = this.source;
    const isSecure = /^https:/i.test(server);
    const { caBundle, caProvider } = this.#provider;
    const unusedCa = findUnusedCa([caOverRemoteHttp({ caBundle, caProvider }, "server", server)]);
    if (unusedCa !== undefined) this.#logger.warn(unusedCa);
    this.#delivery = new Delivery(
      {
        connection: {
          addresses: [server],
          namespace,
          headers,
          ...(isSecure && this.#caCert() !== "" && { caCert: () => this.#caCert() }),
          ...(isSecure &&
            this.#tls.cert !== "" && { clientCert: () => this.#tls.cert, clientKey: () => this.#tls.key }),
        },
        login: this.#login,
        loginNamespace: auth?.namespace,
        state: state.read(this.id),
        save: (text) => state.write(this.id, text),
        overlapMs,
        // Each ExternalSecret sets its own pace.
        pollMs: MAX_INTERVAL_MS,
        onError: (error) => this.#report(error),
        onLoginFailure: () => onLogin(this.source),
        onDiscoveryProblem: (error) => this.#logger.info("not all members can be used", { error }),
        onActivity: ({ kind }) => {
          metrics.requests(kind).add();
          if (kind !== "login") return;
          void this.#probe?.run(false);
          onLogin(this.source);
        },
      },
      // The author of a store must not reach the cloud's metadata service through the controller.
      {
        ...term,
        http: () =>
          isLocal ? passwordClient(term.entropy) : (term.http?.() ?? new HttpClient({ forbids: isLinkLocal })),
      },
    );
    if (isLocal) return this.#delivery;
    const onPermissions = (): void => {
      for (const reread of this.rereaders) reread();
    };
    this.#probe = new Probe({ delivery: this.#delivery, loginNamespace: auth?.namespace, onPermissions });
    return this.#delivery;
  }

  /** The operator's CA for the server counts beside the store's own, and is read anew: a change of it cuts off no store. */
  #caCert(): string {
    return [this.#tls.ca, this.#parts.storeCas(this.#provider.server)].filter((pem) => pem !== "").join("\n");
  }

  async #readTls(): Promise<void> {
    const { caBundle = "", caProvider, tls, auth } = this.#provider;
    const [cert, key] = auth?.cert
      ? [auth.cert.clientCert, auth.cert.secretRef]
      : [tls?.certSecretRef, tls?.keySecretRef];
    const references = this.#references;
    if ((cert === undefined) !== (key === undefined)) throw new SetupError("tls needs certSecretRef and keySecretRef");
    const texts = [caBundle, caProvider === undefined ? "" : await references.text(caProvider.type, caProvider)];
    this.#tls = {
      ca: texts.flatMap((text) => (text === "" ? [] : pemOf(text))).join("\n"),
      cert: cert === undefined ? "" : await references.text("Secret", { ...cert, key: cert.key || "tls.crt" }),
      key: key === undefined ? "" : await references.text("Secret", { ...key, key: key.key || "tls.key" }),
    };
  }
}

/** Throws `SetupError`. */
export function checkHeaders({ headers = {} }: Provider): void {
  for (const [name, value] of Object.entries(headers)) {
    try {
      validateHeaderName(name);
      validateHeaderValue(name, value);
    } catch {
      throw new SetupError(`headers: "${name}" or its value has a character that HTTP does not allow`);
    }
  }
}

/** An authority is PEM, which may be in base64. */
function pemOf(text: string): string {
  const pem = [text, Buffer.from(text, "base64").toString()].find((one) => one.includes("-----BEGIN CERTIFICATE"));
  if (pem === undefined) throw new SetupError("caBundle or caProvider has no certificate in PEM");
  return pem;
}
