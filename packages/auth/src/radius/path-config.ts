/** `config`: the RADIUS server, and the tokens of its users. */
import { isIPv6 } from "node:net";
import {
  definePath,
  type Fields,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  updatedSettings,
} from "@strongroom/logical";
import { changedSettings, DEFAULT_TOKEN_SETTINGS, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { MAX_ATTRIBUTE_BYTES } from "./packet.ts";
import { CONFIG, RADIUS_FIELDS, type RadiusSettings } from "./rows.ts";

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
    read: { summary: "Show the settings, without the secret.", handler: read },
    create: { summary: "Configure the method.", handler: write },
    update: { summary: "Change the settings; omitted ones are kept.", handler: write },
  },
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  synopsis: "Configures the RADIUS server.",
  description: "The server must know the address of every node as a client.",
});

function read({ storage }: RequestContext): LogicalResponse {
  const config = CONFIG.read(storage);
  if (config === undefined) return { kind: "not-found" };
  const { secret: _secret, ...shown } = config.settings;
  const data = { ...shown, unregistered_user_policies: config.unregisteredPolicies, ...settingsBody(config.token) };
  return { kind: "data", data };
}

function write({ storage }: RequestContext, _request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const before = CONFIG.read(storage);
  const settings = updatedSettings(RADIUS_FIELDS, before?.settings, fields);
  const problem = problemOf(settings);
  if (problem !== undefined)
    throw new LogicalError("invalid_field", `config parameter ${problem}`, { fromState: true });
  CONFIG.write(storage, {
    settings,
    unregisteredPolicies: fields.get("unregistered_user_policies") ?? before?.unregisteredPolicies ?? [],
    token: changedSettings(before?.token ?? DEFAULT_TOKEN_SETTINGS, fields),
  });
  return { kind: "empty" };
}

function problemOf({ host, secret, port, nas_port, nas_identifier }: RadiusSettings): string | undefined {
  if (host === "") return "`host` cannot be empty";
  if (!/^[\w.-]{1,253}$/.test(host) && !isIPv6(host)) return "`host` must be a name or an address, without a port";
  if (secret === "") return "`secret` cannot be empty";
  if (port < 1 || port > 65_535) return "`port` must be from 1 to 65535";
  if (nas_port < 0 || nas_port >= 2 ** 32) return "`nas_port` must be from 0 to 4294967295";
  if (Buffer.byteLength(nas_identifier) <= MAX_ATTRIBUTE_BYTES) return undefined;
  return `\`nas_identifier\` cannot have more than ${MAX_ATTRIBUTE_BYTES} bytes`;
}
