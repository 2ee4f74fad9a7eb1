/** Reads the user and password of URLs, also of those that no parser accepts because the password is not escaped. */

export interface UrlCredential {
  /** The offset of the scheme. */
  readonly offset: number;
  readonly scheme: string;
  /** Empty if the URL has only one of the two, which is then the `password`. */
  readonly user: string;
  readonly password: string;
  readonly host: string;
}

const SCHEME = /(?<=([a-z][a-z\d+.-]{0,31})):\/\//iy;
const REST = /[^\0- "`\x7f]{1,700}/y;

/** Returns the credential of the URL whose `://` is at `at`. A user without a colon counts only with `orUser`. */
export function urlCredentialAt(text: string, at: number, orUser = false): UrlCredential | undefined {
  REST.lastIndex = at + 3;
  const [rest = ""] = (REST.exec(text)?.[0] ?? "").split("://", 1);
  const firstAt = rest.indexOf("@");
  SCHEME.lastIndex = at;
  const scheme = firstAt < 0 ? undefined : SCHEME.exec(text)?.[1];
  if (scheme === undefined) return undefined;
  // The user may be a mail address, and the password may have an @ of its own.
  const authorityEnd = rest.slice(firstAt).search(/[/',]/);
  const lastAt = rest.lastIndexOf("@", authorityEnd < 0 ? rest.length : firstAt + authorityEnd);
  const [info, host] = [rest.slice(0, lastAt), /^[\w.$%{[<(/-][\w.-]{0,255}/.exec(rest.slice(lastAt + 1))?.[0]];
  const colon = info.indexOf(":");
  const [user, password] = [info.slice(0, Math.max(0, colon)), info.slice(colon + 1)];
  // In `host:8080/@scope` the colon precedes a port.
  const isPath = /[/?#[']/.test(colon < 0 ? info : user) || /^(?:\d{1,5}|\$?\{\w+\}|port)?[/?#]/i.test(password);
  if (host === undefined || password === "" || isPath || (colon < 0 && !orUser)) return undefined;
  return { offset: at - scheme.length, scheme: scheme.toLowerCase(), user, password, host };
}

export function urlCredentials(text: string): readonly UrlCredential[] {
  return [...text.matchAll(/:\/\//g)].flatMap(({ index }) => urlCredentialAt(text, index) ?? []);
}
