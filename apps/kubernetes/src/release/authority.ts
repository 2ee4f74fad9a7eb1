/** The CA of a release, and the certificates that it issues. The chart mounts their Secrets, and renders neither. */
import { X509Certificate } from "node:crypto";
import { certificatesOf } from "@strongroom/network/listener-tls";
import { SetupError } from "../cluster/errors.ts";
import { createIdentity, type Identity } from "../cluster/identity.ts";
import { type KubeSecret, SECRETS, type TextMap } from "../cluster/objects.ts";
import { encoded, type Release } from "./release.ts";
import { RELEASE_LABEL } from "./stateful-sets.ts";
import { holds } from "./trust.ts";
import { whyNotRunning } from "./workloads.ts";

interface Wanted {
  readonly hosts: readonly string[];
  readonly days: number;
}

export const CERT_MANAGER_MARK = "cert-manager.io/certificate-name";
const DAY_MS = 86_400_000;
/** A certificate begins this much earlier, for clients whose clocks are behind. */
const BACKDATE_MS = 300_000;
const CA_DAYS_MIN = 7300;

/** Issues the servers' certificate unless the present one fits. Returns false if it does. Throws `SetupError`. */
export async function ensureCertificate(
  release: Release,
  wanted: Wanted & { readonly allowsNewCa: boolean },
): Promise<boolean> {
  // A change of the CA ends with the CA's Secret. In this order, the write below fails if one overtakes this run.
  const stored = await release.secret(`${release.name}-tls`);
  const authority = await release.secret(authorityOf(release));
  const [present, next] = [identityIn(authority?.texts, "tls"), identityIn(authority?.texts, "next")];
  const [certificate] = certificatesOf(stored?.texts["tls.crt"] ?? "");
  const fault = faultOf(certificate, wanted);
  let trust = stored?.texts["ca.crt"] ?? `${present?.cert ?? ""}${next?.cert ?? ""}`;
  const obstacle = obstacleOf(release, present, { trust, days: wanted.days });
  if (certificate !== undefined) {
    const isOld = certificate.validToDate.getTime() - release.parts.clock.wallMs() < (wanted.days * DAY_MS) / 3;
    if (next !== undefined || (fault === undefined && (!isOld || obstacle !== undefined))) return false;
  }
  let issuer = obstacle === undefined ? present : undefined;
  if (issuer === undefined) {
    if (trust !== "" && !wanted.allowsNewCa) throw new SetupError(`The servers' certificate ${fault}. ${obstacle}`);
    if (!wanted.allowsNewCa) await requireNoServer(release);
    issuer = newAuthority(release, wanted.days);
    trust = issuer.cert;
    await store(release, authority ?? authorityOf(release), { "tls.crt": issuer.cert, "tls.key": issuer.key });
  }
  const { cert, key } = issue(release, issuer, wanted);
  await store(release, stored ?? `${release.name}-tls`, { "ca.crt": trust, "tls.crt": cert, "tls.key": key });
  return true;
}

/** Renews the servers' certificate as it is, once less than a third of its lifetime is left. It never changes the CA. */
export async function renewIfDue(release: Release): Promise<boolean> {
  const [certificate] = certificatesOf((await release.secret(`${release.name}-tls`))?.texts["tls.crt"] ?? "");
  return certificate !== undefined && ensureCertificate(release, { ...termsOf(certificate), allowsNewCa: false });
}

/** Says why the CA cannot issue a certificate that the clients accept, and what to do. */
export function obstacleOf(
  release: Release,
  authority: Identity | undefined,
  { trust, days }: { readonly trust: string; readonly days: number },
): string | undefined {
  const ca = authority && new X509Certificate(authority.cert);
  const way = `Change the CA: ${release.command("renew-certificate", "-new-ca", `-days=${days}`)}`;
  if (ca === undefined || !holds(trust, ca)) return `This release lacks the key of its CA. ${way}`;
  const endsEarly = ca.validToDate.getTime() < validityOf(release, days).notAfterMs;
  return endsEarly ? `The CA would end before a certificate of ${days} days. ${way}` : undefined;
}

/** Changes a Secret as it was read, or creates the one of this name. Of two writers, one fails with status 409. */
export async function store(release: Release, secret: KubeSecret | string, texts: TextMap): Promise<void> {
  // Argo CD would prune a Secret with the label of the instance.
  const [data, labels] = [encoded(texts), { [RELEASE_LABEL]: release.instance }];
  if (typeof secret !== "string") {
    const { name, resourceVersion } = secret.metadata;
    const annotations = { [CERT_MANAGER_MARK]: null, "cert-manager.io/issuer-name": null };
    return release.change(SECRETS, release.named(name), { metadata: { resourceVersion, labels, annotations }, data });
  }
  const metadata = { name: secret, labels };
  const type = secret === authorityOf(release) ? "Opaque" : "kubernetes.io/tls";
  await release.api.create(SECRETS, { namespace: release.namespace }, { metadata, type, data });
}

/** Returns a CA for certificates of this lifetime. */
export function newAuthority(release: Release, days: number): Identity {
  const validity = validityOf(release, Math.max(CA_DAYS_MIN, 2 * days));
  return createIdentity({ title: "Strongroom CA", validity }, release.parts.entropy);
}

export function issue(release: Release, issuer: Identity, { hosts, days }: Wanted): Identity {
  return createIdentity(
    { title: "Strongroom", hosts, validity: validityOf(release, days), issuer },
    release.parts.entropy,
  );
}

/** Returns the names and the lifetime of a certificate. */
export function termsOf({ subjectAltName = "", validFrom, validTo }: X509Certificate): Wanted {
  return {
    hosts: subjectAltName.split(", ").map((entry) => entry.replace(/^[^:]+:/, "")),
    days: Math.max(1, Math.round((Date.parse(validTo) - Date.parse(validFrom)) / DAY_MS)),
  };
}

export function authorityOf(release: Release): string {
  return `${release.name}-tls-ca`;
}

export function identityIn(texts: TextMap | undefined, name: "tls" | "next"): Identity | undefined {
  const [cert, key] = [texts?.[`${name}.crt`], texts?.[`${name}.key`]];
  return cert && key ? { cert, key } : undefined;
}

/** Returns a server that runs with the release's own certificate. It keeps the files of that Secret after a deletion. */
export async function holderOf(release: Release): Promise<string | undefined> {
  const pods = await Promise.all((await release.wantedPods()).map((one) => release.pod(one)));
  return pods.find(
    (pod) =>
      whyNotRunning(pod) === undefined &&
      pod?.spec.volumes?.some(({ secret }) => secret?.secretName === `${release.name}-tls`),
  )?.metadata.name;
}

async function requireNoServer(release: Release): Promise<void> {
  if ((await holderOf(release)) === undefined) return;
  throw new SetupError(
    `The secrets ${release.name}-tls and ${authorityOf(release)} were deleted, and a new CA would cut off the clients. Restore them, or set server.tls.allowNewCA=true. For a new CA with an overlap, restart no server, and run: ${release.command("renew-certificate", "-new-ca", "-pause")}`,
  );
}

function faultOf(certificate: X509Certificate | undefined, wanted: Wanted): string | undefined {
  if (certificate === undefined) return "is missing";
  const { hosts, days } = termsOf(certificate);
  const lacking = wanted.hosts.find((host) => !hosts.includes(host));
  if (lacking !== undefined) return `lacks the name ${lacking}`;
  return days === wanted.days ? undefined : `lasts ${days} days, not the ${wanted.days} of server.tls.days`;
}

function validityOf(release: Release, days: number): { readonly notBeforeMs: number; readonly notAfterMs: number } {
  const nowMs = release.parts.clock.wallMs();
  return { notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: nowMs + days * DAY_MS };
}
