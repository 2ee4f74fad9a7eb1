/** The rows of a plugin's mount, which a complete move brings as they are. The plugin first runs after the cut-over. */
import { pluginRowPath, refused } from "@strongroom/logical";
import { enabledMount, type ImportedKind, type ImportScope, mountOf } from "./imported-kind.ts";

interface OldRow {
  /** The path of the mount. */
  readonly mount: string;
  /** The mount's `backend_aware_uuid` at the old server. */
  readonly backendUuid: string;
  readonly key: string;
  readonly value: Uint8Array;
}

interface RowPlace {
  readonly mountUuid: string;
  readonly key: string;
}

export const PLUGIN_ROW_KIND: ImportedKind<OldRow, RowPlace> = {
  presence: (scope, place) => (storageOf(scope, place)?.get(pluginRowPath(place.key)) ? "here" : "absent"),
  put(scope, { mount: path, backendUuid, key, value }) {
    const mount = mountOf(scope, path);
    const { plugin, uuid } = mount.entry;
    // The plugin of any other mount may be running, with locks and caches that know nothing of these rows.
    if (plugin?.move !== scope.move || plugin.backendUuid !== backendUuid)
      throw refused("the mount here is no copy that this move has made of it: disable it, and import again");
    scope.services.mounts.storage(scope.tx, mount).put(pluginRowPath(key), value);
    return { mountUuid: uuid, key };
  },
  remove: (scope, place) => storageOf(scope, place)?.delete(pluginRowPath(place.key)),
};

/** Returns undefined if the mount was disabled. */
function storageOf(scope: ImportScope, { mountUuid }: RowPlace) {
  const mount = enabledMount(scope, mountUuid);
  return mount && scope.services.mounts.storage(scope.tx, mount);
}
