/** `config`: the tenant, the audience of its tokens, and the credentials for look-ups at Azure. */
import { FEDERATION_FIELDS, ROOT_PASSWORD_SECONDS } from "@strongroom/cloud/engines";
import { AZURE_FIELDS, changedAzureAccess, tenantOf } from "@strongroom/cloud/providers";
import {
  definePath,
  type OperationDefinition,
  type PathDefinition,
  refusedField,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { CONFIG, LOGIN_FIELDS } from "./rows.ts";

const FIELDS = { ...AZURE_FIELDS, ...LOGIN_FIELDS, ...FEDERATION_FIELDS };

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Configure the method; omitted settings are kept.",
  handler: ({ storage }, _request, fields) => {
    const before = CONFIG.read(storage);
    const config = {
      ...before,
      ...changedAzureAccess(before, fields),
      ...updatedSettings(LOGIN_FIELDS, before, fields),
    };
    if (config.tenant_id === "" || config.resource === "") throw refusedField("tenant_id and resource are required");
    if (Math.max(config.retry_delay, config.max_retry_delay) > 86_400)
      throw refusedField("retry_delay and max_retry_delay are written in seconds, up to a day");
    CONFIG.write(storage, config);
    return { kind: "empty", warnings: warningsOf("Logins", () => tenantOf(config)) };
  },
};

export const pathConfig: PathDefinition = definePath({
  pattern: CONFIG.path,
  object: { noun: "settings" },
  effect: "access",
  form: { required: ["tenant_id", "resource"], common: ["client_id", "client_secret"] },
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: CONFIG.readOperation("Show the settings, without the client secret.", (config) => {
      const { client_secret: _secret, rotation: _rotation, expiry: _expiry, ...data } = config;
      // Vault shows these two in nanoseconds, and Terraform depends on it.
      const delays = { retry_delay: data.retry_delay * 1e9, max_retry_delay: data.max_retry_delay * 1e9 };
      const root_password_ttl = data.root_password_ttl || ROOT_PASSWORD_SECONDS;
      return { ...data, ...delays, root_password_ttl };
    }),
    delete: {
      summary: "Delete the settings, which stops all logins and renewals.",
      handler: ({ storage }) => {
        storage.delete(CONFIG.path);
        return { kind: "empty" };
      },
    },
  },
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  synopsis: "Configures the tenant and the access to Azure.",
  description: "The credentials must be able to read the resources that roles are bound to.",
});
