/** `config`: the credentials with which the engine calls Azure. */
import { FEDERATION_FIELDS, ROOT_PASSWORD_SECONDS } from "@strongroom/cloud/engines";
import { AZURE_FIELDS, changedAzureAccess, tenantOf } from "@strongroom/cloud/providers";
import {
  definePath,
  encodeJson,
  type OperationDefinition,
  type PathDefinition,
  RawJson,
  warningsOf,
  withWarnings,
} from "@strongroom/logical";
import { CONFIG, RETIRED } from "./config-row.ts";

const FIELDS = {
  ...AZURE_FIELDS,
  subscription_id: { type: "string", description: "The ID of the subscription." },
  root_password_ttl: {
    type: "duration",
    description: "The lifetime of the secret that rotate-root creates (default 4380h).",
  },
  ...FEDERATION_FIELDS,
} as const;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Configure the credentials with which the engine calls Azure.",
  handler: (context, _request, fields) => {
    const before = CONFIG.read(context.storage);
    const row = {
      ...before,
      ...changedAzureAccess(before, fields),
      subscription_id: fields.get("subscription_id") ?? before?.subscription_id ?? "",
      root_password_ttl: (fields.get("root_password_ttl") ?? before?.root_password_ttl) || ROOT_PASSWORD_SECONDS,
    };
    RETIRED.replace(context, () => CONFIG.write(context.storage, row));
    const warnings = warningsOf("Calls to Azure", () => tenantOf(row));
    return withWarnings({ kind: "empty" }, warnings);
  },
};

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  form: { common: ["tenant_id", "subscription_id", "client_id", "client_secret"] },
  fields: FIELDS,
  existence: ({ storage }) => CONFIG.read(storage) !== undefined,
  operations: {
    create: write,
    update: write,
    read: {
      summary: "Show the configuration, without the secret.",
      handler: ({ storage }) => {
        const row = CONFIG.read(storage);
        const { subscription_id = "", tenant_id = "", client_id = "", environment = "" } = row ?? {};
        const root_password_ttl = row?.root_password_ttl ?? 0;
        const addresses = (["authority_host", "graph_endpoint", "resource_manager_endpoint"] as const).flatMap(
          (name) => (row?.[name] ? [[name, row[name]] as const] : []),
        );
        const settings = { subscription_id, tenant_id, client_id, environment, root_password_ttl };
        // Without a configuration, Vault's clients expect exactly these empty settings. Nothing is added to raw JSON.
        if (row === undefined) return { kind: "data", data: new RawJson(encodeJson(settings)) };
        return { kind: "data", data: { ...settings, ...Object.fromEntries(addresses) } };
      },
    },
    delete: {
      summary: "Delete the configuration. It is kept out of sight while leases need it.",
      handler: (context) => {
        RETIRED.replace(context, () => context.storage.delete(CONFIG.path));
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Configures the connection to Azure.",
  description: "Omitted settings are kept.",
});
