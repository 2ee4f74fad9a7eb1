/** The addresses to which a provider may send the browser with its code. */

const LOOPBACK_PORT = /^(https?:\/\/(?:localhost|127\.0\.0\.1|\[::1\])):\d{1,5}(?=\/|$)/;

/** Compares text, not parsed URLs (RFC 9700 §4.1.3). On loopback, any port is allowed (RFC 8252 §7.3). */
export function isAllowedRedirect(uri: string, allowed: readonly string[]): boolean {
  return allowed.some((candidate) => candidate.replace(LOOPBACK_PORT, "$1") === uri.replace(LOOPBACK_PORT, "$1"));
}

/** Removes the parameter `namespace`, so that one registered address serves all namespaces. */
export function splitNamespace(uri: string): { readonly redirectUri: string; readonly namespace?: string } {
  const url = URL.parse(uri);
  const namespace = url?.searchParams.get("namespace");
  if (!url || !namespace) return { redirectUri: uri };
  url.searchParams.delete("namespace");
  return { redirectUri: url.href, namespace };
}
