/** `sys/bridge` and `sys/bridge/sync`: what still depends on the old server, in a namespace and below it. */
import { findImport } from "@strongroom/core/common";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { formatTimestamp, type JsonValue, type LogicalResponse } from "@strongroom/logical";
import { isOpen } from "@strongroom/logical/bridge";
import { type Context, type Services, searchMounts, syncMounts } from "./bridged-mounts.ts";
import { dependenceIn, eachNamespace, type ImportedMount } from "./dependence.ts";

export function bridgeStatusPaths(services: Services): readonly SystemPath[] {
  const endpoint = { access: "sudo", run: "effect" } as const;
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
      description:
        "Lists the open gaps, the mounts that have a bridge or imported objects, and the people without a TOTP enrolment.",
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

function status(services: Services, { namespace, request, pacer }: Context): Promise<LogicalResponse> {
  const { store } = services.dependencies;
  return requestCommands(store, namespace, { ...request, pacer }).read(async (tx) => {
    const nowMs = store.logTimeMs();
    const [mounts, gaps]: [Named[], Named[]] = [[], []];
    const totp: JsonValue[] = [];
    const sealed = await eachNamespace(services, tx, async (prefix) => {
      const found = await dependenceIn(services, tx, nowMs);
      for (const mount of found.mounts) mounts.push({ path: prefix + mount.info.path, ...describe(mount, nowMs) });
      for (const { path, reason, bridged } of found.gaps) gaps.push({ path: prefix + path, reason, bridged });
      for (const { mount, name, entityId, methodId } of found.unenrolled)
        totp.push({ mount: prefix + mount.path, name, entity_id: entityId, method_id: methodId });
    });
    const move = findImport(services.namespaceKeys, tx);
    const isMoving =
      move?.state === "open" &&
      (move.namespace.startsWith(namespace.path) || namespace.path.startsWith(move.namespace));
    const data = { gaps: gaps.sort(byPath), mounts: mounts.sort(byPath), totp_missing: totp, sealed };
    return { kind: "data", data: { ...data, move_open: isMoving } };
  });
}

type Named = { readonly path: string } & Readonly<Record<string, JsonValue>>;

function byPath(a: Named, b: Named): number {
  return a.path < b.path ? -1 : 1;
}

function describe({ info, bridge, objects, gaps }: ImportedMount, nowMs: number): Record<string, JsonValue> {
  return {
    type: info.type,
    state: bridge === undefined ? "closed" : isOpen(bridge, nowMs) ? "open" : "expired",
    address: bridge?.address ?? "",
    until: bridge === undefined ? null : formatTimestamp(bridge.untilMs),
    last_sync: bridge?.syncedMs ? formatTimestamp(Math.floor(bridge.syncedMs)) : null,
    problems: bridge?.problems ?? [],
    moved: objects.length - gaps.length,
    waiting: new Map(gaps.map(({ path, reason }) => [path.slice(info.path.length), reason])),
  };
}
