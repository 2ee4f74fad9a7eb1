/**
 * The rule for every outgoing connection: a CA that is given takes effect, or the settings are refused. An operator who names
 * a CA believes that the connection is encrypted, and that its peer is verified.
 *
 * A service that an unattended upgrade may restart reports the reason in place of the refusal, and its check refuses.
 */
import { endpointOf, isLoopback } from "./proxy-choice.ts";

/** What one connection does with the settings that name its CA. */
export interface CaUse {
  /** Those settings by their names, each with its value. An empty value counts as not given. */
  readonly given: Readonly<Record<string, unknown>>;
  /** The change that would make the connection use them, such as "set tls=true". Undefined if it uses them. */
  readonly needs: string | undefined;
}

/** Returns the reason for a refusal, which names the setting and its remedy. Undefined if each CA takes effect. */
export function findUnusedCa(uses: readonly CaUse[]): string | undefined {
  for (const { given, needs } of uses) {
    const setting = Object.keys(given).find((name) => Boolean(given[name]));
    if (setting !== undefined && needs !== undefined) {
      return `${setting} would not protect the connection: ${needs}, or remove ${setting}`;
    }
  }
  return undefined;
}

/** The use of a CA by a connection to `address`, which is the value of `setting`. */
export function caOverHttp(given: CaUse["given"], setting: string, address: string): CaUse {
  return { given, needs: URL.parse(address)?.protocol === "http:" ? `use https:// in ${setting}` : undefined };
}

/**
 * Works like `caOverHttp`, for a program whose environment may name a CA for another address. Plain HTTP on this machine,
 * as to an agent or a development server, passes.
 */
export function caOverRemoteHttp(given: CaUse["given"], setting: string, address: string): CaUse {
  const url = URL.parse(address);
  const isLocal = url !== null && isLoopback(endpointOf(url).host);
  return isLocal ? { given, needs: undefined } : caOverHttp(given, setting, address);
}
