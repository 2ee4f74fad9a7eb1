/** `config/keys` and `cache-config`: the settings of the mount. */
import { definePath, invalid, type LogicalResponse, type PathDefinition } from "@strongroom/logical";
import { MOUNT_CONFIG, type MountConfig, readMountConfig } from "./mount-config.ts";

const MIN_CACHE_SIZE = 10;

export const pathConfigKeys: PathDefinition = definePath({
  pattern: "config/keys",
  object: { noun: "key settings" },
  fields: {
    disable_upsert: { type: "bool", description: "Whether encrypting with an unknown key is an error." },
  },
  operations: {
    read: {
      summary: "Read the setting.",
      handler: (context) => upsertReply(readMountConfig(context.storage)),
    },
    update: {
      summary: "Change the setting.",
      handler: (context, _request, fields) => {
        const before = readMountConfig(context.storage);
        const config = { ...before, disableUpsert: fields.get("disable_upsert") ?? before.disableUpsert };
        MOUNT_CONFIG.write(context.storage, config);
        return upsertReply(config);
      },
    },
  },
  synopsis: "Sets whether encryption creates keys.",
  description: "Unless disabled, tokens that may create a key do so by encrypting with a new name.",
});

export const pathCacheConfig: PathDefinition = definePath({
  pattern: "cache-config",
  object: { noun: "cache settings" },
  effect: { sharesRows: "the mount keeps all of its settings in one row" },
  fields: {
    size: { type: "int", description: "The number of keys to cache; 0 for no limit." },
  },
  operations: {
    read: {
      summary: "Read the setting.",
      handler: (context) => sizeReply(readMountConfig(context.storage)),
    },
    update: {
      summary: "Change the setting.",
      handler: (context, _request, fields) => {
        const cacheSize = fields.get("size") ?? 0;
        if (cacheSize !== 0 && cacheSize < MIN_CACHE_SIZE) {
          throw invalid(`size is too small: give at least ${MIN_CACHE_SIZE}, or 0 for no limit`);
        }
        const config = { ...readMountConfig(context.storage), cacheSize };
        MOUNT_CONFIG.write(context.storage, config);
        return sizeReply(config);
      },
    },
  },
  synopsis: "Keeps the cache size that Vault's clients set.",
  description: "It has no effect: each worker bounds the memory for decoded keys by itself.",
});

function upsertReply({ disableUpsert }: MountConfig): LogicalResponse {
  return { kind: "data", data: { disable_upsert: disableUpsert } };
}

function sizeReply({ cacheSize }: MountConfig): LogicalResponse {
  return { kind: "data", data: { size: cacheSize } };
}
