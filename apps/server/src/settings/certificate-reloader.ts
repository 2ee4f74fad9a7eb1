/**
 * Keeps the certificates of running listeners current: files are read again when they change and on request, and the
 * node's own certificates are renewed. If a new certificate cannot be used, the listener keeps the old one, and a condition
 * is open until the files are mended.
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatHostPort } from "@strongroom/cluster/node";
import { coversHost, dateProblem, lostNames, renewalProblem } from "@strongroom/network/listener-tls";
import {
  asError,
  type Cancel,
  type Metrics,
  type NodeCondition,
  orUndefined,
  type RuntimeParts,
} from "@strongroom/runtime";
import type { ListenerConfig } from "../config/index.ts";
import type { ReadTls, TlsSettings } from "./listener-tls.ts";
import { CERTIFICATE_NAME_LOST, CERTIFICATE_REFUSED } from "./reload-conditions.ts";
import type { NodeSettings } from "./settings.ts";
import { SettingsError } from "./settings-error.ts";

/** The TLS settings of the listeners, in the order of the configuration. A listener without TLS has undefined. */
export interface ListenerCertificates {
  readonly listeners: readonly (TlsSettings | undefined)[];
  readonly grpcListeners: readonly (TlsSettings | undefined)[];
}

export interface CertificateReloaderParts extends RuntimeParts {
  readonly config: { readonly listeners: readonly ListenerConfig[]; readonly grpcListeners: readonly ListenerConfig[] };
  readonly apiAddress: string;
  readonly dataDirectory: string;
  readonly current: ListenerCertificates;
  readonly read: ReadTls;
  /** Gets all certificates whenever one of them has changed. */
  readonly apply: (certificates: ListenerCertificates) => void;
  readonly metrics: Metrics;
}

interface Watched {
  readonly config: ListenerConfig;
  tls: TlsSettings | undefined;
  /** The error of the last attempt to read the files. */
  problem: string | undefined;
  isLogged: boolean;
}

/** The chain is outside its dates, and the listener has no better one. */
class ServedAnywayError extends SettingsError {}

const RENEWAL_CHECK_MS = 3_600_000;

/** Returns the settings with other certificates. */
export function withCertificates(
  settings: NodeSettings,
  { listeners, grpcListeners }: ListenerCertificates,
): NodeSettings {
  return {
    ...settings,
    listeners: settings.listeners.map((listener, i) => ({ ...listener, tls: listeners[i] })),
    grpcListeners: settings.grpcListeners.map((listener, i) => ({ ...listener, tls: grpcListeners[i] })),
  };
}

export class CertificateReloader {
  readonly #parts: CertificateReloaderParts;
  readonly #listeners: readonly Watched[];
  readonly #grpcListeners: readonly Watched[];
  readonly #refused: NodeCondition;
  readonly #nameLost: NodeCondition;
  #cancels: readonly Cancel[] = [];

  constructor(parts: CertificateReloaderParts) {
    this.#parts = parts;
    const { config, current } = parts;
    this.#listeners = config.listeners.map((listener, i) => watched(listener, current.listeners[i]));
    this.#grpcListeners = config.grpcListeners.map((listener, i) => watched(listener, current.grpcListeners[i]));
    this.#refused = parts.metrics.condition(CERTIFICATE_REFUSED, parts.clock);
    this.#nameLost = parts.metrics.condition(CERTIFICATE_NAME_LOST, parts.clock);
    this.#nameLost.set([]);
  }

  get current(): ListenerCertificates {
    return {
      listeners: this.#listeners.map(({ tls }) => tls),
      grpcListeners: this.#grpcListeners.map(({ tls }) => tls),
    };
  }

  /** Reports a certificate that is outside its dates at the start, and begins to check for changed files. */
  start(): void {
    this.reload();
    const byInterval = Map.groupBy([...this.#listeners, ...this.#grpcListeners], ({ config }) => intervalOf(config));
    this.#cancels = [...byInterval].flatMap(([everyMs, listeners]) =>
      everyMs === undefined ? [] : [this.#parts.timers.every(everyMs, () => this.#reload(listeners, false))],
    );
  }

  /** Reads all files again now. False if a listener cannot use its files. */
  reload(): boolean {
    const listeners = [...this.#listeners, ...this.#grpcListeners];
    this.#reload(listeners, true);
    return listeners.every(({ problem }) => problem === undefined);
  }

  close(): void {
    for (const cancel of this.#cancels) cancel();
  }

  #reload(listeners: readonly Watched[], isAsked: boolean): void {
    const changed = listeners.filter((listener) => this.#refresh(listener, isAsked));
    if (changed.length > 0) this.#parts.apply(this.current);
  }

  /** True if the listener's certificates have changed. */
  #refresh(listener: Watched, isAsked: boolean): boolean {
    const before = listener.tls;
    try {
      const read = this.#parts.read(listener.config);
      // The node's own certificates come from members, whose clocks may differ.
      if (typeof listener.config.tls === "string" || before === undefined || read === undefined) listener.tls = read;
      else this.#take(listener, { before, read, certFile: listener.config.tls.certFile });
      listener.problem = undefined;
      this.#refused.clear(formatHostPort(listener.config));
    } catch (thrown) {
      this.#failed(listener, asError(thrown), isAsked);
    }
    const { tls } = listener;
    if (tls?.certPem === before?.certPem && tls?.clientCaPem === before?.clientCaPem) return false;
    const what = tls?.certPem === before?.certPem ? "new client CAs" : "a new certificate";
    this.#parts.logger.info(`a listener has ${what}`, { listener: formatHostPort(listener.config) });
    return true;
  }

  /** Throws for a chain that is outside its dates. The clients' CAs change in any case, because one may be compromised. */
  #take(
    listener: Watched,
    files: { readonly before: TlsSettings; readonly read: TlsSettings; readonly certFile: string },
  ): void {
    const { before, read, certFile } = files;
    const nowMs = this.#parts.clock.wallMs();
    const chains = { current: before.certPem, next: read.certPem };
    const isRefused = renewalProblem(chains, nowMs) !== undefined;
    listener.tls = isRefused ? { ...before, clientCaPem: read.clientCaPem } : read;
    if (!isRefused) this.#compareNames(formatHostPort(listener.config), chains);
    const problem = dateProblem(read.certPem, nowMs);
    if (problem === undefined) return;
    throw new (isRefused ? SettingsError : ServedAnywayError)(`tls_cert_file ${certFile}: ${problem}`);
  }

  /** A name may be dropped on purpose. Members and clients need that of `api_addr`. */
  #compareNames(listener: string, chains: { readonly current: string; readonly next: string }): void {
    const names = lostNames(chains);
    if (names.length > 0)
      this.#parts.logger.warn("a listener's new certificate lacks names of the previous one", {
        listener,
        names: names.join(", "),
      });
    const host = URL.parse(this.#parts.apiAddress)?.hostname;
    if (host === undefined) return;
    // After a restart, only a file says that an earlier certificate had the name. Its first format is `name-lost`.
    const fileOf = (prefix: string): string => join(this.#parts.dataDirectory, `${prefix}-${listener}-${host}`);
    const hadName =
      coversHost(chains.current, host) || existsSync(fileOf("name-held")) || existsSync(fileOf("name-lost"));
    const hasName = coversHost(chains.next, host);
    if (hadName && !hasName) this.#nameLost.raise({ name: listener, detail: `it lacks ${host}` });
    else this.#nameLost.clear(listener);
    // A full disk is no fault of the certificate, and the next check tries again.
    if ((hadName || hasName) && !existsSync(fileOf("name-held")))
      orUndefined(() => writeFileSync(fileOf("name-held"), ""));
  }

  /**
   * A renewal replaces certificate and key one after the other, so an error is only reported if the next check finds it
   * again.
   */
  #failed(listener: Watched, error: Error, isAsked: boolean): void {
    const isNew = error.message !== listener.problem;
    if (isNew) listener.isLogged = false;
    listener.problem = error.message;
    if (!isAsked && (isNew || listener.isLogged)) return;
    listener.isLogged = true;
    const name = formatHostPort(listener.config);
    const message =
      error instanceof ServedAnywayError
        ? "a listener serves a certificate that clients will refuse"
        : "a listener keeps its old certificate: the new one cannot be used";
    this.#refused.raise({ name, detail: `${message} (${error.message})` });
    this.#parts.logger.error(message, { listener: name, error });
  }
}

function watched(config: ListenerConfig, tls: TlsSettings | undefined): Watched {
  return { config, tls, problem: undefined, isLogged: false };
}

function intervalOf({ tls }: ListenerConfig): number | undefined {
  if (tls === "disabled") return undefined;
  return tls === "generated" ? RENEWAL_CHECK_MS : tls.reloadIntervalMs;
}
