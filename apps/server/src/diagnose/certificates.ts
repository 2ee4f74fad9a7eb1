/** The certificates of the listeners: whether they can be used, and for how long. */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { formatHostPort } from "@strongroom/cluster/node";
import { coversHost, dateProblem } from "@strongroom/network/listener-tls";
import { asError, DAY_MS, nearEndMs } from "@strongroom/runtime";
import type { ListenerConfig, ServerConfig } from "../config/index.ts";
import { readTlsFiles } from "../settings/listener-tls.ts";
import { type Finding, finding } from "./finding.ts";

export function certificateFindings(config: ServerConfig, nowMs: number): readonly Finding[] {
  return [...config.listeners, ...config.grpcListeners].map((listener) => listenerFinding(listener, config, nowMs));
}

/** Warns if no listener has a certificate for the host of `apiAddress`. A proxy in front of the node may have one. */
export function nameFindings({ listeners }: ServerConfig, apiAddress: string): readonly Finding[] {
  const { protocol, hostname } = new URL(apiAddress);
  const mayCover = ({ tls }: ListenerConfig): boolean => {
    try {
      return typeof tls === "string" ? tls === "generated" : coversHost(readTlsFiles(tls).certPem, hostname);
    } catch {
      // The listener has a finding of its own.
      return true;
    }
  };
  if (protocol !== "https:" || listeners.every(({ tls }) => tls === "disabled") || listeners.some(mayCover)) return [];
  const text = `No listener's certificate is valid for ${hostname}, the host of api_addr, so clients that connect to it directly fail`;
  return [finding("certificate-name", "warning", text, "issue a certificate with that name, or correct api_addr")];
}

function listenerFinding(listener: ListenerConfig, { storage, listeners }: ServerConfig, nowMs: number): Finding {
  const name = formatHostPort(listener);
  const { tls } = listener;
  if (tls === "disabled")
    return finding(
      "certificate",
      "warning",
      `The listener ${name} serves plain HTTP: tokens and secrets are readable on the network`,
      "remove tls_disable",
    );
  try {
    if (tls !== "generated") {
      const advice = `renew ${tls.certFile}; the server loads it by itself`;
      const { certPem } = readTlsFiles(tls);
      const own = expiryFinding(name, new X509Certificate(certPem), { nowMs, advice });
      const problem = own.status === "failure" ? undefined : dateProblem(certPem, nowMs);
      return problem === undefined
        ? own
        : finding("certificate", "failure", `The listener ${name}: ${problem}`, advice);
    }
    const file = join(storage.path, "https.crt");
    if (!existsSync(file)) return finding("certificate", "ok", `The first start creates the certificate of ${name}`);
    const advice = `unseal a node, which renews the certificates of all. On this machine: strongroom operator unseal -address=https://127.0.0.1:${listeners[0]?.port} -tls-skip-verify`;
    return expiryFinding(name, new X509Certificate(readFileSync(file)), { nowMs, advice });
  } catch (error) {
    return finding(
      "certificate",
      "failure",
      `The listener ${name}: ${asError(error).message}`,
      "correct tls_cert_file and tls_key_file",
    );
  }
}

function expiryFinding(
  listener: string,
  certificate: X509Certificate,
  { nowMs, advice }: { readonly nowMs: number; readonly advice: string },
): Finding {
  const days = Math.floor((certificate.validToDate.getTime() - nowMs) / DAY_MS);
  if (days < 0) return finding("certificate", "failure", `The certificate of ${listener} has expired`, advice);
  if (certificate.validFromDate.getTime() > nowMs)
    return finding(
      "certificate",
      "failure",
      `The certificate of ${listener} is not valid yet`,
      "check this machine's clock: timedatectl",
    );
  const text = `The certificate of ${listener} is valid for ${days} more days`;
  const validity = { notBeforeMs: certificate.validFromDate.getTime(), notAfterMs: certificate.validToDate.getTime() };
  return nearEndMs(validity) <= nowMs
    ? finding("certificate", "warning", text, advice)
    : finding("certificate", "ok", text);
}
