/** The forward proxy that the environment names for all requests. */
import { LocalError } from "../errors.ts";
import type { Context } from "./context.ts";
import { findVariable } from "./environment.ts";

/** The URL may contain a password, so errors do not repeat it. Throws `LocalError`. */
export function proxyFrom(environment: Context["environment"]): URL | undefined {
  const variable = findVariable(environment, "PROXY_ADDR") ?? findVariable(environment, "HTTP_PROXY");
  if (variable === undefined) return undefined;
  const url = httpUrl(variable.value);
  if (url === undefined)
    throw new LocalError(`Invalid ${variable.name}: give the proxy's URL, such as http://host:3128.`);
  return url;
}

export function httpUrl(text: string): URL | undefined {
  const url = URL.parse(text);
  return url !== null && ["http:", "https:"].includes(url.protocol) ? url : undefined;
}
