/** `config`: the organization at Okta, and the tokens of its users. */
import { addressChanged } from "@strongroom/cloud/providers";
import {
  definePath,
  type OperationDefinition,
  type PathDefinition,
  publicAddress,
  refusedField,
  warningsOf,
  withWarnings,
} from "@strongroom/logical";
import { changedSettings, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { apiTokenOf, oktaAddress } from "./okta.ts";
import { CONFIG, type OktaConfig } from "./rows.ts";

const FIELDS = {
  org_name: {
    type: "string",
    aliases: ["organization"],
    description: "The organization: the first label of its host.",
  },
  base_url: {
    type: "string",
    secret: publicAddress,
    description: "The rest of the host (default: okta.com), or the whole address.",
  },
  production: {
    type: "bool",
    description: "False makes oktapreview.com the default of base_url.",
    default: true,
  },
  api_token: {
    type: "string",
    secret: true,
    aliases: ["token"],
    description: "A token that may read users and their groups. It is never shown.",
  },
  bypass_okta_mfa: { type: "bool", description: "Accept the password alone where Okta asks for a second factor." },
  organization: {
    type: "string",
    // A read returns it under the newer name.
    secret: false,
    description: "Older name of org_name.",
  },
  token: { type: "string", secret: true, shownBy: false, description: "Older name of api_token." },
  ...TOKEN_FIELDS,
} as const;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Configure the method; omitted settings are kept.",
  handler: ({ storage }, _request, fields) => {
    const before = CONFIG.read(storage);
    const apiToken = fields.get("api_token") ?? fields.get("token");
    const baseUrl = fields.get("base_url") ?? before?.baseUrl ?? "";
    const production = fields.has("production") ? fields.get("production") : before?.production;
    const config: OktaConfig = {
      orgName: fields.get("org_name") ?? fields.get("organization") ?? before?.orgName ?? "",
      baseUrl,
      ...(baseUrl === "" && production !== undefined && { production }),
      apiToken: apiToken ?? before?.apiToken ?? "",
      bypassesMfa: fields.get("bypass_okta_mfa") ?? before?.bypassesMfa ?? false,
      token: changedSettings(before?.token, fields),
    };
    if (!/^[\w.-]+$/.test(config.orgName)) throw refusedField("org_name is required, as the first label of the host");
    const address = oktaAddress(config);
    if (apiToken === undefined && before?.apiToken && address !== oktaAddress(before))
      throw addressChanged("api_token");
    CONFIG.write(storage, config);
    const warning =
      "Okta hides an expired password until the second factor. Set api_token, so that logins can check it.";
    const warnings = warningsOf("Logins", () => apiTokenOf(config));
    return withWarnings({ kind: "empty" }, config.bypassesMfa && config.apiToken === "" ? [warning] : warnings);
  },
};

export const pathConfig: PathDefinition = definePath({
  pattern: CONFIG.path,
  object: { noun: "settings", grantsLogins: true, computed: ["organization"] },
  form: { required: ["org_name"], common: ["base_url", "api_token", "token_policies", "token_ttl", "token_max_ttl"] },
  emptyIsAbsent: "duration",
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: CONFIG.readOperation("Show the settings, without the API token.", (config) => {
      const { orgName: org_name, baseUrl: base_url, bypassesMfa: bypass_okta_mfa, production, token } = config;
      return {
        org_name,
        organization: org_name,
        base_url,
        bypass_okta_mfa,
        ...(production !== undefined && { production }),
        ...settingsBody(token),
      };
    }),
  },
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  synopsis: "Configures the organization at Okta.",
  description: "Every user of the organization can log in.",
});
