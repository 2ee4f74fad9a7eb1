/** The stored configuration: the API server that reviews tokens, and the checks before the review. */
import type { KeyObject } from "node:crypto";
import type { KubernetesConnection } from "@strongroom/cloud/engines";
import { SingleRow } from "@strongroom/logical";
import { parsePublicKeys } from "../common/public-keys.ts";

export interface ConfigRow {
  readonly connection: KubernetesConnection;
  /** If there are any, one of them must have signed the token. */
  readonly pemKeys: readonly string[];
  /** "" for the issuer of tokens in Secrets. */
  readonly issuer: string;
  readonly checksIssuer: boolean;
  /** A login copies annotations of the account to the metadata of its alias. */
  readonly usesAnnotations?: boolean;
}

export const CONFIG: SingleRow<ConfigRow> = new SingleRow({ path: "config", version: 1, cached: true });

/** A changed row is decoded into another object, so no entry is ever outdated. */
const parsedKeys = new WeakMap<ConfigRow, readonly KeyObject[]>();

/** Parses `pemKeys` once for each decoded row, because that costs more than verifying a signature. */
export function signingKeysOf(config: ConfigRow): readonly KeyObject[] {
  return parsedKeys.getOrInsertComputed(config, () => config.pemKeys.flatMap(parsePublicKeys));
}
