/** `sys/events/subscribe/<type>`: the changes of all mounts in the form of Vault's events. */

import { inNamespace, isOpen, isWithin, type Namespace, namespaceOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { ALL_MOUNTS, type FeedChange, type FeedEvent } from "@strongroom/core/feed";
import { type JsonMembers, namespacePrefix } from "@strongroom/core/request";
import { type EventFilter, mayRead, parseEventFilter, requireRequest } from "@strongroom/core/streams";
import { type Bearer, matcher } from "@strongroom/core/token";
import { invalid } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { cloudEvent, metadataOf, type VaultEvent } from "./cloud-event.ts";
import { WatcherRights } from "./watcher-rights.ts";

/** The events that a subscriber asks for. */
interface Selection {
  readonly type: (type: string) => boolean;
  /** For the namespaces below the request's, by their relative paths. */
  readonly namespace: (path: string) => boolean;
  readonly filter: EventFilter;
}

export function eventsSubscribePath(
  services: Pick<CoreServices, "dependencies" | "feed" | "mounts" | "namespaces" | "policies" | "streams">,
): SystemPath {
  const { streams, dependencies } = services;
  return defineSystemPath({
    pattern: "events/subscribe/*type",
    access: "policy",
    run: "effect",
    fields: {
      type: {
        type: "string",
        description:
          "The event type, in which * stands for any text. kv-v1/ has write and delete. kv-v2/ has data-write, " +
          "data-patch, data-delete, delete, undelete, destroy, metadata-write, metadata-patch and metadata-delete. " +
          "database/ and ldap/ have rotate and static-role-delete, and database/ also static-role-create.",
      },
      json: { type: "bool", description: "Must be true: events are sent as JSON.", default: false },
      namespaces: {
        type: "comma-string-slice",
        description: "Namespaces below this one to include. * stands for any text.",
      },
      filter: { type: "string", description: 'A condition, such as data_path == "secret/data/app".', default: "" },
      after: {
        type: "string",
        description: "The id of the last event received. Without it: from now on.",
        default: "",
      },
    },
    operations: {
      read: {
        summary: "Subscribe to events.",
        handler: async (context, fields) => {
          const pattern = fields.get("type") ?? "";
          if (pattern === "") throw invalid("name an event type, such as kv*");
          if (!fields.get("json")) throw invalid("events are sent only as JSON: add json=true");
          const namespaces = (fields.get("namespaces") ?? []).map((path) => path.replace(/\/$/, ""));
          const selection = {
            type: matcher([], [pattern]),
            namespace: matcher([], namespaces),
            filter: parseEventFilter(fields.get("filter")),
          };
          const rights = new WatcherRights(streams.admit(context));
          const { withAccess } = rights;
          const namespace = namespacePrefix(context.request);
          const describe = (change: FeedChange): VaultEvent | undefined =>
            withAccess((_acl, tx, bearer) => eventFor(services, tx, bearer, selection, change));
          const resync = (reason: string): VaultEvent => {
            const metadata = { modified: "false", reason };
            return { type: "resync", timeMs: dependencies.store.logTimeMs(), metadata, namespace };
          };
          const events = await rights.subscribe(services, {
            account: context.account,
            subject: ALL_MOUNTS,
            after: fields.get("after"),
            selects: () => true,
          });
          return streams.respond({
            account: context.account,
            authorize: () =>
              withAccess((acl) => requireRequest(acl, context.request, { sudo: false, fields: fields.schemas })),
            source: (signal) => messages(events(signal), describe, resync),
          });
        },
      },
    },
    synopsis: "The changes of secrets, as Vault's events.",
    description: "A WebSocket with a CloudEvent for each change of a secret that the token may read.",
  });
}

/** Vault's clients expect no bookmarks. */
async function* messages(
  events: AsyncIterable<FeedEvent>,
  describe: (change: FeedChange) => VaultEvent | undefined,
  resync: (reason: string) => VaultEvent,
): AsyncGenerator<JsonMembers, void> {
  for await (const event of events) {
    if (event.type === "bookmark") continue;
    const described = event.type === "change" ? describe(event.change) : resync(event.reason);
    if (described !== undefined) yield cloudEvent(event.revision, described);
  }
}

/** Undefined unless the subscriber asked for the change and may read its secret. */
function eventFor(
  { mounts, namespaces, policies }: Pick<CoreServices, "mounts" | "namespaces" | "policies">,
  tx: Transaction,
  bearer: Bearer,
  selection: Selection,
  change: FeedChange,
): VaultEvent | undefined {
  const mount = mounts.all(tx, "read").enabled(change.mount);
  const owner = mount && namespaces.tree(tx, "read").ownerOf(mount.entry);
  if (mount?.backend.watchable === undefined || owner === undefined) return undefined;
  if (!covers(selection, namespaceOf(tx), owner)) return undefined;
  const { operation, timeMs } = change;
  const type = `${mount.backend.watchable.family}/${operation}`;
  const metadata = metadataOf(change, mount.info, mount.backend.watchable);
  const fields = {
    ...metadata,
    operation,
    event_type: type,
    source_plugin_mount: mount.info.path,
    namespace: owner.path,
  };
  if (!selection.type(type) || !selection.filter(fields)) return undefined;
  const acl = inNamespace(tx, owner, () => policies.aclWith(tx, bearer.entry, bearer.identity, "read"));
  return mayRead(acl, metadata.data_path)
    ? { type, timeMs, metadata, namespace: owner.path, mount: mount.info }
    : undefined;
}

function covers(selection: Selection, subscribed: Namespace, owner: Namespace): boolean {
  if (!isWithin(owner, subscribed) || !isOpen(owner)) return false;
  return owner.id === subscribed.id || selection.namespace(owner.path.slice(subscribed.path.length, -1).toLowerCase());
}
