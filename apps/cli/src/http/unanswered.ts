/** Words the failure of a request that no node has answered, with what the user can do about it. */
import { type CallError, OutcomeUnknownError } from "@strongroom/client/api";
import { NetworkError } from "@strongroom/network";
import { LocalError, RemoteError } from "../errors.ts";
import { DEFAULT_ADVICE } from "./advice.ts";
import type { Connection } from "./connection.ts";
import { otherScheme } from "./spoken-scheme.ts";

/** Describes the last of the `failures` at each node. `error` has ended the request. */
export async function unanswered(connection: Connection, error: Error, failures: readonly CallError[]): Promise<Error> {
  const told = failures.filter(({ code, cause }) => code !== "internal" || cause instanceof LocalError);
  const lastOfEach = [...new Map(told.map((failure) => [failure.address, failure])).values()];
  const worded = await Promise.all(lastOfEach.map((failure) => atOneNode(connection, failure)));
  const lines = worded.map(({ message }) => message);
  if (lines.length === 0) lines.push(`Cannot reach ${connection.address.origin}: ${error.message}.`);
  if (error instanceof OutcomeUnknownError)
    lines.push("The change may have been made. Check that before you repeat it.");
  else if (worded.length > 0 && worded.every((one) => one instanceof LocalError))
    return new LocalError(lines.join("\n"), { cause: error });
  return new RemoteError(lines.join("\n"), 0, { cause: error });
}

export function wrongScheme(connection: Connection, spoken: "http" | "https", cause?: Error): RemoteError {
  const {
    address: { host, protocol },
    advice = DEFAULT_ADVICE,
  } = connection;
  return new RemoteError(
    `The server at ${host} uses ${spoken.toUpperCase()}, but the address begins with ${protocol}//. If this is the right server, set ${advice.address} to ${spoken}://${host}.`,
    0,
    { cause },
  );
}

async function atOneNode(given: Connection, failure: CallError): Promise<Error> {
  const connection = { ...given, address: new URL(failure.address) };
  const { origin } = connection.address;
  if (failure.cause instanceof LocalError) return failure.cause;
  if (!(failure.cause instanceof NetworkError)) return new RemoteError(`${origin}: ${failure.message}`, 0);
  // The advice depends on Node's own error.
  const { cause, reason, isSilence } = failure.cause;
  if (!(cause instanceof Error) || cause.name === "AbortError") {
    const hint = isSilence ? "; the cluster may have no leader: run `strongroom status` for each node" : "";
    return new RemoteError(`Cannot reach ${origin}: ${reason.replace("node's ", "")}${hint}.`, 0);
  }
  const code = "code" in cause ? String(cause.code) : "";
  const { advice = DEFAULT_ADVICE } = connection;
  const spoken = connection.proxy === undefined ? await otherScheme(connection.address, cause) : undefined;
  if (spoken !== undefined) return wrongScheme(connection, spoken, cause);
  if (/CERT|SELF_SIGNED|UNABLE_TO_VERIFY|ERR_TLS/.test(code)) {
    return new LocalError(
      `The certificate of ${origin} cannot be trusted: ${cause.message}. ${trustAdvice(connection, code)}`,
      { cause },
    );
  }
  const next = code === "ECONNREFUSED" ? ` Is the server running there? Set the address with ${advice.address}.` : "";
  return new RemoteError(`Cannot reach ${origin}: ${cause.message || code}.${next}`, 0, { cause });
}

function trustAdvice({ address, caCertificates, advice = DEFAULT_ADVICE }: Connection, code: string): string {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return `Set ${advice.address} to one of the certificate's names.`;
  if (code === "CERT_NOT_YET_VALID") return "Check this machine's clock.";
  if (code === "CERT_HAS_EXPIRED")
    return `Check this machine's clock, or ask the server's operator to renew the certificate. A Strongroom node renews one of its cluster's CA when it is unsealed on its own machine: strongroom operator unseal -address=https://127.0.0.1:${address.port || 443} -tls-skip-verify`;
  if (caCertificates.length === 0) return `Give its CA with ${advice.ca}.`;
  const fault = caCertificates.some((pem) => pem.includes("CERTIFICATE-----"))
    ? "The CA that you gave has not issued it"
    : "The file that you gave as the CA holds no certificate, but perhaps a key";
  return `${fault}. Ask the server's operator for the CA's certificate, and give that with ${advice.ca}.`;
}
