/** `config`: the credentials for look-ups at Google, and the identities of logins. */
import { GOOGLE_FEDERATION_FIELDS } from "@strongroom/cloud/engines";
import { changedGoogleAccess, GOOGLE_FIELDS, googleWarnings, keyFileOf } from "@strongroom/cloud/providers";
import {
  checkChoice,
  definePath,
  invalidField,
  noEffect,
  type PathDefinition,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { CONFIG, configOf, GCE_FACTS, type GcpConfig, IAM_FACTS, IDENTITY_FIELDS } from "./rows.ts";

export const pathConfig: PathDefinition = definePath({
  pattern: CONFIG.path,
  object: { noun: "settings", computed: ["client_email", "client_id", "private_key_id", "project_id"] },
  effect: "access",
  fields: {
    ...GOOGLE_FIELDS,
    credentials: { ...GOOGLE_FIELDS.credentials, shownBy: "client_email" },
    ...IDENTITY_FIELDS,
    ...GOOGLE_FEDERATION_FIELDS,
    google_certs_endpoint: noEffect("string", "Vault ignores it too."),
  },
  operations: {
    read: CONFIG.readOperation("Show the settings, without the private key.", bodyOf),
    update: {
      summary: "Configure the method; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const before = configOf(storage);
        const access = changedGoogleAccess(before, fields);
        const identity = { ...updatedSettings(IDENTITY_FIELDS, before, fields) };
        const warnings = (["iam_alias", "gce_alias"] as const).flatMap((name) => {
          identity[name] ||= "role_id";
          return warningsOf("Some logins", () => checkChoice(identity, name, IDENTITY_FIELDS[name].choices));
        });
        CONFIG.write(storage, {
          ...before,
          ...access,
          ...identity,
          iam_metadata: chosenFacts("iam_metadata", { given: identity.iam_metadata, known: IAM_FACTS }),
          gce_metadata: chosenFacts("gce_metadata", { given: identity.gce_metadata, known: GCE_FACTS }),
        });
        return { kind: "empty", warnings: warnings.concat(googleWarnings(access)) };
      },
    },
  },
  synopsis: "Configures the access to Google Cloud.",
  description: "The credentials must be able to read the service accounts and instances that log in.",
});

function bodyOf({
  credentials,
  custom_endpoint: endpoints,
  rotation: _rotation,
  expiry: _expiry,
  ...identity
}: GcpConfig) {
  // Terraform fails on a service that the method does not call, and takes an empty map for a change.
  const shown = Object.entries(endpoints).filter(([service]) => service !== "iamcredentials");
  const settings = { ...identity, ...(shown.length > 0 && { custom_endpoint: Object.fromEntries(shown) }) };
  const file = keyFileOf(credentials);
  if (file === undefined) return settings;
  const { client_email, client_id, private_key_id, project_id } = file;
  return { ...settings, client_email, client_id, private_key_id, project_id };
}

function chosenFacts(field: string, { given, known }: Record<"given" | "known", readonly string[]>): readonly string[] {
  if (given.length === 1 && given[0] === "default") return known;
  if (given.every((name) => known.includes(name))) return given;
  throw invalidField(`${field} must be default, or some of ${known.join(", ")}`);
}
