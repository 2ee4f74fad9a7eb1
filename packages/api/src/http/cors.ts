/** Cross-origin resource sharing: the response headers that let scripts of other origins call the API. */
import type { CorsSettings } from "@strongroom/core";
import { ListenerRefusalError } from "./errors.ts";

const METHODS = "DELETE,GET,OPTIONS,PATCH,POST,PUT,LIST";
const PREFLIGHT_MAX_AGE_SECONDS = 300;

export function allowsOrigin({ origins }: CorsSettings, origin: string): boolean {
  return origins.includes("*") || origins.includes(origin.toLowerCase());
}

/**
 * The headers of the response to a request with an `Origin`. Undefined while CORS is disabled, and for the server's own
 * pages. Throws `ListenerRefusalError` for an origin that is not allowed.
 */
export function corsHeaders(
  cors: CorsSettings | undefined,
  { method, origin, host }: { readonly method: string; readonly origin: string; readonly host: string | undefined },
): ReadonlyMap<string, string> | undefined {
  if (cors === undefined) return undefined;
  if (!allowsOrigin(cors, origin)) {
    if (host !== undefined && URL.parse(origin)?.host === host.toLowerCase()) return undefined;
    throw new ListenerRefusalError(403, ["origin not allowed"]);
  }
  const headers = new Map([
    ["Access-Control-Allow-Origin", origin],
    ["Vary", "Origin"],
  ]);
  if (cors.allowCredentials) headers.set("Access-Control-Allow-Credentials", "true");
  if (method !== "OPTIONS")
    return headers.set("Access-Control-Expose-Headers", "Retry-After,Strongroom-Code,Strongroom-Subcode");
  return headers
    .set("Access-Control-Allow-Methods", METHODS)
    .set("Access-Control-Allow-Headers", cors.headers.join(","))
    .set("Access-Control-Max-Age", String(PREFLIGHT_MAX_AGE_SECONDS));
}
