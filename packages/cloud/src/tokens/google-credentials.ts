/**
 * Access tokens of Google Cloud, from what Google calls application default credentials: a file, which Google's library
 * turns into a token, or else the metadata server of the machine.
 */

import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { type AccessToken, googleMetadata, parseObject, tokenOf } from "@strongroom/network/provider";
import { SYSTEM } from "@strongroom/os";
import { KeyServiceError } from "./errors.ts";
import type { tokenFromFile } from "./google-library.ts";
import { KeyServiceSettings, withEnvironment } from "./key-service-settings.ts";

const GCLOUD_FILE = "application_default_credentials.json";

/** Reads the credentials each time. Throws `KeyServiceError` for a wrong setting, and `ProviderError`. */
export async function requestGoogleToken(settings: KeyServiceSettings, signal: AbortSignal): Promise<AccessToken> {
  const file = readCredentials(settings);
  if (file !== undefined) return googleTokenFrom(file, signal);
  // The library would ask the metadata server with its own HTTP client. The variables have the meaning that it gives them.
  if (settings.environment["METADATA_SERVER_DETECTION"] === "none")
    throw new KeyServiceError("misconfigured", "there are no credentials, and the metadata server is switched off");
  return tokenOf(parseObject(await googleMetadata("token", settings.environment, signal)));
}

/** Returns the settings with which `requestGoogleToken` finds the credentials of this process. */
export function googleNodeSettings(): KeyServiceSettings {
  const environment = process.env;
  const sources = { credentials: { shared: ["GOOGLE_CREDENTIALS"] } };
  return new KeyServiceSettings(withEnvironment({}, sources, { environment, sole: true }), environment);
}

function readCredentials(settings: KeyServiceSettings): object | undefined {
  const given = settings.text("credentials") ?? settings.environment["GOOGLE_APPLICATION_CREDENTIALS"];
  const settingsFolder = (SYSTEM === "windows" && settings.environment["APPDATA"]) || join(homedir(), ".config");
  const gcloudFile = join(settings.environment["CLOUDSDK_CONFIG"] || join(settingsFolder, "gcloud"), GCLOUD_FILE);
  const source = given || (existsSync(gcloudFile) ? gcloudFile : undefined);
  if (source === undefined) return undefined;
  const text = source.startsWith("{") ? source : settings.file(source, "credentials").toString("utf8");
  try {
    const file = Object(JSON.parse(text)) as object;
    return "type" in file ? file : undefined;
  } catch {
    throw new KeyServiceError("misconfigured", "credentials are not JSON");
  }
}

/** Works like `tokenFromFile`, and loads Google's library at its first use. */
export async function googleTokenFrom(...request: Parameters<typeof tokenFromFile>): Promise<AccessToken> {
  return (await import("./google-library.ts")).tokenFromFile(...request);
}
