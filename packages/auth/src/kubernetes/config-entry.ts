/** The stored configuration: the API server that reviews tokens, and the checks before the review. */
import type { KubernetesConnection } from "@strongroom/cloud/kubernetes";
import type { LogicalStorage } from "@strongroom/logical";
import { readRow, writeRow } from "../common/rows.ts";

export interface ConfigEntry {
  readonly connection: KubernetesConnection;
  /** If there are any, one of them must have signed the token. */
  readonly pemKeys: readonly string[];
  /** "" for the issuer of tokens in Secrets. */
  readonly issuer: string;
  readonly checksIssuer: boolean;
}

export function readConfig(storage: Pick<LogicalStorage, "get">): ConfigEntry | undefined {
  return readRow<ConfigEntry>(storage, "config");
}

export function writeConfig(storage: LogicalStorage, config: ConfigEntry): void {
  writeRow(storage, "config", config);
}
