/** `sys/config/cors`: the origins whose scripts may call the API from a browser. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { changeBrowserSettings, readBrowserSettings } from "@strongroom/core/node";
import { invalidField, noEffect } from "@strongroom/logical";
import { canonicalHeaderName } from "../common/header-name.ts";
import { namedTrash } from "../common/named-trash.ts";

const MAX_ENTRIES = 256;
/** A scheme, a host and perhaps a port: the form in which browsers send an origin. */
const ORIGIN = /^[a-z][a-z0-9+.-]{0,31}:\/\/[\w.:[\]-]{1,260}$/;
/** The headers that Vault always allows and lists. Terraform subtracts exactly these from a response. */
const VAULT_HEADERS = [
  "Content-Type",
  "X-Requested-With",
  "X-Vault-AWS-IAM-Server-ID",
  "X-Vault-MFA",
  "X-Vault-No-Request-Forwarding",
  "X-Vault-Wrap-Format",
  "X-Vault-Wrap-TTL",
  "X-Vault-Policy-Override",
  "Authorization",
  "X-Vault-Token",
];
/** The headers that are always allowed. A stored list begins with them, and continues with those that were written. */
const API_HEADERS = [...VAULT_HEADERS, "X-Vault-Namespace", "X-Vault-Request", "Idempotency-Key"];

const BY_METHOD = "A write enables CORS, and a delete disables it.";

export function corsPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  const trash = namedTrash({
    noun: "CORS settings",
    path: () => "config/cors",
    find: (tx) => readBrowserSettings(tx, barrier).cors,
    put: ({ transaction }, _name, cors) => changeBrowserSettings(transaction, barrier, { cors }),
  });
  return defineSystemPath({
    pattern: "config/cors",
    object: { noun: "CORS settings" },
    trash,
    effect: { sharesRows: "one row holds these settings and the console's headers" },
    access: "sudo",
    reply: "top-level",
    fields: {
      allowed_origins: {
        type: "comma-string-slice",
        meaning: originOf,
        description: "Origins such as https://app.example.com, or *.",
      },
      allowed_headers: {
        type: "comma-string-slice",
        meaning: "lower-case",
        description: "Request headers besides those of the API.",
      },
      allow_credentials: {
        type: "bool",
        description: "Let scripts send client certificates and Kerberos tickets.",
        default: false,
      },
      enabled: { type: "bool", lacking: "no-effect", description: BY_METHOD },
      enable: noEffect("bool", BY_METHOD),
    },
    operations: {
      read: {
        summary: "Show the CORS settings.",
        handler: ({ transaction }) => {
          const { cors } = readBrowserSettings(transaction, barrier);
          if (cors === undefined) return { kind: "data", data: { enabled: false } };
          const { origins, headers, allowCredentials } = cors;
          return {
            kind: "data",
            data: {
              enabled: true,
              allowed_origins: origins,
              allowed_headers: [...VAULT_HEADERS, ...headers.slice(API_HEADERS.length)],
              allow_credentials: allowCredentials,
            },
          };
        },
      },
      update: {
        summary: "Enable CORS for some origins.",
        handler: ({ transaction }, fields) => {
          const origins = checkedOrigins(fields.get("allowed_origins") ?? []);
          const headers = withApiHeaders(fields.get("allowed_headers") ?? []);
          const allowCredentials = fields.get("allow_credentials");
          if (allowCredentials && origins.includes("*")) {
            throw invalidField(
              "allow_credentials needs a list of origins: with *, every web page could log in as its visitor",
            );
          }
          changeBrowserSettings(transaction, barrier, { cors: { origins, headers, allowCredentials } });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Disable CORS.",
        handler: (context) => {
          trash.keep(context, "");
          changeBrowserSettings(context.transaction, barrier, { cors: undefined });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Configure the origins whose scripts may call the API.",
    description: "CORS is disabled by default. While it is enabled, requests from other origins are refused.",
  });
}

function checkedOrigins(given: readonly string[]): readonly string[] {
  if (given.length === 0) throw invalidField("at least one origin or the wildcard must be provided");
  if (given.length > MAX_ENTRIES) throw invalidField(`allowed_origins may have at most ${MAX_ENTRIES} entries`);
  if (given.includes("*")) {
    if (given.length > 1) throw invalidField("allowed_origins is either * or a list of origins, not both");
    return given;
  }
  const origins = given.map(originOf);
  if (origins.every((origin) => ORIGIN.test(origin))) return origins;
  throw invalidField("an origin has a scheme and a host but no path or wildcard, such as https://app.example.com");
}

function withApiHeaders(given: readonly string[]): readonly string[] {
  if (given.length > MAX_ENTRIES) throw invalidField(`allowed_headers may have at most ${MAX_ENTRIES} entries`);
  const added = new Map(given.map((name) => [canonicalHeaderName(name), name]));
  for (const name of VAULT_HEADERS) added.delete(canonicalHeaderName(name));
  return [...API_HEADERS, ...added.values()];
}

function originOf(given: string): string {
  return given.toLowerCase().replace(/\/$/, "");
}
