/** `config`: the settings that all roles of a mount share. */
import {
  defaultSettings,
  definePath,
  noEffect,
  type PathDefinition,
  type RowReader,
  readBack,
  refused,
  type SettingsOf,
  SingleRow,
  updatedSettings,
} from "@strongroom/logical";

const FIELDS = {
  disable_binding: { type: "bool", description: "Renew tokens without the certificate that logged in." },
  enable_identity_alias_metadata: { type: "bool", description: "Store the metadata of a login in its alias." },
  enable_metadata_on_failures: {
    type: "bool",
    restricts: false,
    description: "Name the client's certificate in the error of a refused login.",
  },
  ocsp_cache_size: { type: "int", description: "Number of OCSP responses that each worker keeps.", default: 100 },
} as const;

type CertConfig = SettingsOf<typeof FIELDS>;

const CONFIG = new SingleRow<CertConfig>({
  path: "config",
  version: 1,
  cached: true,
  defaults: defaultSettings(FIELDS),
});
const MAX_CACHE_SIZE = 100_000;

export function readConfig(storage: RowReader): CertConfig {
  return CONFIG.read(storage) ?? defaultSettings(FIELDS);
}

export const pathConfig: PathDefinition = definePath({
  pattern: "config",
  object: { noun: "settings" },
  effect: "access",
  fields: { ...FIELDS, ...readBack({ role_cache_size: noEffect("int", "Each worker bounds its caches by itself.") }) },
  operations: {
    read: { summary: "Show the settings.", handler: ({ storage }) => ({ kind: "data", data: readConfig(storage) }) },
    update: {
      summary: "Change the settings; omitted ones are kept.",
      handler: ({ storage }, _request, fields) => {
        const config = updatedSettings(FIELDS, readConfig(storage), fields);
        if (config.ocsp_cache_size < 0 || config.ocsp_cache_size > MAX_CACHE_SIZE)
          throw refused(`'ocsp_cache_size' must be from 0 to ${MAX_CACHE_SIZE}`);
        CONFIG.write(storage, config);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Settings of the mount.",
  description: "They apply to all roles.",
});
