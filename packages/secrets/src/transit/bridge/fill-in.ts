/** Joins the old server's key with the versions that were made here after the bridge had opened. */
import { type RequestContext, refused } from "@strongroom/logical";
import { readPublicVersions, readVersion } from "../keys/key-rows.ts";
import { firstOwnVersion, firstVersion, type KeySettings } from "../keys/key-settings.ts";
import type { RestoredKey } from "../transfer/decode-backup.ts";

/** Returns the key to restore in place of `existing`: the backup, and the own versions if it ends just below them. */
export function withOwnVersions(
  context: RequestContext,
  name: string,
  existing: KeySettings,
  backup: RestoredKey,
): RestoredKey {
  const { settings } = backup;
  const own = firstOwnVersion(existing);
  if (own !== settings.latestVersion + 1) return backup;
  if (
    existing.type !== settings.type ||
    existing.derived !== settings.derived ||
    existing.convergent !== settings.convergent
  ) {
    throw refused(`the backup is of another kind of key than the one that the bridge has continued as ${name}`);
  }
  const shown = readPublicVersions(context.storage, name).filter(({ version }) => version >= own);
  const versions = [
    ...backup.versions,
    ...shown.map((one) => ({ shown: one, material: readVersion(context.storage, name, one.version) })),
  ];
  const minAvailableVersion = Math.max(settings.minAvailableVersion, existing.minAvailableVersion);
  // The minimums follow the old server, unless an operator has raised them to a version that it lacks.
  const minimum = (which: "minDecryptionVersion" | "minEncryptionVersion"): number =>
    existing[which] >= own ? existing[which] : settings[which];
  const minDecryptionVersion = Math.max(minimum("minDecryptionVersion"), minAvailableVersion);
  const minEncryptionVersion = minimum("minEncryptionVersion");
  const joined = {
    ...settings,
    // The right to restore replaces a key, and must not reveal the versions that stay.
    exportable: settings.exportable && existing.exportable,
    allowPlaintextBackup: settings.allowPlaintextBackup && existing.allowPlaintextBackup,
    latestVersion: existing.latestVersion,
    rotatedMs: existing.rotatedMs,
    minAvailableVersion,
    minDecryptionVersion,
    minEncryptionVersion: minEncryptionVersion && Math.max(minEncryptionVersion, minDecryptionVersion),
    ownFrom: own,
    ...(existing.unasked && { unasked: existing.unasked }),
    ...(existing.lostVersions && { lostVersions: existing.lostVersions }),
  };
  return { name, settings: joined, versions: versions.filter((one) => one.shown.version >= firstVersion(joined)) };
}
