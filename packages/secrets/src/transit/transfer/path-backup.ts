/** `backup/:name` and `restore/:name`: all versions of a key with their settings, in Vault's format. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
  type Touch,
  type TouchContext,
} from "@strongroom/logical";
import { withOwnVersions } from "../bridge/fill-in.ts";
import { checkName, NAME, nameOf } from "../fields.ts";
import {
  deleteKey,
  readPublicVersions,
  readSettings,
  readVersion,
  requireSettings,
  writePublicVersions,
  writeSettings,
  writeVersion,
} from "../keys/key-rows.ts";
import { firstVersion, type KeySettings } from "../keys/key-settings.ts";
import { PAUSED_KEY } from "../keys/path-key-config.ts";
import { RESERVATIONS } from "../keys/reservation-row.ts";
import { VersionKey } from "../keys/version-key.ts";
import { decodeBackup } from "./decode-backup.ts";
import { encodeBackup, typeCodeFor } from "./encode-backup.ts";

const RESTORE_FIELDS = {
  backup: { type: "string", secret: true, size: "body", description: "The backup, as it was returned.", default: "" },
  force: { type: "bool", description: "Whether to replace an existing key.", default: false },
  paused: PAUSED_KEY,
} as const satisfies FieldSchemas;

const RESTORE = {
  synopsis: "Restores keys.",
  description: "Takes backups of Vault and OpenBao too.",
} as const;

export const pathBackup: PathDefinition = definePath({
  pattern: "backup/:name",
  effect: { class: "session", also: "export/:type/:name", as: "read", revealsKey: () => true },
  returnsSecrets: ["backup"],
  fields: {
    name: NAME,
    target: {
      type: "string",
      choices: ["openbao", "vault"],
      description:
        "The server that is to restore it: vault, or openbao, which also suits Strongroom. They number HMAC keys differently.",
      default: "openbao",
    },
  },
  operations: {
    read: {
      summary: "Return the key with all its versions, in clear.",
      writes: true,
      handler: ({ storage, nowMs }, _request, fields) => {
        const name = nameOf(fields);
        const before = requireSettings(storage, name, `key "${name}" not found`);
        if (!before.exportable) {
          throw refused("exporting is disallowed on the policy");
        }
        if (!before.allowPlaintextBackup) {
          throw new LogicalError("legacy_refusal", "plaintext backup is disallowed on the policy", { fromState: true });
        }
        const typeCode = typeCodeFor(fields.get("target"), before.type);
        const settings = { ...before, backup: { timeMs: Math.floor(nowMs), version: before.latestVersion } };
        writeSettings(storage, name, settings);
        const versions = readPublicVersions(storage, name).map((shown) => ({
          shown,
          key: readVersion(storage, name, shown.version),
        }));
        return {
          kind: "data",
          data: { backup: encodeBackup(name, withoutRemoteVersions(settings), versions, typeCode) },
        };
      },
    },
  },
  synopsis: "Saves keys.",
  description: "The key must be exportable and allow plaintext backups. Keep the result as you would keep the key.",
});

export const pathRestore: PathDefinition = definePath({
  pattern: "restore",
  effect: { class: "key", sameAs: "restore/:name", also: "keys/:name", touches: replacedKey },
  fields: RESTORE_FIELDS,
  operations: {
    update: {
      summary: "Restore a key under its own name.",
      handler: (context, _request, fields) => restore(context, fields),
    },
  },
  ...RESTORE,
});

export const pathRestoreAs: PathDefinition = definePath({
  pattern: "restore/:name",
  effect: { class: "key", also: "keys/:name", touches: replacedKey },
  fields: { ...RESTORE_FIELDS, name: NAME },
  operations: {
    update: {
      summary: "Restore a key under this name.",
      handler: (context, _request, fields) => restore(context, fields, nameOf(fields)),
    },
  },
  ...RESTORE,
});

/** A forced restore deletes the key that has the name. Without a name in the path, that may be any. */
function replacedKey({ mount }: TouchContext, fields: { get(name: string): unknown }): readonly Touch[] {
  return fields.get("force")
    ? [{ operation: "delete", path: `${mount.path}keys/${(fields.get("name") as string | undefined) ?? "+"}` }]
    : [];
}

/** A backup has no place for versions at the old server, so they count as trimmed in it. */
function withoutRemoteVersions(settings: KeySettings): KeySettings {
  if (settings.remoteVersions === undefined) return settings;
  const first = firstVersion(settings);
  return {
    ...settings,
    minAvailableVersion: first,
    minDecryptionVersion: Math.max(first, settings.minDecryptionVersion),
    minEncryptionVersion: Math.max(first, settings.minEncryptionVersion),
  };
}

async function restore(
  context: RequestContext,
  fields: Fields<typeof RESTORE_FIELDS>,
  givenName?: string,
): Promise<LogicalResponse> {
  const backup = fields.get("backup");
  if (backup === "") throw new LogicalError("invalid_request", "'backup' must be supplied");
  const { storage, nowMs } = context;
  const saved = decodeBackup(backup);
  const name = givenName ?? checkName(saved.name);
  const existing = readSettings(storage, name);
  if (existing !== undefined && !fields.get("force")) {
    throw new LogicalError("legacy_refusal", `key "${name}" already exists`, { fromState: true });
  }
  const { settings, versions } = existing === undefined ? saved : withOwnVersions(context, name, existing, saved);
  if (existing !== undefined) await deleteKey(storage, name, existing);
  if (RESERVATIONS.read(storage, name) !== undefined) RESERVATIONS.delete(storage, name);
  writeSettings(storage, name, {
    ...settings,
    ...(fields.get("paused") && { paused: true }),
    restore: { timeMs: Math.floor(nowMs), version: settings.latestVersion },
  });
  writePublicVersions(
    storage,
    name,
    versions.map(({ shown }) => shown),
  );
  for (const { shown, material } of versions) {
    writeVersion(storage, name, shown.version, new VersionKey(settings.type, material));
    await storage.pacer.step();
  }
  return { kind: "empty" };
}
