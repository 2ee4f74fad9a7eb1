/** Changes in the form of Vault's events. */

import type { FeedChange } from "@strongroom/core/feed";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, type MountInfo, type Watchable } from "@strongroom/logical";

/** An event without its envelope. */
export interface VaultEvent {
  readonly type: string;
  readonly timeMs: number;
  readonly metadata: JsonMembers;
  /** The path of the namespace, from the root, with a trailing slash. */
  readonly namespace: string;
  readonly mount?: MountInfo;
}

export function metadataOf(
  { name, operation, version, oldestVersion = 0 }: FeedChange,
  mount: MountInfo,
  watchable: Watchable,
): JsonMembers & { readonly data_path: string } {
  return {
    ...(version !== undefined && { current_version: String(version), oldest_version: String(oldestVersion) }),
    data_path: mount.path + watchable.dataPrefix + name,
    modified: "true",
    name,
    operation,
    path: mount.path + (watchable.endpointPrefix?.(operation) ?? watchable.dataPrefix) + name,
  };
}

export function cloudEvent(id: string, { type, timeMs, metadata, namespace, mount }: VaultEvent): JsonMembers {
  const plugin = mount && {
    mount_class: "secret",
    mount_accessor: mount.accessor,
    mount_path: mount.path,
    plugin: mount.type,
  };
  return {
    id,
    source: "strongroom",
    specversion: "1.0",
    type: "*",
    data: { event: { id, metadata }, event_type: type, ...(plugin && { plugin_info: plugin }), namespace },
    // Vault's spelling.
    datacontentype: "application/cloudevents",
    time: formatTimestamp(timeMs),
  };
}
