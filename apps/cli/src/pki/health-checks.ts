/** The checks of `pki health-check`. Names and parameters are those of Vault's tool, so its configuration files work. */
import type { ServerApi } from "../http/server-api.ts";
import { crlTimes } from "./certificate.ts";
import { hasSigned, issuersOf, listNames, readData, readIssuer } from "./issuers.ts";

export interface Finding {
  readonly status: "ok" | "informational" | "warning" | "critical" | "insufficient_permissions";
  readonly endpoint: string;
  readonly message: string;
}

interface Checked {
  readonly api: ServerApi;
  readonly mount: string;
  readonly nowMs: number;
  /** The value of a parameter; a duration in seconds. */
  readonly limit: (name: string) => number;
}

interface HealthCheck {
  /** With their defaults. */
  readonly parameters: Readonly<Record<string, string | number>>;
  /** Yields problems only. */
  run(checked: Checked): AsyncIterable<Finding>;
}

export const HEALTH_CHECKS: Readonly<Record<string, HealthCheck>> = {
  ca_validity_period: {
    parameters: {
      root_expiry_critical: "180d",
      root_expiry_warning: "365d",
      root_expiry_informational: "730d",
      intermediate_expiry_critical: "30d",
      intermediate_expiry_warning: "60d",
      intermediate_expiry_informational: "180d",
    },
    run: expiringIssuers,
  },
  crl_validity_period: { parameters: { crl_expiry_pct_critical: 95 }, run: expiringCrls },
  root_issued_leaves: { parameters: { certs_to_fetch: 100 }, run: leavesOfRoots },
  role_allows_localhost: roleCheck(
    (role, domains) => role["allow_localhost"] === true && domains.length > 0 && !domains.includes("localhost"),
    "The role allows localhost besides its domains. Set allow_localhost=false.",
  ),
  role_allows_glob_wildcards: roleCheck(
    (role, domains) =>
      role["allow_glob_domains"] === true &&
      role["allow_wildcard_certificates"] === true &&
      domains.join().includes("*"),
    "The role's globs also match wildcard names. Set allow_wildcard_certificates=false.",
  ),
  enable_auto_tidy: {
    parameters: { interval_duration_critical: "7d", interval_duration_warning: "2d" },
    run: rareTidy,
  },
  tidy_last_run: { parameters: { last_run_critical: "7d", last_run_warning: "2d" }, run: overdueTidy },
};

const SEVERE = ["critical", "warning"] as const;

async function* expiringIssuers({ api, mount, nowMs, limit }: Checked): AsyncIterable<Finding> {
  for (const { path, certificate } of await issuersOf(api, mount)) {
    const kind = hasSigned(certificate, certificate) ? "root" : "intermediate";
    const leftSeconds = (certificate.validToDate.getTime() - nowMs) / 1000;
    const status = [...SEVERE, "informational" as const].find(
      (level) => leftSeconds < limit(`${kind}_expiry_${level}`),
    );
    if (status !== undefined)
      yield { status, endpoint: path, message: `The ${kind} is valid until ${certificate.validTo}. Rotate it.` };
  }
}

async function* expiringCrls({ api, mount, nowMs, limit }: Checked): AsyncIterable<Finding> {
  for (const id of await listNames(api, `${mount}/issuers`)) {
    const path = `${mount}/issuer/${id}/crl`;
    // An issuer without a key has no CRL.
    const crl = (await api.call({ method: "GET", path, preflight: true }, [400])).json?.data?.["crl"];
    if (typeof crl !== "string") continue;
    const [fromMs = 0, toMs = 0] = crlTimes(crl);
    if ((100 * (nowMs - fromMs)) / (toMs - fromMs) < limit("crl_expiry_pct_critical")) continue;
    yield {
      status: "critical",
      endpoint: path,
      message: `The CRL is valid until ${new Date(toMs).toISOString()}. Read crl/rotate.`,
    };
  }
}

async function* leavesOfRoots({ api, mount, limit }: Checked): AsyncIterable<Finding> {
  const roots = new Set((await issuersOf(api, mount)).filter(({ certificate }) => hasSigned(certificate, certificate)));
  for (const serial of await listNames(api, `${mount}/certs`, limit("certs_to_fetch"))) {
    if (roots.size === 0) return;
    const { certificate } = await readIssuer(api, `${mount}/cert/${serial}`);
    for (const root of roots) {
      if (certificate.ca || !hasSigned(root.certificate, certificate)) continue;
      roots.delete(root);
      yield {
        status: "warning",
        endpoint: root.path,
        message: "The root signs leaf certificates. Use an intermediate.",
      };
    }
  }
}

function roleCheck(
  isRisky: (role: Readonly<Record<string, unknown>>, domains: readonly string[]) => boolean,
  message: string,
): HealthCheck {
  return {
    parameters: {},
    async *run({ api, mount }) {
      for (const name of await listNames(api, `${mount}/roles`)) {
        const endpoint = `${mount}/roles/${name}`;
        const role = await readData(api, endpoint);
        if (isRisky(role, role["allowed_domains"] as string[])) yield { status: "warning", endpoint, message };
      }
    },
  };
}

async function* rareTidy({ api, mount, limit }: Checked): AsyncIterable<Finding> {
  const endpoint = `${mount}/config/auto-tidy`;
  const { enabled, interval_duration } = await readData(api, endpoint);
  const status = SEVERE.find((level) => Number(interval_duration) > limit(`interval_duration_${level}`));
  if (enabled !== true)
    yield { status: "informational", endpoint, message: "Automatic tidy is off, so the CRL only grows." };
  else if (status !== undefined) yield { status, endpoint, message: "Tidy runs rarely. Shorten interval_duration." };
}

async function* overdueTidy({ api, mount, nowMs, limit }: Checked): AsyncIterable<Finding> {
  const endpoint = `${mount}/tidy-status`;
  const { time_finished, time_started } = await readData(api, endpoint);
  const last = (time_finished ?? time_started) as string | null;
  const agoSeconds = last === null ? Number.POSITIVE_INFINITY : (nowMs - Date.parse(last)) / 1000;
  const status = SEVERE.find((level) => agoSeconds > limit(`last_run_${level}`));
  if (status !== undefined)
    yield { status, endpoint, message: last === null ? "Tidy has never run." : `Tidy last ran at ${last}.` };
}
