/**
 * Keeps web pages from using the agent's token. A browser lets any page send requests to a local port. The page can also
 * read the responses, if it makes its own host name resolve to that port's address (DNS rebinding).
 */
import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import type { ListenerConfig } from "../config/proxy-config.ts";
import { Refusal } from "./messages.ts";

/** These names cannot be registered in the public DNS: a single label, or a suffix for private use. */
const PRIVATE_NAME = /^[^.]*$|\.(?:local|internal|svc|consul|home\.arpa)$/;
const LOCAL_NAME = /(?:^|\.)localhost$/;
const LOOPBACK = /^(?:localhost|::1|127\.[\d.]+)$/;
const BROWSER = /Gecko\/|AppleWebKit\//;

type Listener = Pick<ListenerConfig, "address" | "tls" | "allowedHosts" | "allowedOrigins">;

/** Throws `Refusal` for a request from a page of another origin, or for a host name that is not the listener's. */
export function refuseWebPage(headers: IncomingHttpHeaders, listener: Listener): void {
  if (!isOwnHost(headers, listener)) {
    throw new Refusal(
      403,
      "the auto-auth token is not used for this Host: add the name to the listener's allowed_hosts",
    );
  }
  if (!isOwnOrigin(headers, listener)) {
    throw new Refusal(
      403,
      "a web page cannot use the auto-auth token: add its origin to the listener's allowed_origins",
    );
  }
}

function isOwnHost(headers: IncomingHttpHeaders, { address, tls, allowedHosts }: Listener): boolean {
  const name = URL.parse(`http://${headers.host ?? "localhost"}`)?.hostname.replace(/^\[|[\].]$/g, "");
  if ("path" in address && allowedHosts === undefined) return true;
  if (name === undefined) return false;
  const bound = "host" in address ? address.host.toLowerCase() : "";
  if (isIP(name) !== 0 || LOCAL_NAME.test(name) || name === bound) return true;
  if (allowedHosts !== undefined) {
    return allowedHosts.some((host) => (host.startsWith("*") ? name.endsWith(host.slice(1)) : name === host));
  }
  // With TLS the browser has compared the name with the certificate.
  if (tls !== undefined || PRIVATE_NAME.test(name)) return true;
  // Programs on other machines reach a listener by names that it cannot know.
  const isBrowser = "origin" in headers || "referer" in headers || BROWSER.test(headers["user-agent"] ?? "");
  return !LOOPBACK.test(bound) && !isBrowser;
}

function isOwnOrigin(headers: IncomingHttpHeaders, { allowedOrigins }: Listener): boolean {
  const { origin, host, upgrade } = headers;
  if (allowedOrigins.includes("*")) return true;
  // The request for an image or a link has no `Origin`, but a read can issue a credential.
  if (origin === undefined) return !["cross-site", "same-site"].includes(String(headers["sec-fetch-site"]));
  if (allowedOrigins.includes(origin.toLowerCase())) return true;
  return upgrade === undefined && host !== undefined && URL.parse(origin)?.host === host.toLowerCase();
}
