/** The settings of CRLs and OCSP. Durations are text, because clients expect to read what they wrote. */
import type { SettingsOf } from "@strongroom/logical";
import { SettingsRow } from "../settings.ts";
import { durationMs } from "../times.ts";

const FIELDS = {
  expiry: { type: "string", meaning: "seconds", description: "The lifetime of a CRL.", default: "72h" },
  disable: { type: "bool", description: "Serve empty CRLs. Revocations are still recorded." },
  ocsp_disable: { type: "bool", description: "Refuse OCSP requests." },
  ocsp_expiry: {
    type: "string",
    meaning: "seconds",
    description: "How long an OCSP response may be cached.",
    default: "12h",
  },
  auto_rebuild: { type: "bool", description: "Publish CRLs on a schedule, and not with each revocation." },
  auto_rebuild_grace_period: {
    type: "string",
    meaning: "seconds",
    description: "How long before its expiry a CRL is replaced.",
    default: "12h",
  },
  enable_delta: { type: "bool", description: "Publish delta CRLs. Requires auto_rebuild." },
  delta_rebuild_interval: {
    type: "string",
    meaning: "seconds",
    description: "The time between delta CRLs.",
    default: "15m",
  },
  allow_expired_cert_revocation: { type: "bool", description: "Allow revoking certificates that have expired." },
  max_crl_entries: {
    type: "int",
    description: "The most entries with which a CRL is signed; -1 or 0 for no limit.",
    default: -1,
  },
} as const;

export type CrlConfig = SettingsOf<typeof FIELDS>;

export const CRL_CONFIG: SettingsRow<typeof FIELDS> = new SettingsRow("config/crl", FIELDS);

/** An empty text stands for the default. Throws `LogicalError`. */
export function periodMs(
  config: CrlConfig,
  name: "expiry" | "ocsp_expiry" | "auto_rebuild_grace_period" | "delta_rebuild_interval",
): number {
  return durationMs(name, config[name] || FIELDS[name].default);
}
