/** The settings of a command's connection, as the client of the API takes them. */
import type { HttpConnection } from "@strongroom/client/api";
import { type ClientTls, handshake, pinnedCertificate } from "@strongroom/network/tls";
import { caOverRemoteHttp, endpointOf, findUnusedCa } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { DEFAULT_ADVICE } from "./advice.ts";
import { addressesOf, type Connection } from "./connection.ts";

export const TIMEOUT_MS = 60_000;

/** Each node is tried once for a request, and once more for each retry. */
export function callerSettings(connection: Connection): HttpConnection {
  const { timeoutMs = TIMEOUT_MS, retries = 0 } = connection;
  const addresses = addressesOf(connection).map(({ href }) => href);
  return {
    addresses,
    inOrder: true,
    maxTries: addresses.length * (retries + 1),
    retryAfterMsMax: timeoutMs || undefined,
    tls: (address, signal) => tlsOf({ ...connection, address }, signal),
  };
}

/** A CA that is given by its fingerprint comes from the chain that the server presents on a connection without data. */
async function tlsOf(connection: Connection, signal: AbortSignal): Promise<ClientTls> {
  const { address, caCertificates, currentCa, caFingerprint, serverName, skipVerify, client, proxy } = connection;
  const given = { "the CA's fingerprint": caFingerprint, "the CA certificate": caCertificates.length > 0 };
  const unusedCa = findUnusedCa([caOverRemoteHttp(given, `the address ${address.origin}`, address.href)]);
  if (unusedCa !== undefined)
    throw new LocalError(`Nothing was sent, since ${unusedCa}: ${(connection.advice ?? DEFAULT_ADVICE).ca}.`);
  const tls = { ...client?.(), serverName, insecure: skipVerify };
  if (caFingerprint === undefined || address.protocol !== "https:") {
    // An empty file must not stand for the system's authorities.
    return { ...tls, ca: (currentCa ? [currentCa()] : caCertificates).map((pem) => `${pem}\n`).join("") };
  }
  if (proxy !== undefined) {
    throw new LocalError("-ca-fingerprint does not work through a proxy. Give the CA with -ca-cert.");
  }
  const ca = pinnedCertificate(await handshake({ ...endpointOf(address), serverName }, signal), caFingerprint);
  if (ca !== undefined) return { ...tls, ca };
  throw new LocalError(
    `The certificate of ${address.origin} was not issued by the CA with the fingerprint ${caFingerprint}. A node that was restored or has joined drops its temporary CA for that of its cluster, whose fingerprint it logs. Otherwise the connection may be intercepted: compare the fingerprint with the one that the server printed last.`,
  );
}
