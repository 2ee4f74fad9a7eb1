/** `sys/internal/ui/mounts`: the CLI reads it before each `kv` command to find the mount and its version. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { AUTH_PREFIX, findMount, type MountEntry, type MountTable } from "@strongroom/core/mounts";
import { type JsonMembers, PermissionDeniedError } from "@strongroom/core/request";
import type { MountCategory } from "../common/mount-change.ts";
import { mountEntries } from "./mount.ts";
import { mountBodies, mountBody } from "./mount-body.ts";

type Services = Pick<CoreServices, "mounts" | "policies" | "tokens">;

export function internalUiMountsPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "internal/ui/mounts",
    access: "login",
    operations: {
      read: {
        summary: "Show the mounts that the token may see, or the public ones without a token.",
        handler: (context) => {
          const seen = visibleMounts(services, context);
          const table = services.mounts.table(context.transaction, "read");
          const fullBody = (entry: MountEntry): JsonMembers => mountBody(withLifetimes(table, entry));
          const bodies = (category: MountCategory): JsonMembers => {
            const prefix = category === "auth" ? AUTH_PREFIX : "";
            return mountBodies(seen[category], prefix, seen.known ? fullBody : briefBody);
          };
          return { kind: "data", data: { auth: bodies("auth"), secret: bodies("secret") } };
        },
      },
    },
    synopsis: "The mounts that the token may see.",
    description:
      "Web consoles use this path. It returns the mounts on or below which the token's policies grant anything; without a token, the mounts with " +
      "listing_visibility=unauth, with few details.",
  });
}

/** The mounts that the client may see: needs no token, but a token that is sent must be valid. */
export interface VisibleMounts extends Readonly<Record<MountCategory, readonly MountEntry[]>> {
  /** True if there is a token. */
  readonly known: boolean;
}

/** Selects the mounts that the client may see. Throws `PermissionDeniedError` for an invalid token. */
export function visibleMounts(
  { mounts, policies, tokens: { authenticator } }: Services,
  { transaction, request, nowMs }: SystemContext,
): VisibleMounts {
  const { token, remoteAddress } = request;
  const bearer =
    token === undefined
      ? undefined
      : authenticator.authenticate(transaction, authenticator.present(token), "read", { remoteAddress, nowMs });
  const acl = bearer === undefined ? undefined : policies.aclOf(transaction, bearer.entry, "read");
  const sees = (entry: MountEntry): boolean =>
    entry.listingVisibility === "unauth" || acl?.reaches(entry.path) === true;
  return {
    known: bearer !== undefined,
    auth: mountEntries(mounts, transaction, "auth").filter(sees),
    secret: mountEntries(mounts, transaction, "secret").filter(sees),
  };
}

/** Shows the lifetimes that a mount inherits from the system, where `sys/mounts` shows 0. */
function withLifetimes(table: MountTable, entry: MountEntry): MountEntry {
  const { info } = table.byPath.get(entry.path) ?? (entry.path === table.token.entry.path ? table.token : table.system);
  const { defaultLeaseTtlSeconds, maxLeaseTtlSeconds } = info.config;
  return { ...entry, defaultLeaseTtlSeconds, maxLeaseTtlSeconds };
}

function briefBody({ type, description, options }: MountEntry): JsonMembers {
  return { description, options: Object.keys(options).length === 0 ? null : options, type };
}

export function internalUiMountPath({ mounts, policies }: Pick<CoreServices, "mounts" | "policies">): SystemPath {
  return defineSystemPath({
    pattern: "internal/ui/mounts/*path",
    access: "authenticated",
    follows: "path",
    fields: { path: { type: "string", description: "A path at or below the mount." } },
    operations: {
      read: {
        summary: "Show the mount that serves a path.",
        handler: (context, fields) => {
          const wanted = (fields.get("path") ?? "").replace(/\/?$/, "/");
          const { transaction, token, followedPrefix: prefix } = context;
          const table = mounts.table(transaction, "read");
          const mount = findMount(table, wanted.slice(prefix.length));
          // The same message for a missing mount and a hidden one, so that clients cannot distinguish them.
          if (mount === undefined || !policies.aclOf(transaction, token, "read").reaches(mount.entry.path)) {
            throw new PermissionDeniedError(
              `preflight capability check returned 403, please ensure client's policies grant access to path "${wanted}"`,
              true,
              "hidden_mount",
            );
          }
          return {
            kind: "data",
            data: {
              ...mountBody(withLifetimes(table, mounts.shown(mount.entry))),
              path: prefix + mount.entry.path,
              token_has_limited_uses: token.numUses !== 0,
            },
          };
        },
      },
    },
    synopsis: "The mount that serves a path.",
    description:
      "Clients learn an engine's version from this path. Every token can read this for the mounts that it may use. token_has_limited_uses tells a client to omit optional requests.",
  });
}
