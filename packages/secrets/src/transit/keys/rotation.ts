/**
 * New versions of a key, on request and by its period. There is no schedule: the first operation after the period that
 * uses the latest version makes the next one.
 */
import type { FieldSchemas, Fields, LogicalRequest, PrepareContext, RequestContext } from "@strongroom/logical";
import { nameOf } from "../fields.ts";
import { addVersion, hasRoomForVersion, readSettings, requireUsable } from "./key-rows.ts";
import type { KeySettings } from "./key-settings.ts";
import { newMaterial, type PreparedRsaKey, prepareRsaKey, versionId } from "./new-material.ts";

/**
 * Adds a version to a key. Returns undefined for an RSA key that was not prepared. Throws `LogicalError` if the key
 * cannot be rotated.
 */
export function rotateKey(context: RequestContext, name: string, settings: KeySettings): KeySettings | undefined {
  const { storage, entropy, nowMs, prepared } = context;
  const { type, keyBytes, latestVersion } = settings;
  const purpose = versionId(name, latestVersion + 1);
  const material = newMaterial(type, { entropy, keyBytes, prepared, purpose });
  return material && addVersion(storage, name, settings, { material, createdMs: Math.floor(nowMs) });
}

/** The settings of a key whose latest version is about to be used, after the rotation that may be due. Undefined as for `rotateKey`. */
export function settingsForUse(context: RequestContext, name: string, missing: string): KeySettings | undefined {
  const settings = requireUsable(context.storage, name, missing);
  const rotates = isDue(settings, context.nowMs) && hasRoomForVersion(context.storage, name, settings);
  return rotates ? rotateKey(context, name, settings) : settings;
}

export function isDue(settings: KeySettings, nowMs: number): boolean {
  const { autoRotateSeconds, rotatedMs, paused } = settings;
  return autoRotateSeconds > 0 && !paused && nowMs >= rotatedMs + autoRotateSeconds * 1000 && mayRotate(settings);
}

export function mayRotate({ imported, importedRotation }: KeySettings): boolean {
  return !imported || importedRotation;
}

/** The `prepare` of an operation that may rotate: the RSA key of the next version, or undefined for other types. */
export async function prepareRotation<S extends FieldSchemas>(
  context: PrepareContext,
  _request: LogicalRequest,
  fields: Fields<S>,
): Promise<PreparedRsaKey | undefined> {
  const name = nameOf(fields);
  const settings = readSettings(context.storage, name);
  if (settings?.type.family !== "rsa") return undefined;
  return prepareRsaKey(context, settings.type, versionId(name, settings.latestVersion + 1));
}
