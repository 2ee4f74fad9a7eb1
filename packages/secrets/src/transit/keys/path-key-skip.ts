/** `keys/:name/skip`: gives up the versions that a restore has lost, so that their numbers get no second meaning. */
import {
  definePath,
  invalid,
  NEEDS_PREPARE,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { addVersion, MAX_VERSIONS, readSettings } from "./key-rows.ts";
import type { KeySettings } from "./key-settings.ts";
import { LOST_KEYS } from "./lost-key.ts";
import { newMaterial, versionId } from "./new-material.ts";
import { mayRotate, prepareRotation } from "./rotation.ts";

/** Ciphertexts have at most nine digits for the version. */
const VERSION_MAX = 100_000_000;

export const pathKeySkip: PathDefinition = definePath({
  pattern: "keys/:name/skip",
  effect: { class: "key", also: "keys/:name" },
  sudo: true,
  fields: {
    name: NAME,
    version: { type: "int", description: "The highest version that clients have seen.", default: 0 },
  },
  operations: {
    update: {
      summary: "Continue a key above a version that a restore has lost.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage } = context;
        const [name, version] = [nameOf(fields), fields.get("version")];
        if (version < 1 || version > VERSION_MAX) throw invalid(`version must be between 1 and ${VERSION_MAX}`);
        const settings = readSettings(storage, name);
        if (settings === undefined) {
          LOST_KEYS.write(storage, name, {
            lastVersion: Math.max(version, LOST_KEYS.read(storage, name)?.lastVersion ?? 0),
          });
        } else if (version >= settings.latestVersion && !skip(context, name, settings, version)) return NEEDS_PREPARE;
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Skips the versions of a key that a restore has lost.",
  description:
    "The key gets the version after the given one, and refuses the texts of those between. If it does not exist, a new key with its name will begin there.",
});

/** The versions of a key have no gaps, so each lost one gets a copy of the new material, which nothing uses. False if that is not prepared. */
function skip(context: RequestContext, name: string, before: KeySettings, version: number): boolean {
  const { storage, entropy, nowMs, prepared } = context;
  const { type, keyBytes, latestVersion, lostVersions = [] } = before;
  if (!mayRotate(before)) throw refused(`imported key ${name} does not allow rotation: import its versions again`);
  if (version - latestVersion >= MAX_VERSIONS) throw invalid(`a key has at most ${MAX_VERSIONS} versions`);
  const material = newMaterial(type, { entropy, keyBytes, prepared, purpose: versionId(name, latestVersion + 1) });
  if (material === undefined) return false;
  let settings: KeySettings =
    version === latestVersion ? before : { ...before, lostVersions: [...lostVersions, [latestVersion + 1, version]] };
  while (settings.latestVersion <= version)
    settings = addVersion(storage, name, settings, { material, createdMs: Math.floor(nowMs) });
  return true;
}
