/** The `retry_join` blocks of the storage: members that a node without a cluster asks whether it may join. */

import type { HclObject } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { trimEnd } from "@strongroom/runtime";

/** PEM, or the path of a file with it. */
export type PemSource = { readonly pem: string } | { readonly file: string };

export interface RetryJoinConfig {
  /** URL of the member's API. */
  readonly leaderApiAddress: string;
  readonly ca: PemSource | undefined;
  readonly cert: PemSource | undefined;
  readonly key: PemSource | undefined;
  readonly serverName: string | undefined;
}

const NO_DISCOVERY =
  "name the members in leader_api_addr; a DNS name that leads to all of them, such as that of a headless service, works";

/** Reads the `retry_join` blocks. Throws `ConfigError` for a mistake. */
export function readRetryJoin(sections: readonly HclObject[], warnings: string[]): readonly RetryJoinConfig[] {
  return sections.map((section) => {
    const reader = new ObjectReader(section, "retry_join", warnings);
    const address = trimEnd(reader.string("leader_api_addr") ?? "", "/");
    const pem = (name: string): PemSource | undefined => {
      const [text, file] = [reader.string(name), reader.string(`${name}_file`)];
      return text ? { pem: text } : file ? { file } : undefined;
    };
    const tls = { ca: pem("leader_ca_cert"), cert: pem("leader_client_cert"), key: pem("leader_client_key") };
    const serverName = reader.string("leader_tls_servername") || undefined;
    reader.refuse({ auto_join: NO_DISCOVERY });
    reader.ignore({ auto_join_scheme: "there is no auto_join", auto_join_port: "there is no auto_join" });
    reader.finish();
    if (!/^https?:\/\/[^\s/?#]+$/.test(address))
      throw new ConfigError("retry_join needs a leader_api_addr such as https://host:8200", section.at);
    return { leaderApiAddress: address, ...tls, serverName };
  });
}
