/**
 * Settings of the connection: from flags, then from environment variables, and for the token from `~/.vault-token`. A
 * machine that is configured for Vault or OpenBao needs no change.
 */

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { followAuthorities, followKeyPair, type KeyPair } from "@strongroom/network/tls";
import { parseDurationMs } from "@strongroom/runtime";
import { attempt, LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { findVariable, fromEnvironment, type Variable } from "../input/environment.ts";
import type { FlagValues } from "../input/flags.ts";
import { httpUrl, proxyFrom } from "../input/proxy.ts";
import { readPem } from "../input/text-input.ts";
import type { Advice } from "./advice.ts";
import type { ApprovalSettings } from "./held-request.ts";
import type { Preview } from "./request-preview.ts";
import { tokenInUse } from "./token-file.ts";

export const CONNECTION_FLAGS = {
  address: {
    kind: "string",
    value: "URL",
    help: "Address of the server, or of several nodes with commas between them.",
    default: "https://127.0.0.1:8200",
    variable: "VAULT_ADDR",
  },
  "agent-address": {
    kind: "string",
    value: "URL",
    help: "Address of an agent to use instead of the server.",
    variable: "VAULT_AGENT_ADDR",
  },
  "ca-cert": {
    kind: "string",
    value: "FILE",
    help: "PEM file with the CA that must have issued the server's certificate.",
    variable: "VAULT_CACERT",
  },
  "ca-path": {
    kind: "string",
    value: "DIRECTORY",
    help: "Directory of PEM files with such CAs.",
    variable: "VAULT_CAPATH",
  },
  "ca-fingerprint": {
    kind: "string",
    value: "HEX",
    help: "SHA-256 fingerprint of the CA's certificate, as the server prints it at its start.",
    variable: "STRONGROOM_CA_FINGERPRINT",
  },
  "tls-server-name": {
    kind: "string",
    value: "NAME",
    help: "Name that the server's certificate must contain.",
    variable: "VAULT_TLS_SERVER_NAME",
  },
  "tls-skip-verify": {
    kind: "switch",
    help: "Do not verify the server's certificate. An attacker in the network can then read all secrets.",
    variable: "VAULT_SKIP_VERIFY",
  },
  "client-cert": {
    kind: "string",
    value: "FILE",
    help: "PEM file with the client certificate for the server.",
    variable: "VAULT_CLIENT_CERT",
  },
  "client-key": {
    kind: "string",
    value: "FILE",
    help: "PEM file with the client certificate's key.",
    variable: "VAULT_CLIENT_KEY",
  },
  namespace: {
    kind: "string",
    alias: "ns",
    value: "PATH",
    help: "Namespace of the request.",
    variable: "VAULT_NAMESPACE",
  },
  "wrap-ttl": {
    kind: "string",
    value: "DURATION",
    help: "Wrap the response: the command returns a single-use token with this lifetime, which `unwrap` exchanges for the response.",
    variable: "VAULT_WRAP_TTL",
  },
  mfa: {
    kind: "string",
    value: "METHOD:PASSCODE",
    help: "Second factor of a login, sent as the header X-Vault-MFA.",
    variable: "VAULT_MFA",
  },
  "policy-override": {
    kind: "switch",
    help: "Send the header X-Vault-Policy-Override. This server does not use it.",
  },
  "approval-reason": {
    kind: "string",
    value: "TEXT",
    help: "If the request needs approval, ask for it with this reason. The command then exits with 3.",
  },
  "approval-wait": { kind: "switch", help: "Wait for that approval, and print the result." },
  emergency: {
    kind: "string",
    value: "REASON",
    help: "Change a protected folder without approval. It needs sudo, and the approvers are told.",
  },
  header: { kind: "list", value: "NAME=VALUE", help: "Additional header. May be given more than once." },
  "non-interactive": { kind: "switch", help: "Never prompt for input: fail instead." },
  "disable-redirects": {
    kind: "switch",
    hasNoEffect: true,
    help: "Accepted for Vault's scripts: redirects are never followed.",
  },
  "unlock-key": { kind: "string", help: "", unsupported: "only `namespace unlock` takes it." },
  "output-curl-string": { kind: "switch", help: "Print the request as a curl command instead of sending it." },
  "output-policy": { kind: "switch", help: "Print the policy that the request needs instead of sending it." },
} as const;

export interface Connection {
  readonly address: URL;
  /** Further nodes, tried in turn. `atNode` drops them. */
  readonly fallbacks?: readonly URL[];
  /** PEM texts. Empty for the system's CAs. */
  readonly caCertificates: readonly string[];
  /** Returns what the files of `caCertificates` hold now. */
  readonly currentCa?: () => string;
  readonly caFingerprint?: string | undefined;
  readonly serverName?: string | undefined;
  readonly skipVerify: boolean;
  readonly namespace?: string | undefined;
  readonly token?: string | undefined;
  /** Duration; undefined if responses are not wrapped. */
  readonly wrapTtl?: string | undefined;
  /** False if the command evaluates what it reads, and would take a wrapped response for an empty one. */
  readonly wrapsReads?: boolean;
  /** PEM texts of the client certificate. */
  readonly client?: () => KeyPair;
  /** Time to wait for a response; 0 for no limit. Default: one minute. */
  readonly timeoutMs?: number;
  /** Number of further rounds through all nodes after a failure that allows them. Default: none. */
  readonly retries?: number;
  /** Proxy for all requests. */
  readonly proxy?: URL;
  /** Keeps TLS connections open. */
  readonly keepAlive?: true;
  /** The command sends many requests, so it keeps TLS connections open and waits for rate limits. */
  readonly isBulk?: true;
  /** Additional headers. */
  readonly headers?: readonly (readonly [name: string, value: string])[];
  /** Without it, a gate refuses the request. */
  readonly approval?: ApprovalSettings | undefined;
  /** Prints a warning. */
  readonly warn?: (text: string) => void;
  readonly watch?: Context["watch"];
  /** If set, the command prints its request instead of sending it. */
  readonly preview?: Preview;
  /** Names the connection's settings in errors, if they are not the usual flags. */
  readonly advice?: Advice;
}

interface ConnectionFlagValues
  extends Omit<FlagValues<typeof CONNECTION_FLAGS>, "unlock-key" | "approval-wait" | "emergency"> {
  readonly emergency?: string | undefined;
  readonly "approval-wait"?: boolean;
  readonly "fallback-address"?: readonly string[];
}

/** Maximum delay of Node's timers. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;
const LOOPBACK_HOSTS = new Set(["127.0.0.1", "[::1]", "localhost"]);

export function connectionFrom(context: Context, flags: ConnectionFlagValues): Connection {
  const { environment } = context;
  const token = tokenInUse(environment);
  const files = {
    ca: flags["ca-cert"] ?? fromEnvironment(environment, "CACERT"),
    caDirectory: flags["ca-path"] ?? fromEnvironment(environment, "CAPATH"),
    certificate: flags["client-cert"] ?? fromEnvironment(environment, "CLIENT_CERT"),
    key: flags["client-key"] ?? fromEnvironment(environment, "CLIENT_KEY"),
  };
  const skipVerify = flags["tls-skip-verify"] || isTrue(fromEnvironment(environment, "SKIP_VERIFY"));
  const client = clientCertificate(files);
  const timeout = findVariable(environment, "CLIENT_TIMEOUT");
  const retries = findVariable(environment, "MAX_RETRIES");
  const proxy = proxyFrom(environment);
  const { address, fallbacks } = parseAddresses(addressFrom(environment, flags));
  const preview = flags["output-curl-string"] ? "curl" : flags["output-policy"] ? "policy" : undefined;
  return {
    address,
    fallbacks: [...fallbacks, ...(flags["fallback-address"] ?? []).map(parseAddress)],
    ...authorities(files),
    caFingerprint: normaliseFingerprint(flags["ca-fingerprint"] ?? fromEnvironment(environment, "CA_FINGERPRINT")),
    serverName: flags["tls-server-name"] ?? fromEnvironment(environment, "TLS_SERVER_NAME"),
    skipVerify,
    namespace: flags.namespace ?? fromEnvironment(environment, "NAMESPACE"),
    token,
    wrapTtl: flags["wrap-ttl"] ?? fromEnvironment(environment, "WRAP_TTL"),
    // A command with -field prints the response as it is.
    wrapsReads: "field" in flags,
    headers: [...headersFrom(environment, flags), ...emergencyHeader(flags)],
    watch: context.watch,
    warn: (text) => context.terminal.error(`WARNING! ${text}\n`),
    ...approvalFrom(context, flags),
    ...(timeout !== undefined && { timeoutMs: parseTimeout(timeout) }),
    ...(retries !== undefined && { retries: parseRetries(retries) }),
    ...(proxy && { proxy }),
    ...(client && { client }),
    ...(preview && {
      preview: { as: preview, tokenInUse: token, curlArguments: curlArguments(files, skipVerify, proxy) },
    }),
  };
}

export function addressesOf({ address, fallbacks = [] }: Connection): readonly URL[] {
  return [address, ...fallbacks];
}

/** Returns the connection to one node, without failover. */
export function atNode(connection: Connection, address: URL): Connection {
  return { ...connection, address, fallbacks: [] };
}

/** Refuses to send key shares to a server that is not authenticated: an attacker could collect them. */
export function refuseUnverified(connection: Connection): void {
  if (connection.skipVerify && !addressesOf(connection).every(({ hostname }) => LOOPBACK_HOSTS.has(hostname))) {
    throw new LocalError(
      "Key shares are never sent to a server whose certificate is not verified. Give -ca-cert or -ca-fingerprint instead of -tls-skip-verify.",
    );
  }
}

interface TlsFiles {
  readonly ca: string | undefined;
  readonly caDirectory: string | undefined;
  readonly certificate: string | undefined;
  readonly key: string | undefined;
}

function authorities(files: TlsFiles): Pick<Connection, "caCertificates" | "currentCa"> {
  const path = files.ca ?? files.caDirectory;
  if (path === undefined) return { caCertificates: [] };
  const currentCa = followAuthorities(path, () => caCertificates(files).join("\n"));
  return { caCertificates: [currentCa()], currentCa };
}

/** A CA file takes precedence over a directory, as in Vault's tool. */
function caCertificates({ ca, caDirectory }: TlsFiles): readonly string[] {
  if (ca !== undefined) return [readPem(ca, "the CA certificate")];
  if (caDirectory === undefined) return [];
  const names = attempt(`Cannot read the CA certificates in ${caDirectory}`, () => {
    const entries = readdirSync(caDirectory, { withFileTypes: true });
    return entries.flatMap((entry) => (entry.isDirectory() ? [] : [entry.name]));
  });
  if (names.length === 0) throw new LocalError(`There is no CA certificate in ${caDirectory}.`);
  return names.map((name) => readPem(join(caDirectory, name), "the CA certificate"));
}

function clientCertificate({ certificate, key }: TlsFiles): Connection["client"] {
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined) {
    throw new LocalError("A client certificate needs its key: give both -client-cert and -client-key.");
  }
  return followKeyPair({ cert: certificate, key }, (path) =>
    readPem(path, path === certificate ? "the certificate" : "the certificate's key"),
  );
}

function curlArguments(files: TlsFiles, skipVerify: boolean, proxy: URL | undefined): readonly string[] {
  const { ca, caDirectory, certificate, key } = files;
  return [
    // The origin has no password.
    ...(proxy === undefined ? [] : ["--proxy", proxy.origin]),
    ...(skipVerify ? ["--insecure"] : []),
    ...(ca === undefined ? [] : ["--cacert", ca]),
    ...(ca !== undefined || caDirectory === undefined ? [] : ["--capath", caDirectory]),
    ...(certificate === undefined || key === undefined ? [] : ["--cert", certificate, "--key", key]),
  ];
}

/** Flags take precedence over variables. Within each, an agent's address takes precedence over the server's. */
function addressFrom(environment: Context["environment"], flags: ConnectionFlagValues): string {
  return (
    flags["agent-address"] ??
    flags.address ??
    fromEnvironment(environment, "AGENT_ADDR") ??
    fromEnvironment(environment, "ADDR") ??
    CONNECTION_FLAGS.address.default
  );
}

function emergencyHeader({ emergency }: ConnectionFlagValues): NonNullable<Connection["headers"]> {
  if (emergency?.trim() === "") throw new LocalError("-emergency needs a reason.");
  return emergency === undefined ? [] : [["Strongroom-Emergency", encodeURIComponent(emergency.toWellFormed())]];
}

function approvalFrom({ terminal }: Context, flags: ConnectionFlagValues): Pick<Connection, "approval"> {
  const { "approval-reason": reason, "approval-wait": waits = false } = flags;
  if (reason) return { approval: { reason, waits, say: (line) => terminal.error(`${line}\n`) } };
  if (waits) throw new LocalError("-approval-wait needs -approval-reason.");
  return {};
}

function headersFrom(
  environment: Context["environment"],
  flags: ConnectionFlagValues,
): readonly (readonly [string, string])[] {
  const mfa = flags.mfa ?? fromEnvironment(environment, "MFA");
  return [
    ...flags.header.map(headerOf),
    ...(mfa === undefined ? [] : [["X-Vault-MFA", mfa] as const]),
    ...(flags["policy-override"] ? [["X-Vault-Policy-Override", "true"] as const] : []),
  ];
}

/** Parses a header. Those that the tool sets itself have their own flags. */
function headerOf(text: string): readonly [string, string] {
  const at = text.indexOf("=");
  const [name, value] = [text.slice(0, at).trim(), text.slice(at + 1).trim()];
  if (at <= 0 || !/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(name) || !/^[\t\x20-\x7e]*$/.test(value)) {
    throw new LocalError(`Invalid header "${text}": give -header=name=value.`);
  }
  if (/^x-vault-/i.test(name)) throw new LocalError(`The header ${name} cannot be set with -header: use its own flag.`);
  return [name, value];
}

export function isTrue(value: string | undefined): boolean {
  return value !== undefined && ["1", "t", "true"].includes(value.toLowerCase());
}

/** Parses URLs with commas between them. A comma that no URL follows belongs to a path or a password. */
export function parseAddresses(text: string): Required<Pick<Connection, "address" | "fallbacks">> {
  const [first = "", ...others] = text.split(/,(?= ?[a-z]{1,9}:\/\/)/i).map((one) => one.trim());
  return { address: parseAddress(first), fallbacks: others.map(parseAddress) };
}

function parseAddress(text: string): URL {
  const url = httpUrl(text);
  if (url === undefined) throw new LocalError(`Invalid address "${text}": give a URL such as https://host:8200.`);
  return url;
}

/** Returns milliseconds; 0, no limit, for a time that exceeds Node's timers. */
/** Returns 0 for no limit. Throws `LocalError`. */
export function parseTimeout({ name, value }: Variable): number {
  const ms = parseDurationMs(value);
  if (ms === undefined || ms < 0) {
    throw new LocalError(`Invalid ${name} "${value}": give a number of seconds, or a duration such as 2m.`);
  }
  return ms > MAX_TIMER_MS ? 0 : Math.ceil(ms);
}

function parseRetries({ name, value }: Variable): number {
  if (!/^\d{1,4}$/.test(value)) throw new LocalError(`Invalid ${name} "${value}": give a whole number.`);
  return Number(value);
}

function normaliseFingerprint(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const hex = text.replaceAll(":", "").toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(hex))
    throw new LocalError("Invalid CA fingerprint: give the SHA-256 as 64 hexadecimal digits.");
  return hex;
}
