/** Asks a role's OCSP responders about a certificate, and keeps their responses for a short time. */

import { LogicalError, type PrepareContext, refused } from "@strongroom/logical";
import { HttpCallError, sendHttp } from "@strongroom/logical/http";
import { toHex } from "@strongroom/runtime";
import { type Chain, type OcspAnswer, type OcspQuestion, ocspRequest, readOcspResponse } from "@strongroom/x509";
import { X509Error } from "@strongroom/x509/pem";
import { LRUCache } from "lru-cache";
import { readConfig } from "./path-config.ts";
import { type CertRole, certificatesOf, storedCertificates } from "./role-row.ts";

const LIMIT_MS = 10_000;
const MAX_RESPONSE_BYTES = 64 * 1024;
const MAX_CACHED_BYTES = 16 * 1024 * 1024;
const CACHED_MS = 5 * 60_000;
/** Also the lifetime of a response without a nextUpdate. */
const CLOCK_SKEW_MS = 5 * 60_000;

interface CachedResponse {
  readonly body: Uint8Array;
  readonly fromMs: number;
  readonly untilMs: number;
}

export class OcspClient {
  /** By responder and request. A response is verified at each use, because roles trust different signers. */
  readonly #cache = new LRUCache<string, CachedResponse>({
    maxSize: MAX_CACHED_BYTES,
    sizeCalculation: ({ body }) => body.length,
  });

  /** Throws `LogicalError` if the status is unknown, unless the role fails open. */
  async isRevoked(context: PrepareContext, role: CertRole, [certificate, ...above]: Chain): Promise<boolean> {
    const trusted = storedCertificates(role.ocsp_ca_certificates);
    const issuer = [...above, ...certificatesOf(role), ...trusted].find((candidate) =>
      certificate.isIssuedBy(candidate),
    );
    if (issuer === undefined) throw refused("OCSP needs the certificate's issuer: add it to ocsp_ca_certificates");
    const failures: string[] = [];
    for (const url of role.ocsp_servers_override) {
      try {
        const { isRevoked } = await this.#ask(context, role, url, { certificate, issuer, trusted });
        if (isRevoked || !role.ocsp_query_all_servers) return isRevoked;
      } catch (error) {
        if (!(error instanceof LogicalError || error instanceof X509Error)) throw error;
        failures.push(`${new URL(url).origin}: ${error instanceof HttpCallError ? error.reason : error.message}`);
      }
    }
    if (failures.length === 0 || role.ocsp_fail_open) return false;
    throw refused(`the OCSP status of the certificate is unknown: ${failures.join("; ")}`);
  }

  async #ask(context: PrepareContext, role: CertRole, url: string, question: OcspQuestion): Promise<OcspAnswer> {
    const { storage } = context;
    const presentMs = context.presentMs();
    const request = ocspRequest(question);
    const key = `${url} ${toHex(request)}`;
    const cached = this.#cache.get(key);
    const isCached = cached !== undefined && cached.fromMs - CLOCK_SKEW_MS < presentMs && presentMs < cached.untilMs;
    const body = isCached ? cached.body : await post(url, request);
    const answer = readOcspResponse(body, question, presentMs);
    const endMs = validUntilMs(answer, role);
    // A revocation stays true, and must not become a failure that the role may tolerate.
    if (answer.isRevoked) return answer;
    if (presentMs > endMs || answer.thisUpdateMs > presentMs + CLOCK_SKEW_MS)
      throw refused("the response is not current");
    if (!isCached && answer.nextUpdateMs !== undefined) {
      this.#cache.set(key, { body, fromMs: presentMs, untilMs: Math.min(endMs, presentMs + CACHED_MS) });
      const { ocsp_cache_size: size } = readConfig(storage);
      while (this.#cache.size > size) this.#cache.pop();
    }
    return answer;
  }
}

function validUntilMs(
  { thisUpdateMs, nextUpdateMs }: OcspAnswer,
  { ocsp_this_update_max_age: maxAge }: CertRole,
): number {
  if (maxAge === 0) return nextUpdateMs ?? thisUpdateMs + CLOCK_SKEW_MS;
  return Math.min(thisUpdateMs + maxAge * 1000, nextUpdateMs ?? Number.POSITIVE_INFINITY);
}

async function post(url: string, request: Uint8Array): Promise<Uint8Array> {
  const { status, body } = await sendHttp({
    method: "POST",
    url,
    headers: { "content-type": "application/ocsp-request" },
    body: request,
    isRepeatable: true,
    maxResponseBytes: MAX_RESPONSE_BYTES,
    signal: AbortSignal.timeout(LIMIT_MS),
  });
  if (status !== 200) throw refused(`the responder answered with status ${status}`);
  return body;
}
