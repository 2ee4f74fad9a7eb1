/** Removes from the responses of a node what must not leave the operator's hands. */
import type { ApiBody } from "../http/server-api.ts";

type Members = Readonly<Record<string, unknown>>;

const REDACTED = "[redacted]";
const MOUNT_FIELDS = ["type", "accessor", "local", "seal_wrap"];
const MOUNT_SETTINGS = ["default_lease_ttl", "max_lease_ttl", "token_type"];

/** What each redaction removes, for the bundle's index. */
export const REDACTIONS = {
  "mounts.json, auth.json, audit.json": "descriptions, options and all settings other than lifetimes",
  "requests.json": "the path of each request below its first segment, or below the second for sys/ and auth/",
  "all files": "text in the form of a token, and the token of this command",
} as const;

/** Keeps the fields of mounts and audit devices that cannot hold free text. Options may have a password or a header. */
export function withoutOptions({ data = {} }: ApiBody): Members {
  return mapValues(data ?? {}, (mount) => ({
    ...pick(mount, MOUNT_FIELDS),
    config: pick((mount["config"] ?? {}) as Members, MOUNT_SETTINGS),
  }));
}

/** Shortens the paths of running requests, which name secrets and may contain a token or a lease id. */
export function withoutPaths(requests: ApiBody): Members {
  return mapValues(requests, (request) => {
    const segments = String(request["request_path"]).split("/");
    const kept = segments[2] === "sys" || segments[2] === "auth" ? 4 : 3;
    const path = [...segments.slice(0, kept), ...(segments.length > kept ? [REDACTED] : [])].join("/");
    return { ...request, request_path: path };
  });
}

/** Replaces tokens. No response or log line should have one, so this is a second line of defence. */
export function withoutTokens(text: string, own: string | undefined): string {
  const plain = text.replace(/\bhv[sbr]\.[\w.-]{20,}/g, REDACTED);
  // A development token such as "root" is an ordinary word.
  return own === undefined || own.length < 8 ? plain : plain.replaceAll(own, REDACTED);
}

function pick(members: Members, names: readonly string[]): Members {
  return Object.fromEntries(Object.entries(members).filter(([name]) => names.includes(name)));
}

function mapValues(members: Members, change: (value: Members) => Members): Members {
  return Object.fromEntries(Object.entries(members).map(([name, value]) => [name, change(value as Members)]));
}
