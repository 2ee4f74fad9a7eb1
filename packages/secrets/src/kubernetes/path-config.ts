/** `config` and `check`. */
import { API_SERVER_CA, checkApiServer } from "@strongroom/cloud/engines";
import {
  CA_RULE_FIELDS,
  definePath,
  httpsFor,
  LogicalError,
  type PathDefinition,
  publicAddress,
  unusedCa,
  withWarnings,
} from "@strongroom/logical";
import { CONFIG, POD_VARIABLES, RETIRED } from "./config-row.ts";

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  openSettings: [unusedCa([httpsFor({ ca: "kubernetes_ca_cert", address: "kubernetes_host" })])],
  fields: {
    kubernetes_host: {
      type: "string",
      secret: publicAddress,
      description: "The address of the API server (default: that of the node's pod).",
    },
    kubernetes_ca_cert: {
      type: "string",
      isCa: true,
      size: "large",
      description: "The authority of the API server in PEM (default: the pod's).",
    },
    ...CA_RULE_FIELDS,
    service_account_jwt: {
      type: "string",
      secret: true,
      shownBy: "disable_local_ca_jwt",
      meaning: "trimmed",
      size: "medium",
      description: "The engine's token (default in the root namespace: the pod's). It is never shown.",
    },
    disable_local_ca_jwt: { type: "bool", description: "Never use the authority and the token of the node's pod." },
  },
  operations: {
    update: {
      summary: "Configure the connection to the API server.",
      handler: (context, _request, fields) => {
        const { storage } = context;
        const before = CONFIG.read(storage);
        const host = fields.get("kubernetes_host") ?? before?.host ?? "";
        const warnings = checkApiServer({ host, caCert: fields.get("kubernetes_ca_cert") ?? "" });
        const row = {
          host,
          caCert: fields.get("kubernetes_ca_cert") ?? before?.caCert ?? "",
          token: fields.get("service_account_jwt")?.trim() ?? before?.token ?? "",
          ignoresPod: fields.get("disable_local_ca_jwt") ?? before?.ignoresPod ?? false,
        };
        API_SERVER_CA.check(fields, { before, after: row });
        RETIRED.replace(context, () => CONFIG.write(storage, row));
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
    read: CONFIG.readOperation("Show the configuration, without the token.", (row) => ({
      ...API_SERVER_CA.shown(row),
      disable_local_ca_jwt: row.ignoresPod,
      kubernetes_ca_cert: row.caCert,
      kubernetes_host: row.host,
    })),
    delete: {
      summary: "Delete the configuration. It is kept, hidden, until the last lease is revoked.",
      handler: (context) => {
        RETIRED.replace(context, () => context.storage.delete("config"));
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Configures the connection to Kubernetes.",
  description: "Omitted settings are kept. In a pod, all are optional for a mount of the root namespace.",
});

export const pathCheck: PathDefinition = definePath({
  pattern: "check",
  fields: {},
  operations: {
    read: {
      summary: "Check that the node's environment names an API server.",
      handler: () => {
        const missing = POD_VARIABLES.filter((name) => !process.env[name]);
        if (missing.length === 0) return { kind: "empty" };
        throw new LogicalError("invalid_request", `Missing environment variables: ${missing.join(", ")}`);
      },
    },
  },
  synopsis: "Checks whether the node runs in a pod.",
  description: "Outside a pod, config needs kubernetes_host.",
});
