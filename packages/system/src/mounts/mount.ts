/**
 * `sys/mounts/:path` and `sys/auth/:path`: enable an engine or auth method, show it, or disable it.
 */

import { findPlugin, isBuiltInVersion, namespaceOf, ownedBy, randomUuid } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  withoutTrailingSlash,
} from "@strongroom/core/endpoint";
import {
  AUTH_PREFIX,
  CUBBYHOLE_MOUNT,
  IDENTITY_MOUNT,
  isAuthMount,
  type MountEntry,
  type Mounts,
  PLAIN_MOUNT,
} from "@strongroom/core/mounts";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  NEEDS_PREPARE,
  noEffect,
  objectFields,
  refused,
} from "@strongroom/logical";
import { IMPORTED_ID } from "@strongroom/logical/bridge";
import { toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import { chosenId } from "../common/chosen-id.ts";
import {
  checkOutsideChildren,
  checkReserved,
  endOfMount,
  type MountCategory,
  mountPathOf,
  otherSpelling,
  SEND_THERE,
  withMount,
} from "../common/mount-change.ts";
import { disableMount } from "./disable-mount.ts";
import { leftBehindWarnings } from "./left-behind.ts";
import { mountBody } from "./mount-body.ts";
import { CONFIG_FIELDS, PLUGIN_VERSION, withConfig } from "./mount-config.ts";
import { choosePlugin, type Trial, withTrial } from "./mounted-plugin.ts";
import { trashedMountKind } from "./trashed-mount.ts";

type Services = ReviewServices & Pick<CoreServices, "plugins">;

const CONFIG_MEMBERS = {
  ...CONFIG_FIELDS,
  plugin_name: noEffect("string", "The field type names the plugin."),
  plugin_version: PLUGIN_VERSION,
} as const;

/** A flag that reads back, and has no other effect. */
const STORED_FLAG = { type: "bool", lacking: "no-effect", default: false } as const;

const FIELDS = {
  path: { type: "string", description: "The mount's path, such as secret." },
  type: { type: "string", description: 'The engine, method or plugin, such as "kv" or "userpass".' },
  description: { type: "string", size: "medium", description: "A description for operators.", default: "" },
  config: { type: "object", members: CONFIG_MEMBERS, description: "The settings of sys/mounts/:path/tune." },
  options: { type: "kv-pairs", description: 'Options of the engine, such as version "2".' },
  local: { ...STORED_FLAG, description: "There is only one cluster." },
  seal_wrap: { ...STORED_FLAG, description: "Everything is encrypted the same way." },
  external_entropy_access: { ...STORED_FLAG, description: "There is only one source." },
  plugin_name: {
    type: "string",
    aliases: ["type"],
    description: 'The type of the mount, if `type` is missing or "plugin".',
  },
  plugin_version: PLUGIN_VERSION,
  imported_id: {
    ...IMPORTED_ID,
    description: "The accessor at the source, set by `strongroom import -complete`. It is kept unless it is in use.",
  },
  imported_backend_uuid: {
    type: "string",
    description: "The UUID of a plugin's backend at the source, set by `strongroom import -complete`.",
  },
} as const satisfies FieldSchemas;

export function mountPath(services: Services, category: MountCategory): SystemPath {
  const { mounts, namespaces, dependencies } = services;
  const auth = category === "auth";
  // A rule that denies kv also stops kv-v2, while one that allows kv-v2 does not allow kv.
  const typesOf = (name: string): readonly string[] => [
    name,
    ...dependencies.backends.filter(({ aliases }) => aliases?.has(name)).map(({ type }) => type),
  ];
  return defineSystemPath({
    pattern: auth ? "auth/*path" : "mounts/*path",
    repeatable: true,
    object: auth ? { noun: "auth method", list: "auth" } : { noun: "secrets engine", list: "mounts" },
    effect: {
      class: auth ? "access" : "setting",
      sharesRows: "one row holds all mounts",
      touches: (_context, fields, operation) => otherSpelling(category, fields.get("path"), operation),
      changes: (context, fields, operation) =>
        operation === "delete" ? endOfMount(context, mountPathOf(category, fields.get("path"))) : [],
    },
    trash: trashedMountKind(services, category),
    comparison: { dependsOn: { delete: ["uuid"] } },
    names: { path: withoutTrailingSlash },
    // Enabling an auth method decides who can log in.
    access: auth ? "sudo" : "policy",
    reply: "top-level",
    fields: {
      ...FIELDS,
      type: { ...FIELDS.type, meaning: typesOf },
      plugin_name: { ...FIELDS.plugin_name, meaning: typesOf },
    },
    operations: {
      read: {
        summary: "Show one mount.",
        handler: ({ transaction }, fields) => {
          const at = mountPathOf(category, fields.get("path"));
          // Clients read auth methods below `sys/mounts/auth/`, because that needs no sudo.
          const found = at.startsWith(AUTH_PREFIX) ? "auth" : category;
          const entry = mountEntries(mounts, transaction, found).find(({ path }) => path === at);
          if (entry === undefined) {
            const what = auth ? `No auth engine at ${at.slice(AUTH_PREFIX.length)}` : `No secret engine mount at ${at}`;
            throw refused(what);
          }
          return { kind: "data", data: mountBody(mounts.asWritten(entry)) };
        },
      },
      update: {
        summary: "Enable an engine or auth method.",
        preparesOnDemand: true,
        prepare: async (context, fields): Promise<Trial | undefined> => {
          const { entry } = newMount(services, context, category, fields);
          const sha256 = entry.plugin?.running.sha256;
          return sha256 ? { sha256, paths: await services.plugins.tryOut(entry, context.request) } : undefined;
        },
        handler: async (context, fields) => {
          const { transaction, nowMs, presentMs, entropy } = context;
          const { entry: untried, warnings } = newMount(services, context, category, fields);
          const entry = withTrial(untried, context.prepared as Trial | undefined);
          // A path that is taken is refused before a program starts.
          mounts.change(transaction, (state) => withMount(state, entry ?? untried));
          if (entry === undefined) return NEEDS_PREPARE;
          if (auth) services.identities.entities.predecessors.arrive(transaction, entry);
          await mounts.initialize(transaction, entry, { nowMs, presentMs, entropy });
          return { kind: "empty", ...(warnings.length > 0 && { warnings }) };
        },
      },
      delete: {
        summary: "Disable it. The trash keeps it with its data, by default for seven days.",
        handler: async (context, fields) => {
          const at = mountPathOf(category, fields.get("path"));
          checkReserved(category, at, "unmount");
          checkOutsideChildren(namespaces, context.transaction, at, SEND_THERE);
          const warnings = await leftBehindWarnings(services, context, context.namespace, at);
          await disableMount(services, context, at);
          return { kind: "empty", ...(warnings.length > 0 && { warnings }) };
        },
      },
    },
    synopsis: auth ? "Enable and disable auth methods." : "Mount and unmount engines.",
    description:
      "Credentials in other systems are revoked first; if that fails, the mount stays. A disabled mount is unavailable " +
      "as soon as the response is sent, and its data is deleted when the trash purges it. The path can be reused at once.",
  });
}

/** Returns the entry that the fields describe. Throws `LogicalError`. */
function newMount(
  services: Services,
  context: SystemContext,
  category: MountCategory,
  fields: Fields<typeof FIELDS>,
): { readonly entry: MountEntry; readonly warnings: readonly string[] } {
  const { mounts, namespaces, namespaceKeys } = services;
  const { transaction, entropy } = context;
  const at = mountPathOf(category, fields.get("path"));
  checkReserved(category, at, "mount");
  checkOutsideChildren(namespaces, transaction, at);
  const written = fields.get("type") ?? "";
  const type = (written === "" || written === "plugin" ? fields.get("plugin_name") : undefined) || written;
  if (type === "") throw invalid("backend type must be specified as a string");
  if (type === "plugin") throw invalid("name the plugin in type, or in plugin_name beside it");
  const config = fields.get("config");
  const isRegistered = findPlugin(namespaceKeys, transaction, category, type) !== undefined;
  const configured = config?.get("plugin_version")?.asString() ?? "";
  // The version in `config` has never made the mounting of a built-in type fail.
  const version = fields.get("plugin_version") || (isRegistered ? configured : "");
  const importedUuid = fields.get("imported_backend_uuid");
  const plugin = choosePlugin(services, context, { category, name: type, version, importedUuid });
  const options = fields.get("options") ?? new Map<string, string>();
  const resolved = plugin === undefined ? mounts.resolveType(category, type, options) : { type, options };
  const kept = plugin === undefined ? mounts.keptType(type) : type;
  const plain: MountEntry = {
    ...PLAIN_MOUNT,
    ...ownedBy(namespaceOf(transaction)),
    path: at,
    type: resolved.type,
    uuid: randomUuid(entropy),
    accessor:
      importedAccessor(mounts, context, { category, given: fields.get("imported_id") }) ??
      `${category === "auth" ? "auth_" : ""}${kept}_${toHex(entropy.bytes(4))}`,
    description: fields.get("description"),
    options: Object.fromEntries(resolved.options),
    local: fields.get("local"),
    sealWrap: fields.get("seal_wrap"),
    externalEntropyAccess: fields.get("external_entropy_access"),
    ...(plugin && { plugin }),
  };
  const isPassedOver = plugin === undefined && version === "" && (isRegistered || isOfPlugin(configured));
  const warning = `This is the built-in ${type}. For a plugin of that name, register a version and give it as plugin_version.`;
  return {
    entry: withConfig(plain, objectFields(CONFIG_FIELDS, config).fields),
    warnings: isPassedOver ? [warning] : [],
  };
}

function isOfPlugin(version: string): boolean {
  return version !== "" && !isBuiltInVersion(version);
}

/** Returns undefined without an accessor, and for one that a mount of any namespace has. Throws `LogicalError`. */
function importedAccessor(
  mounts: Mounts,
  context: SystemContext,
  { category, given }: { readonly category: MountCategory; readonly given: string | undefined },
): string | undefined {
  const accessor = chosenId(context, given);
  if (!accessor) return undefined;
  // The built-in mounts have zeros, and each namespace has an `auth_token_…`.
  const isOwn = /^auth_token_|_0{8}$/.test(accessor);
  if (!/^[\w-]{1,64}_[0-9a-f]{8}$/.test(accessor) || accessor.startsWith("auth_") !== (category === "auth") || isOwn) {
    throw invalid(`imported_id must be an accessor such as ${category === "auth" ? "auth_userpass" : "kv"}_1a2b3c4d`);
  }
  const { parts } = mounts.all(context.transaction, "write").entries;
  const entries = parts.flatMap(({ state }) => [...state.mounts, ...state.closing]);
  return entries.some((entry) => entry.accessor === accessor) ? undefined : accessor;
}

/** All mounts of a category in their displayed form, with the built-in ones. */
export function mountEntries(mounts: Mounts, tx: Transaction, category: MountCategory): readonly MountEntry[] {
  const auth = category === "auth";
  const table = mounts.table(tx, "read");
  const cubbyhole = table.byPath.get(CUBBYHOLE_MOUNT.path);
  const ownEntries = cubbyhole === undefined ? [] : [cubbyhole.entry];
  const builtIn = auth ? [table.token.entry] : [table.system.entry, IDENTITY_MOUNT, ...ownEntries];
  const entries = table.state.mounts.filter((entry) => isAuthMount(entry) === auth);
  return [...builtIn, ...entries].map((entry) => mounts.shown(entry));
}
