/** What a key is unless its creator says otherwise. */
import type { KeySettings } from "./key-settings.ts";

export const NEW_KEY: Omit<KeySettings, "type" | "latestVersion" | "rotatedMs"> = {
  derived: false,
  convergent: false,
  allowUnusedContext: false,
  exportable: false,
  allowPlaintextBackup: false,
  deletionAllowed: false,
  softDeleted: false,
  minDecryptionVersion: 1,
  minEncryptionVersion: 0,
  minAvailableVersion: 0,
  autoRotateSeconds: 0,
  keyBytes: 0,
  imported: false,
  importedRotation: false,
};
