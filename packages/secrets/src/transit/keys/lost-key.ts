/** The row `lost/NAME`: a key that was created after the backup, and that a restore has therefore lost. */
import { type LogicalStorage, NamedRows } from "@strongroom/logical";
import type { KeySettings } from "./key-settings.ts";

export const LOST_KEYS: NamedRows<{ readonly lastVersion: number }> = new NamedRows({
  folder: "lost/",
  noun: "lost key",
  format: 1,
});

/**
 * Returns the settings with which a new key begins after the versions of a lost one with its name. An imported key may be
 * the lost one itself, and so begins at 1.
 */
export function afterLostKey(storage: LogicalStorage, name: string, settings: KeySettings): KeySettings {
  const last = LOST_KEYS.read(storage, name)?.lastVersion;
  if (last === undefined || settings.imported || last <= settings.latestVersion) return settings;
  const [latestVersion, first] = [last, last + 1];
  return {
    ...settings,
    latestVersion,
    minAvailableVersion: first,
    minDecryptionVersion: settings.remoteVersions === undefined ? first : settings.minDecryptionVersion,
    lostVersions: [[settings.latestVersion + 1, last]],
  };
}
