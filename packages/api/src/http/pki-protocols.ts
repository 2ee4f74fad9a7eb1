/** The exceptions to the listener's rules that clients of OCSP and ACME need. */
import type { Reply } from "./response-body.ts";

const OCSP = "/ocsp/";
/** The base64 of a DER sequence that is long enough to identify a certificate. */
const OCSP_REQUEST = /^M(?:[A-Za-z0-9+/=]|%2[BbFf]|%3[Dd]){80,}$/;

/**
 * Rewrites the OCSP request at the end of a target (RFC 6960 §A.1) to the URL-safe alphabet if its slashes would make the
 * path invalid. A valid path is never changed.
 */
export function withUrlSafeOcsp(target: string): string {
  const at = target.indexOf(`${OCSP}M`);
  if (at < 0 || target.includes("?")) return target;
  const request = target.slice(at + OCSP.length);
  if (!OCSP_REQUEST.test(request) || !/\/\/|%2f/i.test(request)) return target;
  return target.slice(0, at + OCSP.length) + request.replaceAll(/\/|%2f/gi, "_");
}

/** ACME clients request nonces with HEAD. */
export function isNoncePath(path: string): boolean {
  return path.endsWith("/acme/new-nonce");
}

/** RFC 8555 §7.2: the status is 204 for GET, but 200 for HEAD. */
export function nonceHeadReply(reply: Reply): Reply {
  return reply.status === 204 ? { ...reply, status: 200 } : reply;
}
