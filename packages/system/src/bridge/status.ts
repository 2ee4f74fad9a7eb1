/** `sys/bridge` and `sys/bridge/sync`: what still depends on the old server, in a namespace and below it. */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { formatTimestamp, type JsonValue, type LogicalResponse } from "@strongroom/logical";
import { BRIDGE, type Bridge, type ImportedObject, isOpen } from "@strongroom/logical/bridge";
import { type Context, type Services, searchMounts, syncMounts, workOf } from "./bridged-mounts.ts";
import { type Person, unenrolled } from "./unenrolled.ts";

const OTHER_SOURCE = "it was imported from another server or mount than the bridge leads to";

export function bridgeStatusPaths(services: Services): readonly SystemPath[] {
  const endpoint = { access: "sudo", run: "effect", reply: "envelope", fields: {} } as const;
  return [
    defineSystemPath({
      ...endpoint,
      pattern: "bridge",
      operations: {
        read: {
          summary: "Show what still depends on the old server.",
          handler: (context) => status(services, context),
        },
      },
      synopsis: "The bridge to the old server.",
      description: "Lists the mounts that have a bridge or imported objects, and the people without a TOTP enrolment.",
    }),
    defineSystemPath({
      ...endpoint,
      pattern: "bridge/sync",
      effect: "session",
      operations: {
        update: {
          summary: "Compare the bridged mounts with the old server now.",
          async handler(context) {
            const { mounts, sealed } = await searchMounts(services, context);
            return { kind: "data", data: { problems: await syncMounts(services, context, mounts), sealed } };
          },
        },
      },
      synopsis: "End the learned credentials that the old server has destroyed.",
      description: "It also makes the reserved transit keys. The leader does the same every five minutes.",
    }),
  ];
}

async function status(services: Services, context: Context): Promise<LogicalResponse> {
  const { store } = services.dependencies;
  const found = await searchMounts(services, context);
  const mounts: JsonValue[] = [];
  const people = new Map<string, Person[]>();
  for (const mount of found.mounts) {
    const { bridge, objects } = await workOf(services, context, mount).read(async (storage) => ({
      bridge: BRIDGE.read(storage),
      objects: await mount.hooks.imported(storage),
    }));
    if (bridge === undefined && objects.length === 0) continue;
    mounts.push({ path: mount.path, type: mount.info.type, ...describe(bridge, objects, store.logTimeMs()) });
    const users = objects.flatMap(({ aliasName: name }) => (name === undefined ? [] : [{ mount: mount.info, name }]));
    people.set(mount.namespace.id, [...(people.get(mount.namespace.id) ?? []), ...users]);
  }
  const totp: JsonValue[] = [];
  for (const namespace of found.namespaces) {
    const prefix = namespace.path.slice(context.namespace.path.length);
    const commands = requestCommands(store, namespace, { ...context.request, pacer: context.pacer });
    for (const each of await commands.read((tx) => unenrolled(services, tx, people.get(namespace.id) ?? []))) {
      totp.push({
        mount: prefix + each.mount.path,
        name: each.name,
        entity_id: each.entityId,
        method_id: each.methodId,
      });
    }
  }
  return { kind: "data", data: { mounts, totp_missing: totp, sealed: found.sealed } };
}

function describe(
  bridge: Bridge | undefined,
  objects: readonly ImportedObject[],
  nowMs: number,
): Record<string, JsonValue> {
  const waiting = objects
    .filter(({ dependence }) => dependence !== "")
    .map(
      ({ path, source, dependence }) => [path, bridge && source !== bridge.source ? OTHER_SOURCE : dependence] as const,
    );
  return {
    state: bridge === undefined ? "closed" : isOpen(bridge, nowMs) ? "open" : "expired",
    address: bridge?.address ?? "",
    until: bridge === undefined ? null : formatTimestamp(bridge.untilMs),
    last_sync: bridge?.syncedMs ? formatTimestamp(Math.floor(bridge.syncedMs)) : null,
    problems: bridge?.problems ?? [],
    moved: objects.length - waiting.length,
    waiting: new Map(waiting),
  };
}
