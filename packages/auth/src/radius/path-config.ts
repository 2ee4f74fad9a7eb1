/** `config`: the RADIUS server, and the tokens of its users. */
import {
  definePath,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refusedField,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { changedSettings, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { checkServer } from "./request-access.ts";
import { CONFIG, RADIUS_FIELDS } from "./rows.ts";

const FIELDS = {
  ...RADIUS_FIELDS,
  unregistered_user_policies: {
    type: "comma-string-slice",
    namesPolicies: true,
    description: "Policies of users that are not in users/.",
  },
  ...TOKEN_FIELDS,
} as const;

export const pathConfig: PathDefinition = definePath({
  pattern: CONFIG.path,
  object: { noun: "settings", grantsLogins: true },
  form: { required: ["host", "secret"], common: ["port", "token_policies", "token_ttl", "token_max_ttl"] },
  fields: FIELDS,
  operations: {
    read: CONFIG.readOperation("Show the settings, without the secret.", (config) => {
      const { secret: _secret, ...shown } = config.settings;
      return { ...shown, unregistered_user_policies: config.unregisteredPolicies, ...settingsBody(config.token) };
    }),
    create: { summary: "Configure the method.", handler: write },
    update: { summary: "Change the settings; omitted ones are kept.", handler: write },
  },
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  synopsis: "Configures the RADIUS server.",
  description: "The server must know the address of every node as a client.",
});

function write({ storage }: RequestContext, _request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const before = CONFIG.read(storage);
  const settings = updatedSettings(RADIUS_FIELDS, before?.settings, fields);
  for (const name of ["host", "secret"] as const)
    if (settings[name] === "") throw refusedField(`config parameter \`${name}\` cannot be empty`);
  CONFIG.write(storage, {
    settings,
    unregisteredPolicies: fields.get("unregistered_user_policies") ?? before?.unregisteredPolicies ?? [],
    token: changedSettings(before?.token, fields),
  });
  return { kind: "empty", warnings: warningsOf("Logins", () => checkServer(settings)) };
}
