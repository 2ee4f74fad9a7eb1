/** `config`: the credentials with which the engine calls Google Cloud. */
import { GOOGLE_FEDERATION_FIELDS } from "@strongroom/cloud/engines";
import { changedGoogleAccess, GOOGLE_FIELDS, googleWarnings } from "@strongroom/cloud/providers";
import { definePath, type PathDefinition, withWarnings } from "@strongroom/logical";
import { CONFIG, configOf, RETIRED } from "./config-row.ts";

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  fields: {
    ...GOOGLE_FIELDS,
    ttl: { type: "duration", description: "The lifetime of a leased key; 0 for the mount's." },
    max_ttl: { type: "duration", description: "The lifetime of a leased key with all renewals; 0 for the mount's." },
    ...GOOGLE_FEDERATION_FIELDS,
  },
  operations: {
    update: {
      summary: "Configure the credentials with which the engine calls Google Cloud.",
      handler: (context, _request, fields) => {
        const before = configOf(context.storage);
        const [ttl, max_ttl] = [fields.get("ttl") ?? before.ttl, fields.get("max_ttl") ?? before.max_ttl];
        const capped = max_ttl > 0 && ttl > max_ttl ? ["ttl is greater than max_ttl, which limits it"] : [];
        const row = { ...before, ...changedGoogleAccess(before, fields), ttl, max_ttl };
        RETIRED.replace(context, () => CONFIG.write(context.storage, row));
        return withWarnings({ kind: "empty" }, [...googleWarnings(row), ...capped]);
      },
    },
    read: CONFIG.readOperation("Show the configuration, without the credentials.", (row) => {
      const { ttl, max_ttl, custom_endpoint } = row;
      const endpoints = Object.keys(custom_endpoint).length > 0 && { custom_endpoint };
      return { ttl, max_ttl, ...endpoints };
    }),
  },
  synopsis: "Configures the connection to Google Cloud.",
  description: "Omitted settings are kept.",
});
