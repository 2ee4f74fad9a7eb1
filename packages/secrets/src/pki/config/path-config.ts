/** `config/urls`, `config/cluster` and `config/crl`. Each affects the contents of CRLs, so a change publishes new ones. */
import { invalid, noEffect, type PathDefinition, unsupported } from "@strongroom/logical";
import { allAuthorities } from "../issuers/issuer-row.ts";
import { logEnd } from "../revocation/crl-log.ts";
import { publish } from "../revocation/crl-state.ts";
import type { WriteContext } from "../settings.ts";
import { CLUSTER, checkUrl } from "./cluster.ts";
import { CRL_CONFIG, type CrlConfig, periodMs } from "./crl.ts";
import { checkUrls, URLS } from "./urls.ts";

export const configPaths: readonly PathDefinition[] = [
  URLS.definePath({
    noun: "the URLs in issued certificates",
    description: "They apply to issuers without URLs of their own, and to certificates that are issued from now on.",
    onChange(after, context) {
      checkUrls(after, after.enable_templating);
      return publishAll(context);
    },
  }),
  CLUSTER.definePath({
    noun: "the addresses of this mount",
    description: "The values of {{cluster_path}} and {{cluster_aia_path}} in URL templates. ACME needs path.",
    onChange(after, context) {
      for (const [name, url] of Object.entries(after)) if (url !== "") checkUrl(name, url);
      return publishAll(context);
    },
  }),
  CRL_CONFIG.definePath({
    noun: "the settings of CRLs and OCSP",
    lacking: {
      unified_crl: unsupported("bool", "There is only one cluster, so crl and ocsp have all revocations."),
      unified_crl_on_existing_paths: noEffect("bool", "There is only one cluster."),
      cross_cluster_revocation: noEffect("bool", "There is only one cluster."),
    },
    description: "By default a revocation is on the CRL at once. In every mode, CRLs are replaced before they expire.",
    onChange(after, context) {
      checkCrlConfig(after);
      return publishAll(context);
    },
  }),
];

function checkCrlConfig(config: CrlConfig): void {
  const expiryMs = periodMs(config, "expiry");
  periodMs(config, "ocsp_expiry");
  if (expiryMs === 0) throw invalid("expiry must be at least one second");
  if (periodMs(config, "auto_rebuild_grace_period") >= expiryMs && config.auto_rebuild)
    throw invalid("auto_rebuild_grace_period must be shorter than expiry");
  if (periodMs(config, "delta_rebuild_interval") >= expiryMs && config.enable_delta)
    throw invalid("delta_rebuild_interval must be shorter than expiry");
  if (config.max_crl_entries < -1) throw invalid("max_crl_entries must be -1 or more");
  if (config.enable_delta && !config.auto_rebuild) throw invalid("enable_delta requires auto_rebuild");
}

/** Reads the end of each log in this transaction, so that switching `auto_rebuild` on withdraws no entry. */
async function publishAll(context: WriteContext): Promise<void> {
  for (const authority of allAuthorities(context.storage)) {
    await context.storage.pacer.step();
    publish(context, authority, "complete", logEnd(context.storage, authority).cut);
  }
}
