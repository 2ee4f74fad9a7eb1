/** A mount's credentials of Google Cloud, and the addresses of Google's APIs. */
import {
  type Fields,
  invalidField,
  type PublicPart,
  publicAddress,
  type SettingsOf,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { bearer, GOOGLE, ProviderApi } from "@strongroom/network/provider";
import { googleNodeSettings, googleTokenFrom, requestGoogleToken } from "../../tokens/google-credentials.ts";
import type { CallingMount } from "./per-mount.ts";
import { addressChanged, checkedAddress, checkNodeCredentials } from "./provider-address.ts";
import { keyFileOf, serviceAccountOf } from "./service-account.ts";

export const GOOGLE_FIELDS = {
  credentials: {
    type: "string",
    secret: true,
    size: "medium",
    description: "The JSON key file of a service account (default in the root namespace: the node's credentials).",
  },
  custom_endpoint: {
    type: "kv-pairs",
    secret: publicAddress as PublicPart,
    description: "Addresses in place of Google's public ones, by service, such as api, crm and iam.",
  },
} as const;

export type GoogleAccess = SettingsOf<typeof GOOGLE_FIELDS>;

const ENDPOINTS = {
  api: "https://www.googleapis.com",
  artifactregistry: "https://artifactregistry.googleapis.com",
  cloudkms: "https://cloudkms.googleapis.com",
  compute: "https://compute.googleapis.com",
  crm: "https://cloudresourcemanager.googleapis.com",
  iam: "https://iam.googleapis.com",
  iamcredentials: "https://iamcredentials.googleapis.com",
  pubsub: "https://pubsub.googleapis.com",
  secretmanager: "https://secretmanager.googleapis.com",
};

/** `before` with the fields of the request. Throws `LogicalError`. */
export function changedGoogleAccess(
  before: GoogleAccess | undefined,
  fields: Fields<typeof GOOGLE_FIELDS>,
): GoogleAccess {
  const { credentials, custom_endpoint: given } = updatedSettings(GOOGLE_FIELDS, before, fields);
  // A write changes only the services that it names, as Terraform expects.
  const endpoints = Object.entries({ ...before?.custom_endpoint, ...given }).filter(([, address]) => address !== "");
  for (const [service, address] of endpoints) {
    if (!Object.hasOwn(ENDPOINTS, service))
      throw invalidField(`the keys of custom_endpoint are ${Object.keys(ENDPOINTS).join(", ")}`);
    const { protocol, hostname } = new URL(checkedAddress(address, "custom_endpoint"));
    const isKnown = address === before?.custom_endpoint[service] || (protocol === "https:" && isGoogle(hostname));
    if (credentials !== "" && !fields.has("credentials") && !isKnown) throw addressChanged("credentials");
  }
  // Another text must not replace the only copy of a key.
  const needsKey = keyFileOf(before?.credentials ?? "") !== undefined;
  const isMalformed = !credentials.trimStart().startsWith("{");
  const file = credentials !== "" && (needsKey || isMalformed) ? serviceAccountOf(credentials) : keyFileOf(credentials);
  if (file !== undefined) checkedAddress(file.token_uri, "token_uri of the credentials");
  return { credentials, custom_endpoint: Object.fromEntries(endpoints) };
}

export function googleWarnings({ credentials }: GoogleAccess): readonly string[] {
  return warningsOf("Calls to Google Cloud", () => credentials && serviceAccountOf(credentials));
}

/** Returns the address of a service, without a slash at the end. */
export function googleEndpoint({ custom_endpoint: given }: GoogleAccess, service: keyof typeof ENDPOINTS): string {
  return checkedAddress(given[service] ?? ENDPOINTS[service], "custom_endpoint");
}

/** Returns the client for all of Google's services. It requests a token at its first call. */
export function googleApi(access: GoogleAccess, mount: CallingMount): ProviderApi {
  return new ProviderApi({
    ...GOOGLE,
    name: "Google Cloud",
    credentials: bearer(async (signal, http) => {
      if (access.credentials !== "") return googleTokenFrom(serviceAccountOf(access.credentials), signal, http);
      checkNodeCredentials(mount, {
        field: "credentials",
        addresses: Object.values(access.custom_endpoint).map((address) => checkedAddress(address, "custom_endpoint")),
        isProvider: isGoogle,
      });
      return requestGoogleToken(googleNodeSettings(), signal);
    }),
  });
}

function isGoogle(host: string): boolean {
  return host.endsWith(".googleapis.com");
}
