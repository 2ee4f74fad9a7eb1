/** The CAs in a node's configuration that would protect nothing. */
import { type ConditionKind, caOverRemoteHttp, defineCondition, findUnusedCa } from "@strongroom/runtime";
import type { NodeSettings } from "./settings.ts";

export const CA_UNUSED: ConditionKind = defineCondition({
  name: "ca_unused",
  severity: "warning",
  scope: "node",
  summary: "The configuration gives a CA for a connection without TLS, whose secrets therefore travel in clear.",
  remedy: "Use https:// in that address, or remove the CA. Then restart the node.",
});

export interface UnusedCa {
  /** The block of the configuration. */
  readonly name: string;
  readonly detail: string;
}

export function unusedCasOf({ seal, retryJoin }: Pick<NodeSettings, "seal" | "retryJoin">): readonly UnusedCa[] {
  const seals = seal.keyServices.map(({ name, settings }) => ({
    name: `seal ${JSON.stringify(name)}`,
    use: caOverRemoteHttp(
      { "tls_ca_cert (VAULT_CACERT)": settings["tls_ca_cert"] },
      "address",
      settings["address"] ?? "",
    ),
  }));
  const joins = retryJoin.map(({ leaderApiAddress: address, ca }) => ({
    name: `retry_join ${address}`,
    use: caOverRemoteHttp({ leader_ca_cert: ca }, "leader_api_addr", address),
  }));
  return [...seals, ...joins].flatMap(({ name, use }) => {
    const detail = findUnusedCa([use]);
    return detail === undefined ? [] : [{ name, detail }];
  });
}
