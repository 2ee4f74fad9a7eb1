/** Verifies servers: the certificate must come from the given CA and name the dialled host. */

import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { type ChannelCredentials, type ClientOptions, credentials, status } from "@grpc/grpc-js";
import { handshake, type KeyPair, pinnedCertificate, secureContextOf } from "@strongroom/network/tls";
import { asError, type Timers } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import type { Settings } from "../settings.ts";
import { formatAddress, type TargetAddress } from "./address.ts";
import { unavailable } from "./failure.ts";
import { onAbort, throwIfAborted } from "./signals.ts";

/** Used as the server name if an IP address is dialled: RFC 6066 §3 does not allow addresses. */
const NO_SERVER_NAME = "node.strongroom.internal";

export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ClientOptions;
}

/** `pem` returns the CAs that are trusted now, or undefined for those of the system. */
export type Trust = { readonly kind: "insecure" } | { readonly kind: "ca"; readonly pem: () => string | undefined };

/**
 * Resolves the CA that connections trust, and fetches it if only its fingerprint is known. Throws `ClientOptionsError`
 * if a server presents another CA, and `UnavailableError` if none responds.
 */
export async function trustFrom(settings: Settings, timers: Timers, signal?: AbortSignal): Promise<Trust> {
  const { security, addresses, deadlineMs } = settings;
  switch (security.kind) {
    case "insecure":
      return security;
    case "ca": {
      const { pem } = security;
      // An empty file must not stand for the system's authorities.
      const given = typeof pem === "object" ? `${Buffer.from(pem).toString()}\n` : pem;
      return { kind: "ca", pem: typeof given === "function" ? given : () => given };
    }
    case "fingerprint": {
      let failure: unknown;
      for (const address of addresses) {
        try {
          const pem = await fetchAuthority(address, security.sha256, { timeoutMs: deadlineMs, timers, signal });
          return { kind: "ca", pem: () => pem };
        } catch (error) {
          throwIfAborted(formatAddress(address), signal);
          if (error instanceof ClientOptionsError) throw error;
          failure = error;
        }
      }
      throw failure;
    }
  }
}

/** `host` is the name or address that the certificate must have. */
export function channelSecurity(trust: Trust, host: string, identity: KeyPair | undefined): ChannelSecurity {
  if (trust.kind === "insecure") return { credentials: credentials.createInsecure(), options: {} };
  const context = secureContextOf({ minVersion: "TLSv1.3", ca: trust.pem(), ...identity });
  return {
    credentials: credentials.createFromSecureContext(context, {
      checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
    }),
    options: { "grpc.ssl_target_name_override": isIP(host) === 0 ? host : NO_SERVER_NAME },
  };
}

/**
 * Changes `security` so that its connections do not keep the process running. grpc-js references a socket while it has a
 * call, and has no option against that.
 */
export function unreferenced(security: ChannelSecurity): ChannelSecurity {
  const create = security.credentials._createSecureConnector.bind(security.credentials);
  security.credentials._createSecureConnector = (...args) => {
    const connector = create(...args);
    const connect = connector.connect.bind(connector);
    connector.connect = async (raw) => {
      const result = await connect(raw.unref());
      result.socket.unref().ref = () => result.socket;
      return result;
    };
    return connector;
  };
  return security;
}

/**
 * The CA with that SHA-256, in PEM, from the chain that the server presents. Nothing is sent on this connection; calls
 * use others, which trust only this CA.
 */
async function fetchAuthority(
  address: TargetAddress,
  sha256: string,
  { timeoutMs, timers, signal }: { timeoutMs: number; timers: Timers; signal: AbortSignal | undefined },
): Promise<string> {
  const end = new AbortController();
  const cancel = timers.after(timeoutMs, () => end.abort(new Error("no answer in time")));
  const unlink = onAbort(signal, () => end.abort(new Error("aborted")));
  try {
    const presented = await handshake({ ...address, protocols: ["h2"] }, end.signal).catch((cause: unknown) => {
      const failure = { address: formatAddress(address), grpcStatus: status.UNAVAILABLE, cause: asError(cause) };
      throw unavailable(`${failure.address} cannot be reached: ${failure.cause.message}`, failure);
    });
    const pem = pinnedCertificate(presented, sha256);
    if (pem === undefined) throw otherAuthority(address, sha256);
    return pem;
  } finally {
    cancel();
    unlink();
  }
}

function otherAuthority(address: TargetAddress, sha256: string): ClientOptionsError {
  return new ClientOptionsError(
    `the certificate of ${formatAddress(address)} does not come from the CA with the fingerprint ${sha256}; somebody may stand between: check the fingerprint that the server printed at its start`,
  );
}
