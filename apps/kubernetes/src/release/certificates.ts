/**
 * Renews the servers' certificate, and changes the CA in three steps: trust both, serve the new, drop the old. During a
 * change the new CA is `next.crt` and `next.key` in the CA's Secret, so a second run resumes.
 */
import { X509Certificate } from "node:crypto";
import { WAIT_LIMIT_MS } from "@strongroom/network";
import { certificatesOf } from "@strongroom/network/listener-tls";
import { handshake } from "@strongroom/network/tls";
import { SetupError } from "../cluster/errors.ts";
import { createIdentity, type Identity } from "../cluster/identity.ts";
import { keyOf, SECRETS, type TextMap } from "../cluster/objects.ts";
import { INSTANCE_LABEL, type Release } from "./release.ts";
import { findClients, holds, untilTrusted, updateCopies } from "./trust.ts";
import { whyNotRunning } from "./workloads.ts";

export interface RenewalOptions {
  readonly newCa: boolean;
  /** The lifetime of the certificate. Default: that of the present one. */
  readonly days: number | undefined;
  /** CAs in PEM that the clients are to trust too. Nothing else is done then. */
  readonly trust: string | undefined;
  /** Ends a change of the CA after its first step. */
  readonly pauses: boolean;
  /** The pods not to wait for, as NAMESPACE/POD. */
  readonly skipped: readonly string[];
}

export interface Renewal {
  readonly steps: readonly { readonly title: string; run(): Promise<void> }[];
  /** The pods that must restart before the CA can change, as NAMESPACE/POD. */
  readonly fixedPods: readonly string[];
  /** True if the steps change the CAs that clients must trust. */
  readonly changesTrust: boolean;
}

interface Served {
  readonly release: Release;
  readonly options: RenewalOptions;
  readonly secret: string;
  readonly certificate: X509Certificate;
  readonly cas: readonly X509Certificate[];
}

const DAY_MS = 86_400_000;
/** A certificate begins this much earlier, for clients whose clocks are behind. */
const BACKDATE_MS = 300_000;
const CA_DAYS_MIN = 7300;

/** Looks at the release, and changes nothing. Throws `SetupError` if the options do not fit it. */
export async function planRenewal(release: Release, options: RenewalOptions): Promise<Renewal> {
  const wanted = options.trust === undefined ? undefined : authoritiesIn(options.trust);
  const secret = release.secretOf("tls");
  if (secret === undefined) throw new SetupError("This release serves plain HTTP, so it has no certificate.");
  const { texts = {}, metadata } = (await release.secret(secret)) ?? {};
  const [certificate] = certificatesOf(texts["tls.crt"] ?? "");
  if (certificate === undefined)
    throw new SetupError(`The secret ${secret} has no certificate. If it is the chart's, helm upgrade issues one.`);
  if (metadata?.annotations?.["cert-manager.io/certificate-name"] !== undefined)
    throw new SetupError(
      `cert-manager keeps the secret ${secret}. Run: cmctl renew -n ${release.namespace} ${release.name}`,
    );
  const served = { release, options, secret, certificate, cas: certificatesOf(texts["ca.crt"] ?? "") };
  if (wanted !== undefined)
    return changing(served, [{ title: "Let all pods trust the given CA too", run: () => trustToo(served, wanted) }]);
  if (metadata?.labels?.[INSTANCE_LABEL] !== release.instance || secret !== `${release.name}-tls`)
    throw new SetupError(
      `The secret ${secret} is not the chart's, so renew it yourself. For a new CA, begin with -trust.`,
    );
  const authority = (await release.secret(authorityOf(release)))?.texts;
  const [present, next] = [identityIn(authority, "tls"), identityIn(authority, "next")];
  if (options.newCa || next !== undefined) return changeOfCa(served, next);
  const ca = present && new X509Certificate(present.cert);
  const way = `Change the CA: ${release.command("renew-certificate", "-new-ca")}`;
  if (present === undefined || !served.cas.some(({ fingerprint256 }) => fingerprint256 === ca?.fingerprint256))
    throw new SetupError(`This release lacks the key of its CA, which the chart of 0.4.0 did not keep. ${way}`);
  if (Date.parse(ca?.validTo ?? "") < release.parts.clock.wallMs() + daysOf(served) * DAY_MS)
    throw new SetupError(`The CA would end before a certificate of ${daysOf(served)} days. ${way}`);
  const title = `Serve a new certificate of ${daysOf(served)} days, under the same CA`;
  return { steps: [{ title, run: () => serve(served, present) }], fixedPods: [], changesTrust: false };
}

/** Clients that trust only a server's certificate would be cut off by the next one of its issuer. */
function authoritiesIn(pem: string): readonly X509Certificate[] {
  const cas = certificatesOf(pem).filter((one) => one.ca || one.verify(one.publicKey));
  if (cas.length === 0)
    throw new SetupError("The file of -trust has no CA in PEM. Give the CA that issues the servers' next certificate.");
  return cas;
}

function changeOfCa(served: Served, begun: Identity | undefined): Promise<Renewal> {
  const { release, options } = served;
  const validity = validityOf(served, Math.max(CA_DAYS_MIN, 2 * daysOf(served)));
  const next = begun ?? createIdentity({ title: "Strongroom CA", validity }, release.parts.entropy);
  const ca = new X509Certificate(next.cert);
  const trustBoth = async (): Promise<void> => {
    if (begun === undefined) await beginChange(release, next);
    await trustToo(served, [ca]);
  };
  const dropOld = async (): Promise<void> => {
    await setTrust({ ...served, cas: [ca] });
    const data = { ...encoded({ "tls.crt": next.cert, "tls.key": next.key }), "next.crt": null, "next.key": null };
    await release.change(SECRETS, release.named(authorityOf(release)), { data });
  };
  const steps = [
    { title: "Let all pods trust both the old and the new CA", run: trustBoth },
    { title: `Serve a certificate of ${daysOf(served)} days from the new CA`, run: () => serve(served, next) },
    { title: "Drop the old CA", run: dropOld },
  ];
  return changing(served, options.pauses ? steps.slice(0, 1) : steps, begun && ca);
}

async function changing({ release, cas }: Served, steps: Renewal["steps"], next?: X509Certificate): Promise<Renewal> {
  const fixed = (await findClients(release, cas)).filter(
    ({ source }) => source.kind === "variable" && !(next && holds(source.pem, next)),
  );
  return { steps, fixedPods: fixed.map(({ pod }) => keyOf(pod.metadata)), changesTrust: true };
}

/** Of two runs at the same time, only one stores its CA. A Secret that this creates has the marks by which Helm adopts it. */
async function beginChange(release: Release, next: Identity): Promise<void> {
  const name = authorityOf(release);
  const data = encoded({ "next.crt": next.cert, "next.key": next.key });
  const stored = await release.secret(name);
  if (stored?.texts["next.crt"] !== undefined) throw new SetupError("Another change of the CA has just begun.");
  if (stored !== undefined) {
    const { resourceVersion } = stored.metadata;
    return release.change(SECRETS, release.named(name), { metadata: { resourceVersion }, data });
  }
  const annotations = {
    "meta.helm.sh/release-name": release.instance,
    "meta.helm.sh/release-namespace": release.namespace,
    "helm.sh/resource-policy": "keep",
  };
  const metadata = { name, labels: { "app.kubernetes.io/managed-by": "Helm" }, annotations };
  await release.api.create(SECRETS, { namespace: release.namespace }, { metadata, data });
}

async function trustToo(served: Served, wanted: readonly X509Certificate[]): Promise<void> {
  const cas = [...new Map([...served.cas, ...wanted].map((ca) => [ca.fingerprint256, ca])).values()];
  await setTrust({ ...served, cas });
  await untilTrusted(served.release, { cas, wanted, skipped: served.options.skipped });
}

async function setTrust({ release, secret, cas }: Served): Promise<void> {
  const bundle = cas.map((ca) => ca.toString()).join("");
  await release.change(SECRETS, release.named(secret), { data: encoded({ "ca.crt": bundle }) });
  const clients = await findClients(release, cas);
  await updateCopies(release, clients, bundle);
  for (const { pod, source } of clients)
    if (source.kind === "secret") await release.nudge({ namespace: pod.metadata.namespace, name: pod.metadata.name });
}

/** Issues a certificate with the present names, and waits until each running server presents it. */
async function serve(served: Served, issuer: Identity): Promise<void> {
  const { release, secret, certificate, options } = served;
  const hosts = (certificate.subjectAltName ?? "").split(", ").map((entry) => entry.replace(/^[^:]+:/, ""));
  const request = { title: "Strongroom", hosts, validity: validityOf(served, daysOf(served)), issuer };
  const { cert, key } = createIdentity(request, release.parts.entropy);
  await release.change(SECRETS, release.named(secret), { data: encoded({ "tls.crt": cert, "tls.key": key }) });
  const pods = await release.wantedPods();
  const waiting = new Set(pods.filter((pod) => !options.skipped.includes(keyOf(release.named(pod)))));
  await release.until(async () => {
    for (const pod of waiting) {
      await release.nudge(release.named(pod));
      // A server that starts later reads the present files.
      if (whyNotRunning(await release.pod(pod)) !== undefined || (await presents(release, pod, cert)))
        waiting.delete(pod);
    }
    return waiting.size === 0 ? undefined : `${[...waiting].join(", ")} to serve the new certificate`;
  }, 2000);
}

async function presents(release: Release, pod: string, pem: string): Promise<boolean> {
  const tunnel = await release.tunnel(pod);
  const server = { host: "127.0.0.1", port: tunnel.port };
  const shaken = await handshake(server, AbortSignal.timeout(WAIT_LIMIT_MS)).catch(() => undefined);
  tunnel.close();
  const [refusal, own] = [tunnel.refusal(), shaken?.chain[0]];
  if (refusal !== undefined) throw refusal;
  return own !== undefined && holds(pem, own);
}

function authorityOf(release: Release): string {
  return `${release.name}-tls-ca`;
}

function identityIn(texts: TextMap | undefined, name: "tls" | "next"): Identity | undefined {
  const [cert, key] = [texts?.[`${name}.crt`], texts?.[`${name}.key`]];
  return cert && key ? { cert, key } : undefined;
}

function daysOf({ options, certificate: { validFrom, validTo } }: Served): number {
  return options.days ?? Math.max(1, Math.round((Date.parse(validTo) - Date.parse(validFrom)) / DAY_MS));
}

function validityOf({ release }: Served, days: number): { readonly notBeforeMs: number; readonly notAfterMs: number } {
  const nowMs = release.parts.clock.wallMs();
  return { notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: nowMs + days * DAY_MS };
}

function encoded(texts: TextMap): TextMap {
  return Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString("base64")]));
}
