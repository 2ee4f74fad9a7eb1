/**
 * Combines the caller's options with the variables of the commands. `STRONGROOM_*` wins over `BAO_*`, and that over
 * `VAULT_*`. `_ADDR` is the HTTPS address that Vault's tools use; the gRPC listener is two ports above it, unless
 * `STRONGROOM_GRPC_ADDR` names it.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { followAuthorities, followKeyPair } from "@strongroom/network/tls";
import {
  asError,
  type Clock,
  decodeText,
  decodeTextLoosely,
  type Entropy,
  isLoopback,
  type Random,
  type Timers,
} from "@strongroom/runtime";
import { ClientOptionsError } from "./errors.ts";
import { formatAddress, parseAddress, type TargetAddress } from "./transport/address.ts";
import type { CacheOptions, ConnectOptions, ConsumerName, RetryOptions } from "./types.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** The outside world, which tests replace. */
export interface ClientParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly environment: Environment;
}

export interface Settings {
  /** The addresses of the nodes, at least one. */
  readonly addresses: readonly TargetAddress[];
  readonly discovers: boolean;
  readonly security:
    | { readonly kind: "insecure" }
    /** Undefined: the CAs that Node trusts. A function returns the current content of a file. */
    | { readonly kind: "ca"; readonly pem: string | Uint8Array | (() => string) | undefined }
    | { readonly kind: "fingerprint"; readonly sha256: string };
  /** Returns the current client certificate and its key. */
  readonly identity: (() => { readonly cert: string; readonly key: string }) | undefined;
  /** The name that the nodes' certificates must have, in place of their hosts. */
  readonly serverName: string | undefined;
  readonly token: string | undefined;
  /** Reads the stored token again, if that is the source of `token`. */
  readonly storedToken: (() => string | undefined) | undefined;
  readonly namespace: string | undefined;
  readonly deadlineMs: number;
  readonly retry: RetryOptions;
  readonly cache: CacheOptions | undefined;
}

const DEFAULT_GRPC_PORT = 8202;
export const DEFAULT_DEADLINE_MS = 10_000;
const DEFAULT_CACHE: CacheOptions = { maxEntries: 1000, maxAgeMs: 300_000, maxStaleMs: 86_400_000 };
export const DEFAULT_RETRY: RetryOptions = { maxTries: Number.MAX_SAFE_INTEGER, firstDelayMs: 50, maxDelayMs: 500 };

/** Combines the options with the environment. Throws `ClientOptionsError` for an invalid setting. */
export function settingsFrom(options: ConnectOptions, environment: Environment): Settings {
  if (options.token !== undefined && options.auth !== undefined)
    throw new ClientOptionsError("give token or auth, not both");
  const given = options.token ?? fromEnvironment(environment, "TOKEN");
  const token = options.auth === undefined ? (given ?? storedToken(environment)) : undefined;
  if (token !== undefined) checkToken(token);
  const namespace = options.namespace ?? fromEnvironment(environment, "NAMESPACE");
  checkNamespace(namespace);
  const deadlineMs = options.deadlineMs ?? DEFAULT_DEADLINE_MS;
  if (!(deadlineMs > 0)) throw new ClientOptionsError("deadlineMs must be more than 0");
  const addresses = addressesFrom(options, environment);
  return {
    addresses,
    discovers: options.discover ?? allowsDiscovery(environment),
    security: securityFrom(options, environment, addresses),
    identity: identityFrom(options, environment),
    serverName: fromEnvironment(environment, "TLS_SERVER_NAME"),
    token,
    storedToken: token !== undefined && given === undefined ? () => storedToken(environment) : undefined,
    namespace,
    deadlineMs,
    retry: { ...DEFAULT_RETRY, ...options.retry },
    cache: cacheFrom(options),
  };
}

/** False if the environment keeps clients to the addresses that they were given. */
export function allowsDiscovery(environment: Environment): boolean {
  return !/^(?:1|t|true)$/i.test(environment["STRONGROOM_DISABLE_DISCOVERY"] ?? "");
}

/**
 * Throws `ClientOptionsError` for a token that cannot be sent. The error of grpc-js for invalid metadata would contain
 * the token.
 */
export function checkToken(token: string): void {
  if (!/^[\x21-\x7e]{1,8192}$/.test(token)) {
    throw new ClientOptionsError("the token contains a character that no token has");
  }
}

/** Throws `ClientOptionsError` for a namespace that cannot be sent. */
export function checkNamespace(namespace = ""): void {
  if (!/^[\x20-\x7e]*$/.test(namespace)) throw new ClientOptionsError("the namespace must be printable ASCII");
}

function cacheFrom({ cache = false }: ConnectOptions): CacheOptions | undefined {
  if (cache === false) return undefined;
  const limits = cache === true ? DEFAULT_CACHE : { ...DEFAULT_CACHE, ...cache };
  for (const [name, value] of Object.entries(limits)) {
    if (!(name in DEFAULT_CACHE)) throw new ClientOptionsError(`there is no option cache.${name}`);
    if (!(value >= 0)) throw new ClientOptionsError(`cache.${name} must be a number of at least 0`);
  }
  return limits;
}

function identityFrom({ clientCert, clientKey }: ConnectOptions, environment: Environment): Settings["identity"] {
  const isGiven = clientCert !== undefined || clientKey !== undefined;
  const names = isGiven ? "clientCert and clientKey" : "VAULT_CLIENT_CERT and VAULT_CLIENT_KEY";
  const [cert, key] = isGiven
    ? [clientCert, clientKey].map((pem) => (pem === undefined ? undefined : Buffer.from(pem).toString()))
    : ["CLIENT_CERT", "CLIENT_KEY"].map((name) => fromEnvironment(environment, name));
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined || key === undefined) throw new ClientOptionsError(`give ${names} together`);
  try {
    const given = { cert, key };
    const identity = isGiven ? () => given : followKeyPair(given, (path) => decodeTextLoosely(readFileSync(path)));
    createSecureContext(identity());
    return identity;
  } catch (cause) {
    throw new ClientOptionsError(`${names} must be a certificate and its key, in PEM`, { cause });
  }
}

function addressesFrom(options: ConnectOptions, environment: Environment): readonly TargetAddress[] {
  if (options.address !== undefined && options.addresses !== undefined) {
    throw new ClientOptionsError("give address or addresses, not both");
  }
  const texts = options.addresses ?? (options.address === undefined ? grpcAddresses(environment) : [options.address]);
  const addresses = texts?.map((text) => parseAddress(text, DEFAULT_GRPC_PORT)) ?? beside(environment);
  if (addresses.length === 0) throw new ClientOptionsError("addresses is empty: name at least one node");
  return addresses;
}

function grpcAddresses({ STRONGROOM_GRPC_ADDR: list }: Environment): string[] | undefined {
  return list ? list.split(",").map((text) => text.trim()) : undefined;
}

/** The gRPC listeners that belong to the HTTPS addresses in the environment. */
function beside(environment: Environment): TargetAddress[] {
  return (fromEnvironment(environment, "ADDR") ?? "127.0.0.1").split(",").map((text) => {
    const { host, port } = parseAddress(text.trim(), DEFAULT_GRPC_PORT - 2);
    return { host, port: port + 2 };
  });
}

function securityFrom(
  options: ConnectOptions,
  environment: Environment,
  addresses: readonly TargetAddress[],
): Settings["security"] {
  if (options.insecure ?? isDevelopmentServer(options, environment, addresses)) {
    const far = addresses.find(({ host }) => !isLoopback(host));
    if (far !== undefined) {
      throw new ClientOptionsError(
        `secrets are not sent in the clear to ${formatAddress(far)}: insecure is for servers on this machine`,
      );
    }
    return { kind: "insecure" };
  }
  if (options.caCert !== undefined) return { kind: "ca", pem: options.caCert };
  if (options.caCertFile !== undefined)
    return { kind: "ca", pem: followAuthorities(options.caCertFile, readCertificate) };
  const fingerprint = options.caFingerprint ?? environment["STRONGROOM_CA_FINGERPRINT"];
  if (fingerprint !== undefined && fingerprint !== "") {
    const sha256 = fingerprint.replaceAll(":", "").toLowerCase();
    if (!/^[0-9a-f]{64}$/.test(sha256)) {
      throw new ClientOptionsError("the CA fingerprint is a SHA-256: 64 hexadecimal digits");
    }
    return { kind: "fingerprint", sha256 };
  }
  const path = fromEnvironment(environment, "CACERT") ?? fromEnvironment(environment, "CAPATH");
  return {
    kind: "ca",
    pem: fromEnvironment(environment, "CACERT_BYTES") ?? (path && followAuthorities(path, readCertificate)),
  };
}

/**
 * True if only the environment names the server, and it is a plain HTTP server on this machine. It then uses plain gRPC
 * as well.
 */
function isDevelopmentServer(
  options: ConnectOptions,
  environment: Environment,
  addresses: readonly TargetAddress[],
): boolean {
  const named = options.address ?? options.addresses ?? grpcAddresses(environment);
  const trust = options.caCert ?? options.caCertFile ?? options.caFingerprint;
  if (named !== undefined || trust !== undefined) return false;
  return (
    fromEnvironment(environment, "ADDR")?.startsWith("http://") === true &&
    addresses.every(({ host }) => isLoopback(host))
  );
}

/** Returns the token that `strongroom login` has stored. Windows names the home directory in `USERPROFILE`. */
function storedToken({ USERPROFILE, HOME = USERPROFILE }: Environment): string | undefined {
  try {
    return (HOME && decodeText(readFileSync(join(HOME, ".vault-token"))).trim()) || undefined;
  } catch {
    return undefined;
  }
}

/** Reads a file, or all files of a folder. An empty result would stand for the system's authorities. */
function readCertificate(path: string): string {
  try {
    const isFolder = (each: string): boolean => statSync(each).isDirectory();
    const files = isFolder(path) ? readdirSync(path).map((name) => join(path, name)) : [path];
    return `${files.map((file) => (isFolder(file) ? "" : decodeTextLoosely(readFileSync(file)))).join("\n")}\n`;
  } catch (cause) {
    throw new ClientOptionsError(`the CA certificate cannot be read: ${asError(cause).message}`, { cause });
  }
}

function fromEnvironment(environment: Environment, name: string): string | undefined {
  const values = ["STRONGROOM_", "BAO_", "VAULT_"].map((prefix) => environment[`${prefix}${name}`]);
  return values.find((value) => value !== undefined && value !== "");
}

/** Throws `ClientOptionsError` for a name that the server would refuse. */
export function checkConsumerName(name: ConsumerName): ConsumerName {
  if ([name.host, name.instance].every((part) => /^[^\p{C}\p{Zl}\p{Zp}]{1,253}$/u.test(part ?? ""))) return name;
  throw new ClientOptionsError("the host and the instance of a consumer must each have 1 to 253 printable characters");
}
