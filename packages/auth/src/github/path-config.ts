/** `config`: the organization whose members may log in, and their tokens. */
import { isDeepStrictEqual } from "node:util";
import { checkedAddress } from "@strongroom/cloud/providers";
import {
  boundedWait,
  definePath,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  publicAddress,
  refusedField,
  warningsOf,
} from "@strongroom/logical";
import { changedSettings, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { checkOrganizationId, type Github } from "./github.ts";
import { CONFIG, type GithubConfig } from "./rows.ts";

type Change = { readonly before: GithubConfig | undefined; readonly after: GithubConfig };

export function pathConfig(github: Github): PathDefinition {
  return definePath({
    pattern: CONFIG.path,
    object: { noun: "settings", grantsLogins: true },
    form: { required: ["organization"], common: ["base_url", "token_policies", "token_ttl", "token_max_ttl"] },
    emptyIsAbsent: "duration",
    fields: {
      organization: { type: "string", description: "The name of the organization." },
      organization_id: { type: "int", description: "The ID of the organization (default: looked up by its name)." },
      base_url: {
        type: "string",
        secret: publicAddress,
        description: "The address of the API, such as https://HOST/api/v3/.",
      },
      ...TOKEN_FIELDS,
    },
    operations: {
      read: CONFIG.readOperation("Show the settings.", (config) => {
        const { organization, organizationId: organization_id, baseUrl: base_url, token } = config;
        return { organization, organization_id, base_url, ...settingsBody(token) };
      }),
      update: {
        summary: "Configure the method; omitted settings are kept.",
        longestMs: OUTSIDE_LIMIT_MS,
        async prepare({ storage, signal }, _request, fields): Promise<Change> {
          const before = CONFIG.read(storage);
          const organization = fields.get("organization") ?? before?.organization ?? "";
          const baseUrl = fields.get("base_url") ?? before?.baseUrl ?? "";
          const token = changedSettings(before?.token, fields);
          if (!/^\w/.test(organization)) throw refusedField("organization is required, as its name on GitHub");
          if (baseUrl !== "") checkedAddress(baseUrl, "base_url");
          const isSame = organization === before?.organization && baseUrl === before.baseUrl;
          const organizationId =
            fields.get("organization_id") ||
            (isSame
              ? before.organizationId
              : await github.organizationId({ organization, baseUrl }, boundedWait(signal).signal));
          return { before, after: { organization, organizationId, baseUrl, token } };
        },
        handler: ({ storage, prepared }) => {
          const { before, after } = prepared as Change;
          if (!isDeepStrictEqual(before, CONFIG.read(storage))) return NEEDS_PREPARE;
          CONFIG.write(storage, after);
          return { kind: "empty", warnings: warningsOf("Logins", () => checkOrganizationId(after)) };
        },
      },
    },
    synopsis: "Configures the organization.",
    description: "Every member of the organization can log in.",
  });
}
