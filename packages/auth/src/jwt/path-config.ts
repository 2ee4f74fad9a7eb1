/** `config`: the source of the signing keys, which is tried before it is stored. */

import {
  CA_RULE_FIELDS,
  definePath,
  type FieldSchemas,
  type Fields,
  isChoice,
  LogicalError,
  NEEDS_PREPARE,
  noEffect,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  publicIssuerOf,
  type RowReader,
  readBack,
  readPemField,
  refused,
  updatedSettings,
  withWarnings,
} from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import { arePublicKeys } from "../common/public-keys.ts";
import { JWT_ALGORITHMS } from "../common/signed-jwt.ts";
import { ALIAS_CASE_FIELD, aliasCaseOf, saveAliasCase } from "./alias-case.ts";
import { CONFIG, CONFIG_FIELDS, GROUP_SEPARATORS, type JwtConfig, keySetAddresses } from "./config-row.ts";
import { checkRolesUnder, ownerlessWrites } from "./open-roles.ts";
import { isOwnCluster } from "./own-cluster.ts";
import { Provider, type ProviderCache } from "./provider.ts";
import { PROVIDER_CA, UNUSED_PROVIDER_CA } from "./provider-ca.ts";

const FIELDS = {
  ...CONFIG_FIELDS,
  ...CA_RULE_FIELDS,
  aliases_ignore_case: ALIAS_CASE_FIELD,
  skip_jwks_validation: {
    type: "bool",
    description: "Store the configuration even if the provider does not answer.",
  },
  ...readBack({
    unsupported_critical_cert_extensions: noEffect(
      "comma-string-slice",
      "A provider whose certificate has an unknown critical extension is refused.",
    ),
  }),
} as const satisfies FieldSchemas;

interface Prepared {
  readonly config: JwtConfig;
  readonly problems: readonly string[];
  readonly writes: number;
}

export function pathConfig(providers: ProviderCache): PathDefinition {
  return definePath({
    pattern: "config",
    object: { noun: "settings", computed: ["status"], dropsSecrets: true },
    openSettings: [UNUSED_PROVIDER_CA],
    effect: "access",
    form: {
      common: [
        "oidc_discovery_url",
        "oidc_client_id",
        "oidc_client_secret",
        "default_role",
        "jwks_url",
        "jwt_validation_pubkeys",
        "bound_issuer",
      ],
    },
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the configuration, and whether its keys can be loaded.",
        longestMs: OUTSIDE_LIMIT_MS,
        prepare: async ({ storage, nowMs, mount }) => {
          const config = CONFIG.read(storage);
          return config === undefined ? [] : problemsOf(providers.of(config, mount), nowMs);
        },
        handler: ({ storage, prepared }) => {
          const config = CONFIG.read(storage);
          if (config === undefined) return { kind: "not-found" };
          const { oidc_client_secret: _secret, ...shown } = config;
          const warnings = (prepared ?? []) as readonly string[];
          const status = warnings.length === 0 ? "valid" : "invalid";
          const data = {
            aliases_ignore_case: aliasCaseOf(storage) === "ignored",
            ...PROVIDER_CA.shown(config),
            ...shown,
            status,
          };
          return withWarnings({ kind: "data", data }, warnings);
        },
      },
      update: writeOperation("Replace the configuration.", (_storage, fields) =>
        updatedSettings(CONFIG_FIELDS, undefined, fields),
      ),
      patch: writeOperation("Change some settings; the others are kept, the client secret too.", patched),
    },
    synopsis: "The keys that tokens are signed with.",
    description: "Keys are given in PEM, loaded from a key set, or found by OIDC discovery.",
  });
}

function writeOperation(
  summary: string,
  configOf: (storage: RowReader, fields: Fields<typeof FIELDS>) => JwtConfig,
): OperationDefinition<typeof FIELDS> {
  return {
    summary,
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: async ({ storage, nowMs, mount }, _request, fields) => {
      const config = configOf(storage, fields);
      checkKeys(config);
      checkClient(config);
      PROVIDER_CA.check(fields, { before: CONFIG.read(storage), after: config });
      const writes = ownerlessWrites(storage);
      await checkRolesUnder(storage, config);
      const problems = await problemsOf(new Provider(config, { mount }), nowMs);
      if (problems[0] !== undefined && fields.get("skip_jwks_validation") !== true) throw refused(problems[0]);
      return { config, problems, writes };
    },
    handler: (context, _request, fields) => {
      const { storage } = context;
      const { config, problems, writes } = context.prepared as Prepared;
      if (publicIssuerOf(config) !== undefined && ownerlessWrites(storage) !== writes) return NEEDS_PREPARE;
      if (JSON.stringify(configOf(storage, fields)) !== JSON.stringify(config)) return NEEDS_PREPARE;
      CONFIG.write(storage, config);
      saveAliasCase(storage, fields.get("aliases_ignore_case"));
      return withWarnings({ kind: "empty" }, problems);
    },
  };
}

function patched(storage: RowReader, fields: Fields<typeof FIELDS>): JwtConfig {
  const before = CONFIG.require(storage);
  const config = updatedSettings(CONFIG_FIELDS, before, fields);
  const isMoved = config.oidc_discovery_url !== before.oidc_discovery_url;
  if (isMoved && before.oidc_client_secret !== "" && !fields.has("oidc_client_secret")) {
    throw refused("another oidc_discovery_url needs oidc_client_secret again");
  }
  return config;
}

async function problemsOf(provider: Provider, nowMs: number): Promise<readonly string[]> {
  try {
    await provider.check(nowMs);
    return [];
  } catch (error) {
    if (!(error instanceof LogicalError)) throw error;
    const source = keySetAddresses(provider.config).length > 0 ? "jwks" : "oidc discovery";
    return [`error checking ${source} URL: ${error.message}`];
  }
}

function checkKeys(config: JwtConfig): void {
  const { oidc_discovery_url: discoveryUrl, jwt_validation_pubkeys: keys } = config;
  const keySetUrls = keySetAddresses(config).map(({ url }) => url);
  const sources = [discoveryUrl, keySetUrls, keys].filter(({ length }) => length > 0).length;
  if (
    isOwnCluster(config) &&
    [config.oidc_discovery_ca_pem, ...keySetAddresses(config).map(({ ca }) => ca)].some(Boolean)
  ) {
    throw refused(
      "the provider kubernetes trusts the CA of the node's pod: remove oidc_discovery_ca_pem and jwks_ca_pem",
    );
  }
  if (sources > 1 || (sources === 0 && !isOwnCluster(config))) {
    throw refused(
      `the mount needs one source of signing keys and has ${sources}: set oidc_discovery_url, jwks_url, jwks_pairs or jwt_validation_pubkeys`,
    );
  }
  if ((discoveryUrl === "" ? keySetUrls : [discoveryUrl]).some((url) => parseHttpUrl(url) === undefined)) {
    throw refused("'jwks_url' and 'oidc_discovery_url' must be http or https URLs");
  }
  for (const { ca } of keySetAddresses(config)) readPemField("jwks_ca_pem", ca, ["certificate"]);
  if (!arePublicKeys("jwt_validation_pubkeys", keys)) {
    throw refused("error parsing public key: expected a public key or a certificate in PEM");
  }
  if (config.jwt_supported_algs.some((name) => !JWT_ALGORITHMS.includes(name))) {
    throw refused(`invalid jwt_supported_algs: use ${JWT_ALGORITHMS.join(", ")}`);
  }
}

function checkClient(config: JwtConfig): void {
  if ((config.oidc_client_id === "") !== (config.oidc_client_secret === "")) {
    throw refused("give oidc_client_id and oidc_client_secret together, or neither");
  }
  if (config.oidc_client_id !== "" && config.oidc_discovery_url === "")
    throw refused("'oidc_discovery_url' must be set for OIDC");
  if (config.oidc_response_mode !== "" && !isChoice(FIELDS.oidc_response_mode, config.oidc_response_mode))
    throw refused("invalid oidc_response_mode: use query or form_post");
  if (config.oidc_response_types.some((type) => type !== "code")) {
    throw refused("invalid oidc_response_types: use code, the implicit flow is not supported");
  }
  const { provider, ...options } = config.provider_config;
  if (Object.keys(options).length > 0 || (provider !== undefined && !GROUP_SEPARATORS.has(provider))) {
    throw refused(
      `invalid provider_config: it takes only a provider, one of ${[...GROUP_SEPARATORS.keys()].join(", ")}`,
    );
  }
}
