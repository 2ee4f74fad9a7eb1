/** `config`: the API server that reviews tokens. */

import { API_SERVER_CA, checkApiServer } from "@strongroom/cloud/engines";
import {
  CA_RULE_FIELDS,
  definePath,
  type FieldSchemas,
  httpsFor,
  invalidField,
  type PathDefinition,
  publicAddress,
  type SettingsOf,
  unusedCa,
  updatedSettings,
  withWarnings,
} from "@strongroom/logical";
import { arePublicKeys } from "../common/public-keys.ts";
import { CONFIG, type ConfigRow } from "./config-row.ts";

const FIELDS = {
  kubernetes_host: {
    type: "string",
    secret: publicAddress,
    description: "The address of the API server.",
    default: "",
  },
  kubernetes_ca_cert: {
    type: "string",
    isCa: true,
    size: "large",
    description: "The API server's CA in PEM (default: that of the node's pod).",
    default: "",
  },
  token_reviewer_jwt: {
    type: "string",
    secret: true,
    shownBy: "token_reviewer_jwt_set",
    meaning: "trimmed",
    size: "medium",
    description:
      "A token that may review tokens (default: the pod's in the root namespace, else the client's). It is never shown.",
    default: "",
  },
  pem_keys: {
    type: "comma-string-slice",
    size: "large",
    description: "Public keys, one of which must have signed a token.",
  },
  issuer: { type: "string", description: "The issuer of tokens, if it is checked.", default: "" },
  disable_iss_validation: { type: "bool", description: "Leave the issuer to the API server.", default: true },
  disable_local_ca_jwt: {
    type: "bool",
    description: "Never use the authority and the token of the node's pod.",
    default: false,
  },
  use_annotations_as_alias_metadata: {
    type: "bool",
    description: "Copy the account's annotations vault.hashicorp.com/alias-metadata-KEY to the metadata of its alias.",
    default: false,
  },
} as const satisfies FieldSchemas;

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings", computed: ["token_reviewer_jwt_set"], dropsSecrets: true },
  openSettings: [
    unusedCa([{ ...httpsFor({ ca: "kubernetes_ca_cert", address: "kubernetes_host" }), needsSecrets: true }]),
  ],
  effect: "access",
  form: { required: ["kubernetes_host"], common: ["kubernetes_ca_cert", "token_reviewer_jwt"] },
  fields: { ...FIELDS, ...CA_RULE_FIELDS },
  operations: {
    update: {
      summary: "Configure the connection to the API server.",
      handler: ({ storage }, _request, fields) => {
        const config = configOf(updatedSettings(FIELDS, undefined, fields));
        API_SERVER_CA.check(fields, { before: CONFIG.read(storage)?.connection, after: config.connection });
        const warnings = checkApiServer(config.connection);
        CONFIG.write(storage, config);
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
    patch: {
      summary: "Change some settings; the others are kept, the token too.",
      handler: ({ storage }, _request, fields) => {
        const before = CONFIG.read(storage);
        if (before === undefined) return { kind: "not-found" };
        const kept = { ...settingsOf(before), token_reviewer_jwt: before.connection.token };
        const config = configOf(updatedSettings(FIELDS, kept, fields));
        const isMoved = config.connection.host !== before.connection.host;
        if (isMoved && kept.token_reviewer_jwt !== "" && !fields.has("token_reviewer_jwt")) {
          throw invalidField("another kubernetes_host needs token_reviewer_jwt again");
        }
        API_SERVER_CA.check(fields, { before: before.connection, after: config.connection });
        const warnings = checkApiServer(config.connection);
        CONFIG.write(storage, config);
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
    read: CONFIG.readOperation("Show the configuration, without the token.", (config) => ({
      ...API_SERVER_CA.shown(config.connection),
      ...settingsOf(config),
      token_reviewer_jwt_set: config.connection.token !== "",
    })),
  },
  synopsis: "Configures the connection to Kubernetes.",
  description: "A write replaces all fields.",
});

function settingsOf(config: ConfigRow): Omit<SettingsOf<typeof FIELDS>, "token_reviewer_jwt"> {
  const { host, caCert, ignoresPod } = config.connection;
  return {
    disable_iss_validation: !config.checksIssuer,
    disable_local_ca_jwt: ignoresPod,
    issuer: config.issuer,
    kubernetes_ca_cert: caCert,
    kubernetes_host: host,
    pem_keys: config.pemKeys,
    use_annotations_as_alias_metadata: config.usesAnnotations === true,
  };
}

function configOf(settings: SettingsOf<typeof FIELDS>): ConfigRow {
  const connection = {
    host: settings.kubernetes_host,
    caCert: settings.kubernetes_ca_cert,
    token: settings.token_reviewer_jwt.trim(),
    ignoresPod: settings.disable_local_ca_jwt,
  };
  if (connection.host === "") throw invalidField("no host provided: give kubernetes_host");
  if (URL.parse(connection.host)?.protocol !== "http:" && connection.ignoresPod && connection.caCert === "") {
    throw invalidField("kubernetes_ca_cert must be given, since disable_local_ca_jwt rules out the pod's");
  }
  const pemKeys = settings.pem_keys;
  if (!arePublicKeys("pem_keys", pemKeys)) {
    throw invalidField("pem_keys must be public keys or certificates in PEM");
  }
  return {
    connection,
    pemKeys,
    issuer: settings.issuer,
    checksIssuer: !settings.disable_iss_validation,
    usesAnnotations: settings.use_annotations_as_alias_metadata,
  };
}
