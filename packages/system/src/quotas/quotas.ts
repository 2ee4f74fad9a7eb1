/** `sys/quotas/config` and `sys/quotas/rate-limit`: limits for the requests of each client address. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { RateLimit } from "@strongroom/core/quotas";
import { type JsonNode, type LogicalResponse, readBack, refused, unsupported } from "@strongroom/logical";
import { ownMember } from "@strongroom/runtime";
import { nameListPath } from "../common/name-list.ts";
import { namedTrash } from "../common/named-trash.ts";
import { requireScope, SCOPE_FIELDS, scopeIn } from "./quota-scope.ts";

const BY_ADDRESS = "A limit counts the requests of each client address.";

export function quotasConfigPath({ quotas }: Pick<CoreServices, "quotas">): SystemPath {
  return defineSystemPath({
    pattern: "quotas/config",
    repeatable: true,
    object: { noun: "quota settings" },
    effect: { class: "access", sharesRows: "one row holds these settings and the rate limits" },
    access: "policy",
    fields: {
      rate_limit_exempt_paths: {
        type: "comma-string-slice",
        description: "Paths without limits; a * at the end stands for the rest.",
      },
      absolute_rate_limit_exempt_paths: {
        type: "comma-string-slice",
        aliases: ["rate_limit_exempt_paths"],
        description: "Further paths without limits. Those of both lists begin at the root namespace.",
      },
      enable_rate_limit_audit_logging: { type: "bool", description: "Record refused requests in the audit trail." },
      enable_rate_limit_response_headers: { type: "bool", description: "Add X-Ratelimit-… headers to responses." },
    },
    operations: {
      read: {
        summary: "Settings that apply to all limits.",
        handler: ({ transaction }) => {
          const settings = quotas.settings(transaction);
          return {
            kind: "data",
            data: {
              absolute_rate_limit_exempt_paths: settings.absoluteExemptPaths ?? [],
              enable_rate_limit_audit_logging: settings.auditRefusals,
              enable_rate_limit_response_headers: settings.responseHeaders,
              rate_limit_exempt_paths: settings.exemptPaths,
            },
          };
        },
      },
      update: {
        summary: "Change the settings that apply to all limits.",
        handler: ({ transaction }, fields) => {
          const before = quotas.settings(transaction);
          quotas.save(transaction, {
            ...before,
            exemptPaths: fields.get("rate_limit_exempt_paths") ?? before.exemptPaths,
            absoluteExemptPaths: fields.get("absolute_rate_limit_exempt_paths") ?? before.absoluteExemptPaths ?? [],
            auditRefusals: fields.get("enable_rate_limit_audit_logging") ?? before.auditRefusals,
            responseHeaders: fields.get("enable_rate_limit_response_headers") ?? before.responseHeaders,
          });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Settings that apply to all limits.",
    description: "Endpoints that need no token and work on a sealed node, such as sys/health, are never limited.",
  });
}

export function rateLimitsPath({ quotas }: Pick<CoreServices, "quotas">): SystemPath {
  return nameListPath({
    pattern: "quotas/rate-limit",
    access: "policy",
    names: (tx) => Object.keys(quotas.settings(tx).rateLimits).sort(),
    summary: "List the names of all rate limits.",
    synopsis: "The names of all rate limits.",
    description: "Of several limits the most specific one applies to a request.",
  });
}

export function rateLimitPath(
  services: Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "quotas">,
): SystemPath {
  const { quotas } = services;
  const trash = namedTrash({
    noun: "rate limit quota",
    path: (name) => `quotas/rate-limit/${name}`,
    find: (tx, name) => ownMember(quotas.settings(tx).rateLimits, name),
    put({ transaction }, name, limit) {
      const settings = quotas.settings(transaction);
      requireScope(services, transaction, limit, settings.rateLimits);
      quotas.save(transaction, { ...settings, rateLimits: { ...settings.rateLimits, [name]: limit } });
    },
  });
  return defineSystemPath({
    pattern: "quotas/rate-limit/:name",
    repeatable: true,
    object: { noun: "rate limit quota", list: "quotas/rate-limit" },
    trash,
    effect: "access",
    access: "policy",
    fields: {
      ...SCOPE_FIELDS,
      rate: {
        type: "json",
        meaning: (text: string) => Number(text) || text.trim(),
        description: "Requests of a client address in an interval.",
      },
      interval: { type: "duration", description: "The interval (default: 1s)." },
      block_interval: { type: "duration", description: "Refuse a client for this time after it exceeded the rate." },
      ...readBack({
        group_by: unsupported("string", BY_ADDRESS, "ip"),
        secondary_rate: unsupported("int", BY_ADDRESS),
      }),
    },
    operations: {
      read: {
        summary: "Show a rate limit.",
        handler: ({ transaction }, fields) => {
          const name = fields.get("name");
          const limit = ownMember(quotas.settings(transaction).rateLimits, name);
          if (limit === undefined) return { kind: "not-found" };
          return {
            kind: "data",
            data: {
              block_interval: limit.blockSeconds,
              inheritable: limit.inheritable,
              interval: limit.intervalSeconds,
              name,
              path: limit.path,
              rate: limit.rate,
              role: limit.role,
              type: "rate-limit",
            },
          };
        },
      },
      update: {
        summary: "Create or change a rate limit.",
        handler: async ({ transaction }, fields): Promise<LogicalResponse> => {
          const name = fields.get("name");
          const settings = quotas.settings(transaction);
          const before = ownMember(settings.rateLimits, name);
          const limit: RateLimit = {
            ...scopeIn(services, transaction, fields, settings.rateLimits),
            rate: rateOf(fields.get("rate")) ?? before?.rate ?? 0,
            intervalSeconds: fields.get("interval") || (before?.intervalSeconds ?? 1),
            blockSeconds: fields.get("block_interval") ?? before?.blockSeconds ?? 0,
          };
          if (!(limit.rate > 0)) throw refused("'rate' is invalid");
          quotas.save(transaction, { ...settings, rateLimits: { ...settings.rateLimits, [name]: limit } });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a rate limit.",
        handler: (context, fields) => {
          const { transaction } = context;
          trash.keep(context, fields.get("name"));
          const settings = quotas.settings(transaction);
          const { [fields.get("name")]: _deleted, ...rateLimits } = settings.rateLimits;
          quotas.save(transaction, { ...settings, rateLimits });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Limit the requests of each client address.",
    description:
      "Of several limits the most specific one applies: for a role, a path, a mount, a namespace. Refused requests get the " +
      "status 429 and the header Retry-After.",
  });
}

function rateOf(given: JsonNode | undefined): number | undefined {
  if (given === undefined || given.isNull()) return undefined;
  const rate = Number(given.asNumberText() ?? given.asString()?.trim() ?? "");
  if (rate > 0 && Number.isFinite(rate)) return rate;
  throw refused("'rate' is invalid");
}
