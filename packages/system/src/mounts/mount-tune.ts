/** `sys/mounts/:path/tune` and `sys/auth/:path/tune`: reads and changes a mount's settings. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { recordMove } from "@strongroom/core/history";
import type { MountEntry, MountTable, MountView } from "@strongroom/core/mounts";
import { type FieldSchemas, type Fields, type MoveEnd, refused, type SecretMove } from "@strongroom/logical";
import {
  checkTunable,
  type MountCategory,
  mountPathOf,
  otherSpelling,
  withMountTuned,
} from "../common/mount-change.ts";
import { requireSharesRestricted } from "../shares/moved-mount.ts";
import { tuneBody } from "./mount-body.ts";
import { CONFIG_FIELDS, PLUGIN_VERSION, withConfig } from "./mount-config.ts";
import { withPluginVersion } from "./mounted-plugin.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaceKeys" | "policies" | "shares">;

const FIELDS = {
  path: { type: "string", description: "The mount's path." },
  description: { type: "string", size: "medium", description: "A description for operators." },
  options: { type: "kv-pairs", description: 'Options to change; "" removes one, the others are kept.' },
  plugin_version: PLUGIN_VERSION,
  ...CONFIG_FIELDS,
} as const satisfies FieldSchemas;

export function mountTunePath(services: Services, category: MountCategory): SystemPath {
  const { mounts } = services;
  return defineSystemPath({
    pattern: category === "auth" ? "auth/*path/tune" : "mounts/*path/tune",
    effect: {
      class: category === "auth" ? "access" : "setting",
      partOf: category === "auth" ? "auth/*path" : "mounts/*path",
      sharesRows: "one row holds all mounts",
      touches: (_context, fields, operation) => otherSpelling(category, fields.get("path"), operation, "/tune"),
    },
    form: { common: ["description", "default_lease_ttl", "max_lease_ttl"] },
    access: category === "auth" ? "sudo" : "policy",
    reply: "top-level",
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the current settings.",
        handler: ({ transaction }, fields) => {
          const { entry, info } = findView(mounts.table(transaction, "read"), category, fields);
          return { kind: "data", data: tuneBody({ entry: mounts.shown(entry), info }) };
        },
      },
      update: {
        summary: "Change settings; the others are kept.",
        handler: async ({ transaction, nowMs }, fields) => {
          const { entry } = findView(mounts.table(transaction, "write"), category, fields);
          checkTunable(entry.path);
          const versioned = withPluginVersion(services, transaction, entry, fields.get("plugin_version") ?? "");
          const changed = tuned(services, versioned, fields);
          await requireSharesRestricted({ services, tx: transaction }, changed);
          mounts.change(transaction, (state) => withMountTuned(state, changed));
          const move = moveOfValues(services, entry, changed);
          if (move !== undefined) recordMove(services.identities.rows, transaction, move, nowMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "A mount's settings.",
    description: "TTLs are returned in seconds, with the system's defaults if the mount has none.",
  });
}

function tuned({ mounts }: Services, entry: MountEntry, fields: Fields<typeof FIELDS>): MountEntry {
  const options = new Map(Object.entries(entry.options));
  for (const [name, value] of fields.get("options") ?? []) {
    if (value === "") options.delete(name);
    else options.set(name, value);
  }
  const described = {
    ...entry,
    options: Object.fromEntries(mounts.retuned(entry, options)),
    description: fields.get("description") ?? entry.description,
  };
  return withConfig(described, fields);
}

/** A KV mount that gets versions serves its secrets at other paths, which is a move for their readers. */
function moveOfValues({ mounts }: Services, before: MountEntry, after: MountEntry): SecretMove | undefined {
  const endOf = (entry: MountEntry): MoveEnd => ({
    mountPath: entry.path,
    mountUuid: entry.uuid,
    path: mounts.backendOf(entry)?.watchable?.dataPrefix ?? "",
  });
  const [from, to] = [endOf(before), endOf(after)];
  return from.path === to.path ? undefined : { kind: "move", from, to };
}

/** `sys/mounts/auth/token/tune` also refers to the auth method, as in Vault. Throws `LogicalError`. */
function findView(table: MountTable, category: MountCategory, fields: Fields<typeof FIELDS>): MountView {
  const at = mountPathOf(category, fields.get("path"));
  const view = [table.system, table.token].find(({ entry }) => entry.path === at) ?? table.byPath.get(at);
  if (view === undefined) {
    throw refused(`tune of path "${at}" failed: no mount entry found`);
  }
  return view;
}
