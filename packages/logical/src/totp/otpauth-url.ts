/** The URLs that authenticator apps read from QR codes: `otpauth://totp/ISSUER:ACCOUNT?secret=…`. */
import { LogicalError } from "@strongroom/runtime";
import { toBase32 } from "./base32.ts";
import type { OneTimeCodeSettings } from "./one-time-code.ts";

/** What a URL says. Missing parts are undefined. */
export interface UrlParts {
  readonly secret: string | undefined;
  readonly issuer: string | undefined;
  readonly accountName: string | undefined;
  readonly algorithm: string | undefined;
  readonly digits: string | undefined;
  readonly period: string | undefined;
}

/**
 * Parses an `otpauth://` URL. Throws `LogicalError` for an invalid one. The message never repeats the URL, which has
 * the secret.
 */
export function readOtpauthUrl(text: string): UrlParts {
  const [, type, label = "", query = ""] =
    /^otpauth:\/\/([^/?#]*)(?:\/([^?#]*))?(?:\?([^#]*))?$/i.exec(text.trim()) ?? [];
  if (type === undefined) throw invalid("it must begin with otpauth://");
  if (type.toLowerCase() !== "totp") throw invalid("only the type totp is supported");
  const [first = "", ...rest] = decode(label).split(":");
  const parameters = new URLSearchParams(query);
  const take = (name: string): string | undefined => parameters.get(name) || undefined;
  return {
    secret: take("secret"),
    issuer: take("issuer") ?? (rest.length > 0 ? first : undefined),
    accountName: (rest.length > 0 ? rest.join(":") : first).trim(),
    algorithm: take("algorithm"),
    digits: take("digits"),
    period: take("period"),
  };
}

/** A new key as authenticator apps read it. */
export interface OtpauthKey extends OneTimeCodeSettings {
  readonly issuer: string;
  readonly accountName: string;
}

export function writeOtpauthUrl(key: OtpauthKey): string {
  const { issuer, accountName, algorithm, digits, periodSeconds, secret } = key;
  const label = (issuer === "" ? [accountName] : [issuer, accountName]).map(encode).join(":");
  const parameters = [
    `algorithm=${algorithm}`,
    `digits=${digits}`,
    ...(issuer === "" ? [] : [`issuer=${encode(issuer)}`]),
    `period=${periodSeconds}`,
    `secret=${toBase32(secret)}`,
  ];
  return `otpauth://totp/${label}?${parameters.join("&")}`;
}

/** Apps show an address better when its @ is not escaped. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll("%40", "@");
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalid("a % in it is not followed by two hexadecimal digits");
  }
}

function invalid(reason: string): LogicalError {
  return new LogicalError("invalid_field", `the url is invalid: ${reason}`);
}
