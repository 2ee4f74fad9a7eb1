/** The options of a tidy operation, and those of automatic ones. */

import { type FieldSchemas, invalid, noEffect, type SettingsOf } from "@strongroom/logical";
import { parseDurationMs } from "@strongroom/runtime";
import { SettingsRow } from "../settings.ts";

export const TIDY_FIELDS = {
  tidy_cert_store: { type: "bool", description: "Delete expired certificates." },
  tidy_revoked_certs: { type: "bool", description: "Remove expired certificates from the CRL." },
  tidy_revocation_list: {
    type: "bool",
    aliases: ["tidy_revoked_certs"],
    description: "The former name of tidy_revoked_certs.",
  },
  tidy_revoked_cert_issuer_associations: { type: "bool", description: "Count revocations whose issuer is missing." },
  tidy_expired_issuers: { type: "bool", description: "Delete expired issuers other than the default." },
  tidy_acme: { type: "bool", description: "Delete unused ACME accounts." },
  tidy_invalid_certs: { type: "bool", lacking: "no-effect", description: "Only valid certificates are stored." },
  tidy_move_legacy_ca_bundle: { type: "bool", lacking: "no-effect", description: "There is no legacy bundle." },
  safety_buffer: { type: "duration", description: "How long expired certificates are kept.", default: 259_200 },
  revoked_safety_buffer: { type: "duration", description: "The same for revoked ones; 0 for safety_buffer." },
  issuer_safety_buffer: { type: "duration", description: "How long expired issuers are kept.", default: 31_536_000 },
  acme_account_safety_buffer: {
    type: "duration",
    description: "How long unused ACME accounts are kept.",
    default: 2_592_000,
  },
  pause_duration: {
    type: "string",
    meaning: "seconds",
    description: "A pause for each certificate, taken between pages.",
    default: "0s",
  },
  page_size: { type: "int", description: "Certificates in one step; at most 256 are used.", default: 1000 },
} as const;

const ONE_CLUSTER = "There is only one cluster.";

/** Vault's options for data that no mount has here. */
export const LACKING_TIDY_FIELDS: FieldSchemas = {
  tidy_cert_metadata: noEffect("bool", "Certificates have no metadata."),
  tidy_cmpv2_nonce_store: noEffect("bool", "There is no CMPv2."),
  tidy_cross_cluster_revoked_certs: noEffect("bool", ONE_CLUSTER),
  tidy_revocation_queue: noEffect("bool", ONE_CLUSTER),
  revocation_queue_safety_buffer: noEffect("duration", ONE_CLUSTER, 172_800),
};

const SCHEDULE_FIELDS = {
  enabled: { type: "bool", description: "Tidy automatically." },
  interval_duration: { type: "duration", description: "The time between tidy operations.", default: 43_200 },
  maintain_stored_certificate_counts: {
    type: "bool",
    description: "Show in tidy-status how many certificates the last operation kept.",
  },
  publish_stored_certificate_count_metrics: {
    type: "bool",
    lacking: "no-effect",
    description: "The counts are in tidy-status.",
  },
} as const;

export type TidyOptions = SettingsOf<typeof TIDY_FIELDS>;

export const AUTO_TIDY: SettingsRow<typeof TIDY_FIELDS & typeof SCHEDULE_FIELDS> = new SettingsRow("config/auto-tidy", {
  ...TIDY_FIELDS,
  ...SCHEDULE_FIELDS,
});

/** The options with the defaults that depend on other options. Throws `LogicalError`. */
export function effectiveOptions<T extends TidyOptions>(options: T): T {
  for (const name of ["safety_buffer", "issuer_safety_buffer", "acme_account_safety_buffer"] as const) {
    if (options[name] === 0) throw invalid(`${name} must be greater than zero`);
  }
  if (options.page_size < 5) throw invalid("page_size must be at least 5");
  pauseMs(options);
  return {
    ...options,
    tidy_revoked_certs: options.tidy_revoked_certs || options.tidy_revocation_list,
    revoked_safety_buffer: options.revoked_safety_buffer || options.safety_buffer,
  };
}

/** Returns `pause_duration` in milliseconds. Throws `LogicalError` for an invalid duration. */
export function pauseMs({ pause_duration }: TidyOptions): number {
  const ms = parseDurationMs(pause_duration || "0") ?? -1;
  if (ms < 0) throw invalid("pause_duration must be a duration such as 10ms");
  return ms;
}

export function hasTargets(options: TidyOptions): boolean {
  return options.tidy_revocation_list || targetsOf(options).length > 0;
}

/** Returns the names of the fields that are on. `effectiveOptions` has copied the older name. */
export function targetsOf({ tidy_revocation_list: _older, ...options }: TidyOptions): readonly string[] {
  return Object.entries(options).flatMap(([name, value]) => (name.startsWith("tidy_") && value === true ? name : []));
}
