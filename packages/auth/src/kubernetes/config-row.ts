/** The stored configuration: the API server that reviews tokens, and the checks before the review. */
import type { KubernetesConnection } from "@strongroom/cloud/engines";
import { SingleRow } from "@strongroom/logical";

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

export const CONFIG: SingleRow<ConfigRow> = new SingleRow({ path: "config", version: 1 });
