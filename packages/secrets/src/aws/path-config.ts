/** `config/root` and `config/lease`. */
import {
  AWS_FEDERATION_FIELDS,
  CONNECTION_FIELDS,
  changedConnection,
  changedFallback,
  connectionBody,
  connectionWarnings,
  FALLBACK_FIELDS,
} from "@strongroom/cloud/engines";
import {
  definePath,
  formatDuration,
  invalidField,
  type PathDefinition,
  warningsOf,
  withWarnings,
} from "@strongroom/logical";
import { LEASE } from "../common/lease-row.ts";
import { isMalformed, sampleInput } from "../common/username-template.ts";
import { DEFAULT_ROOT, RETIRED, ROOT } from "./config-rows.ts";
import { DEFAULT_TEMPLATE, makeName, renderName } from "./names.ts";

export const pathRoot: PathDefinition = definePath({
  pattern: "config/root",
  object: { noun: "root settings", dropsSecrets: true },
  form: { common: ["access_key", "secret_key", "region"] },
  fields: {
    ...CONNECTION_FIELDS,
    ...AWS_FEDERATION_FIELDS,
    ...FALLBACK_FIELDS,
    username_template: { type: "string", description: "The template for the names of users and sessions." },
  },
  operations: {
    update: {
      summary: "Configure the credentials with which the engine calls AWS.",
      handler: (context, _request, fields) => {
        const { storage } = context;
        const before = ROOT.read(storage) ?? DEFAULT_ROOT;
        const usernameTemplate = fields.get("username_template") ?? before.usernameTemplate;
        const sample = sampleInput(context);
        if (fields.has("username_template") && !isMalformed(usernameTemplate))
          renderName("IAM", usernameTemplate, sample);
        const stsFallback = changedFallback(before.connection, fields);
        const row = { connection: { ...changedConnection(before.connection, fields), stsFallback }, usernameTemplate };
        const warnings = connectionWarnings(row.connection).concat(
          warningsOf("creds/", () => fields.has("username_template") && makeName("IAM", usernameTemplate, sample)),
        );
        RETIRED.replace(context, () => ROOT.write(storage, row));
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
    read: ROOT.readOperation("Show the configuration, without the secret key.", (row) => ({
      ...connectionBody(row.connection),
      sts_fallback_endpoints: row.connection.stsFallback?.endpoints ?? [],
      sts_fallback_regions: row.connection.stsFallback?.regions ?? [],
      username_template: row.usernameTemplate || DEFAULT_TEMPLATE,
    })),
  },
  synopsis: "Configures the connection to AWS.",
  description: "Omitted settings are kept.",
});

export const pathLease: PathDefinition = definePath({
  pattern: "config/lease",
  object: { noun: "lease settings" },
  rewrite: "whole",
  fields: {
    lease: { type: "duration", description: "The lifetime of an IAM user; 0 for the mount's." },
    lease_max: { type: "duration", description: "The lifetime with all renewals; 0 for the mount's." },
  },
  operations: {
    update: {
      summary: "Set how long IAM users live.",
      handler: ({ storage }, _request, fields) => {
        const [ttlSeconds, maxTtlSeconds] = [fields.get("lease"), fields.get("lease_max")];
        if (ttlSeconds === undefined || maxTtlSeconds === undefined) {
          throw invalidField("both lease and lease_max are required");
        }
        LEASE.write(storage, { ttlSeconds, maxTtlSeconds });
        return { kind: "empty" };
      },
    },
    read: LEASE.readOperation("Show how long IAM users live.", (row) => ({
      lease: formatDuration(row.ttlSeconds),
      lease_max: formatDuration(row.maxTtlSeconds),
    })),
  },
  synopsis: "Sets the lifetime of IAM users.",
  description: "Credentials of STS have the lifetimes of their roles.",
});
