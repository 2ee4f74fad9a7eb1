/**
 * `sys/internal/specs/openapi`: every endpoint that the client may see, as an OpenAPI 3.0 document. It is generated
 * from the declarations that also serve the requests, so it always matches them.
 */

import { namespaceOf, ROOT_NAMESPACE } from "@strongroom/core/common";
import {
  accessOf,
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemOperation,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { AUTH_PREFIX, isAuthMount, type MountEntry } from "@strongroom/core/mounts";
import { pluginPaths } from "@strongroom/core/plugins";
import { type FieldSchemas, type JsonValue, openApiDocument, openApiPaths } from "@strongroom/logical";
import { visibleMounts } from "./mounts/internal-ui-mounts.ts";

/** A plugin that does not answer in this time is left out. */
const PLUGINS_LIMIT_MS = 2_000;

const FIELDS = {
  context: {
    type: "string",
    // Not the context of an encryption.
    secret: false,
    description: "Ignored: the document is the same for all clients.",
    default: "",
  },
  generic_mount_paths: {
    type: "bool",
    description: "Replace mount paths with parameters such as {kv_mount_path}.",
    default: false,
  },
} as const satisfies FieldSchemas;

export function openApiPath(
  services: Pick<CoreServices, "dependencies" | "mounts" | "plugins" | "policies" | "tokens">,
  systems: () => readonly SystemBackend[],
): SystemPath {
  const { version } = services.dependencies;
  const show: SystemOperation<typeof FIELDS, SystemContext> = {
    summary: "Show the API as an OpenAPI document.",
    handler: async (context, fields) => {
      const generic = fields.get("generic_mount_paths");
      const paths = await describedPaths(services, context, { generic, systems: systems() });
      return { kind: "data", data: openApiDocument(version, paths) };
    },
  };
  return defineSystemPath({
    pattern: "internal/specs/openapi",
    effect: "none",
    access: "login",
    reply: "plain",
    idempotent: true,
    fields: FIELDS,
    operations: { read: show, update: show },
    synopsis: "The API as an OpenAPI document.",
    description: "Describes the mounts that the token's policies reach; without a token, the public ones.",
  });
}

async function describedPaths(
  services: Pick<CoreServices, "dependencies" | "mounts" | "plugins" | "policies" | "tokens">,
  context: SystemContext,
  { generic, systems }: { readonly generic: boolean; readonly systems: readonly SystemBackend[] },
): Promise<ReadonlyMap<string, JsonValue>> {
  const table = services.mounts.table(context.transaction, "read");
  const inRoot = namespaceOf(context.transaction) === ROOT_NAMESPACE;
  const seen = visibleMounts(services, context);
  const paths = new Map<string, JsonValue>();
  const entries = [...seen.secret, ...seen.auth];
  const deadlineMs = Math.min(context.request.deadlineMs, services.dependencies.clock.monotonicMs() + PLUGINS_LIMIT_MS);
  const ofPlugins = await Promise.all(
    entries.map(async ({ plugin, uuid }) => plugin && pluginPaths(services.plugins, uuid, { deadlineMs })),
  );
  for (const [index, entry] of entries.entries()) {
    const system = systems.find(({ mount }) => mount.path === entry.path);
    const backend = system?.backend ?? table.byPath.get(entry.path)?.backend;
    if (backend === undefined) continue;
    const path = generic && system === undefined ? genericPath(entry) : entry.path;
    const described =
      ofPlugins[index]?.map(([below, item]) => [`/${path}${below}`, item] as const) ??
      (system === undefined
        ? openApiPaths(backend.paths, { path })
        : openApiPaths(
            backend.paths.filter((definition) => inRoot || system.declaration(definition).namespaced),
            { path },
            (definition) => accessOf(system.declaration(definition)),
          ));
    for (const [at, item] of described) paths.set(at, path === entry.path ? item : withMountParameter(item, entry));
  }
  return paths;
}

function genericPath(entry: MountEntry): string {
  return `${isAuthMount(entry) ? AUTH_PREFIX : ""}{${mountParameter(entry)}}/`;
}

function mountParameter({ type }: MountEntry): string {
  return `${type.replaceAll("-", "_")}_mount_path`;
}

function withMountParameter(item: ReadonlyMap<string, JsonValue>, entry: MountEntry): JsonValue {
  const own = (item.get("parameters") ?? []) as readonly JsonValue[];
  const schema = { type: "string", default: entry.path.slice(isAuthMount(entry) ? AUTH_PREFIX.length : 0, -1) };
  const parameter = {
    name: mountParameter(entry),
    in: "path",
    required: true,
    description: "Where the backend is mounted.",
    schema,
  };
  return new Map([...item, ["parameters", [...own, parameter]]]);
}
