/** Rules of OAuth 2.0 (RFC 6749, 7636 and 8252) that need no state. */
import { createHash } from "node:crypto";
import { orUndefined } from "@strongroom/runtime";

const LOOPBACK = new Set(["127.0.0.1", "[::1]", "localhost"]);

/** A loopback address may have any port (RFC 8252 §7.3); everything else must be equal. */
export function isRedirectAllowed(uri: string, allowed: readonly string[]): boolean {
  if (allowed.includes(uri)) return true;
  const given = URL.parse(uri);
  if (given === null || !LOOPBACK.has(given.hostname)) return false;
  return allowed.some((each) => {
    const url = URL.parse(each);
    if (url === null) return false;
    url.port = given.port;
    return url.href === given.href;
  });
}

interface Credentials {
  readonly id: string;
  readonly secret: string;
}

/**
 * Reads an application's credentials from an `Authorization: Basic` header (RFC 6749 §2.3.1), otherwise from the body.
 */
export function clientCredentials(authorization: readonly string[], body: Credentials): Credentials {
  const basic = /^basic +([\w+/=]+)$/i.exec(authorization[0] ?? "")?.[1];
  if (basic === undefined) return body;
  const text = Buffer.from(basic, "base64").toString("utf8");
  const colon = text.indexOf(":");
  return colon < 0
    ? { id: "", secret: "" }
    : { id: decoded(text.slice(0, colon)), secret: decoded(text.slice(colon + 1)) };
}

function decoded(text: string): string {
  return orUndefined(() => decodeURIComponent(text.replaceAll("+", " "))) ?? text;
}

/** RFC 7636 §4.6. */
export function verifiesChallenge(
  verifier: string,
  { challenge, challengeMethod }: { readonly challenge: string; readonly challengeMethod: string },
): boolean {
  if (challengeMethod === "plain") return verifier === challenge;
  return createHash("sha256").update(verifier).digest("base64url") === challenge;
}
