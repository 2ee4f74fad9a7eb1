/**
 * Renews the servers' certificate, and changes the CA in three steps: trust both, serve the new, drop the old. During a
 * change the new CA is `next.crt` and `next.key` in the CA's Secret, so a second run resumes.
 */
import { X509Certificate } from "node:crypto";
import { WAIT_LIMIT_MS } from "@strongroom/network";
import { certificatesOf } from "@strongroom/network/listener-tls";
import { handshake } from "@strongroom/network/tls";
import { SetupError } from "../cluster/errors.ts";
import type { Identity } from "../cluster/identity.ts";
import { keyOf, SECRETS } from "../cluster/objects.ts";
import {
  authorityOf,
  CERT_MANAGER_MARK,
  holderOf,
  identityIn,
  issue,
  newAuthority,
  obstacleOf,
  store,
  termsOf,
} from "./authority.ts";
import { encoded, type Release } from "./release.ts";
import { INSTANCE_LABEL, RELEASE_LABEL } from "./stateful-sets.ts";
import { findClients, holds, trustSecretOf, untilTrusted, updateCopies } from "./trust.ts";
import { readPrivately } from "./volume-files.ts";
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
  /** True if the steps change the CAs that clients must trust. */
  readonly changesTrust: boolean;
  readonly warning?: string;
}

interface Served {
  readonly release: Release;
  readonly options: RenewalOptions;
  readonly secret: string;
  readonly certificate: X509Certificate;
  readonly cas: readonly X509Certificate[];
}

/** Looks at the release, and changes nothing. Throws `SetupError` if the options do not fit it. */
export async function planRenewal(release: Release, options: RenewalOptions): Promise<Renewal> {
  const wanted = options.trust === undefined ? undefined : authoritiesIn(options.trust);
  const secret = release.secretOf("tls");
  if (secret === undefined) throw new SetupError("This release serves plain HTTP, so it has no certificate.");
  const { texts = {}, metadata } = (await release.secret(secret)) ?? {};
  const [certificate] = certificatesOf(texts["tls.crt"] ?? "");
  if (certificate === undefined) {
    const mayRescue = options.newCa && metadata === undefined && secret === `${release.name}-tls`;
    const pod = mayRescue ? await holderOf(release) : undefined;
    if (pod !== undefined) return rescue({ release, options, secret }, pod);
    throw new SetupError(
      `The secret ${secret} has no certificate. If it is the chart's, delete the release's Job, and upgrade or sync the release. If the CA's secret is gone too, -new-ca takes the certificate from a server that still runs.`,
    );
  }
  const trust = texts["ca.crt"] ?? "";
  const served = { release, options, secret, certificate, cas: certificatesOf(trust) };
  const isManaged = metadata?.annotations?.[CERT_MANAGER_MARK] !== undefined;
  if (wanted !== undefined) return overlap(served, wanted, isManaged);
  const isLabelled = [INSTANCE_LABEL, RELEASE_LABEL].some((label) => metadata?.labels?.[label] === release.instance);
  if (isManaged || !isLabelled || secret !== `${release.name}-tls`) return endOverlap(served, isManaged);
  const authority = (await release.secret(authorityOf(release)))?.texts;
  const [present, next] = [identityIn(authority, "tls"), identityIn(authority, "next")];
  if (options.newCa || next !== undefined) return changeOfCa(served, next);
  const obstacle = obstacleOf(release, present, { trust, days: daysOf(served) });
  if (present === undefined || obstacle !== undefined) throw new SetupError(obstacle ?? "");
  const title = `Serve a new certificate of ${daysOf(served)} days, under the same CA`;
  return { steps: [{ title, run: () => serve(served, present) }], changesTrust: false };
}

/** Changes the CA after its Secrets were deleted, as by pruning. No pod has the CA's key, but an overlap does not need it. */
async function rescue(lost: Pick<Served, "release" | "options" | "secret">, pod: string): Promise<Renewal> {
  const { release, secret } = lost;
  const read = (file: string) => readPrivately(release, { pod, folder: "/etc/strongroom-tls", file });
  const texts = { "ca.crt": await read("ca.crt"), "tls.crt": await read("tls.crt"), "tls.key": await read("tls.key") };
  const served = { ...lost, certificate: new X509Certificate(texts["tls.crt"]), cas: certificatesOf(texts["ca.crt"]) };
  const change = changeOfCa(served, identityIn((await release.secret(authorityOf(release)))?.texts, "next"));
  const title = `Restore the secret ${secret} from the files of ${pod}`;
  return { ...change, steps: [{ title, run: () => store(release, secret, texts) }, ...change.steps] };
}

/** The parts prefer a Secret of trusted CAs to the servers' ca.crt, which cert-manager or a sync may replace at any time. */
function overlap(served: Served, wanted: readonly X509Certificate[], isManaged: boolean): Renewal {
  const { release, options } = served;
  const title = "Let all pods trust the given CA too";
  const run = async (): Promise<void> => {
    const earlier = certificatesOf((await release.secret(trustSecretOf(release)))?.texts["ca.crt"] ?? "");
    const cas = distinct([...earlier, ...served.cas, ...wanted]);
    await release.putSecret(trustSecretOf(release), { "ca.crt": cas.join("") });
    await (isManaged ? passOn({ ...served, cas }) : setTrust({ ...served, cas }));
    const servers = (await release.wantedPods()).map((pod) => keyOf(release.named(pod)));
    await untilTrusted(release, { cas, wanted, skipped: [...options.skipped, ...servers] });
  };
  const warning = `Once the servers have their new certificate, drop the old CA: ${release.command("renew-certificate")}`;
  return { steps: [{ title, run }], changesTrust: true, warning };
}

/** Of a certificate from another source, only the overlap is the command's. */
async function endOverlap(served: Served, isManaged: boolean): Promise<Renewal> {
  const { release, secret, options } = served;
  if (options.newCa || options.days !== undefined || (await release.secret(trustSecretOf(release))) === undefined) {
    const way = isManaged ? `run: cmctl renew -n ${release.namespace} ${release.name}` : "renew it yourself";
    throw new SetupError(`The secret ${secret} is not the chart's, so ${way}\nFor a new CA, begin with -trust.`);
  }
  const drop = async (): Promise<void> => {
    await release.api.delete(SECRETS, release.named(trustSecretOf(release)));
    await passOn(served);
  };
  const steps = [
    {
      title: `Wait until all servers present the certificate of ${secret}`,
      run: () => untilServed(served, served.certificate.toString()),
    },
    { title: `Trust only the CAs in ca.crt of ${secret}`, run: drop },
  ];
  return { steps, changesTrust: false };
}

/** Clients that trust only a server's certificate would be cut off by the next one of its issuer. */
function authoritiesIn(pem: string): readonly X509Certificate[] {
  const cas = certificatesOf(pem).filter((one) => one.ca || one.verify(one.publicKey));
  if (cas.length === 0)
    throw new SetupError("The file of -trust has no CA in PEM. Give the CA that issues the servers' next certificate.");
  return cas;
}

function changeOfCa(served: Served, begun: Identity | undefined): Renewal {
  const { release, options } = served;
  const next = begun ?? newAuthority(release, daysOf(served));
  const ca = new X509Certificate(next.cert);
  const trustBoth = async (): Promise<void> => {
    if (begun === undefined) await beginChange(release, next);
    await release.api.delete(SECRETS, release.named(trustSecretOf(release)));
    await trustToo(served, [ca]);
  };
  const dropOld = async (): Promise<void> => {
    await setTrust({ ...served, cas: [ca] });
    const data = encoded({ "tls.crt": next.cert, "tls.key": next.key, "next.crt": null, "next.key": null });
    await release.change(SECRETS, release.named(authorityOf(release)), { data });
  };
  const steps = [
    { title: "Let all pods trust both the old and the new CA", run: trustBoth },
    { title: `Serve a certificate of ${daysOf(served)} days from the new CA`, run: () => serve(served, next) },
    { title: "Drop the old CA", run: dropOld },
  ];
  return { steps: options.pauses ? steps.slice(0, 1) : steps, changesTrust: true };
}

/** If two runs race, only one of them stores its CA. */
async function beginChange(release: Release, next: Identity): Promise<void> {
  const stored = await release.secret(authorityOf(release));
  if (stored?.texts["next.crt"] !== undefined) throw new SetupError("Another change of the CA has just begun.");
  await store(release, stored ?? authorityOf(release), { "next.crt": next.cert, "next.key": next.key });
}

async function trustToo(served: Served, wanted: readonly X509Certificate[]): Promise<void> {
  const cas = distinct([...served.cas, ...wanted]);
  await setTrust({ ...served, cas });
  await untilTrusted(served.release, { cas, wanted, skipped: served.options.skipped });
}

async function setTrust(served: Served): Promise<void> {
  const { release, secret, cas } = served;
  await release.change(SECRETS, release.named(secret), { data: encoded({ "ca.crt": cas.join("") }) });
  await passOn(served);
}

async function passOn({ release, cas }: Served): Promise<void> {
  const clients = await findClients(release, cas);
  await updateCopies(release, clients, cas.join(""));
  for (const { pod, source } of clients)
    if (source.kind === "secret") await release.nudge({ namespace: pod.metadata.namespace, name: pod.metadata.name });
}

/** Issues a certificate with the present names, and waits until each running server presents it. */
async function serve(served: Served, issuer: Identity): Promise<void> {
  const { release, secret, certificate } = served;
  const { cert, key } = issue(release, issuer, { ...termsOf(certificate), days: daysOf(served) });
  await release.change(SECRETS, release.named(secret), { data: encoded({ "tls.crt": cert, "tls.key": key }) });
  await untilServed(served, cert);
}

async function untilServed({ release, options }: Served, pem: string): Promise<void> {
  const pods = await release.wantedPods();
  const waiting = new Set(pods.filter((pod) => !options.skipped.includes(keyOf(release.named(pod)))));
  await release.until(async () => {
    let refusal = "";
    for (const pod of waiting) {
      await release.nudge(release.named(pod));
      // A server that starts later reads the present files.
      const outcome = whyNotRunning(await release.pod(pod)) !== undefined || (await presents(release, pod, pem));
      if (outcome === true) waiting.delete(pod);
      else if (outcome !== false) refusal = ` (no tunnel: ${outcome.message})`;
    }
    return waiting.size === 0 ? undefined : `${[...waiting].join(", ")} to serve the new certificate${refusal}`;
  }, 2000);
}

/** Returns the refusal of the tunnel if the pod could not be asked. */
async function presents(release: Release, pod: string, pem: string): Promise<boolean | Error> {
  const tunnel = await release.tunnel(pod);
  const server = { host: "127.0.0.1", port: tunnel.port };
  const own = (await handshake(server, AbortSignal.timeout(WAIT_LIMIT_MS)).catch(() => undefined))?.chain[0];
  tunnel.close();
  return tunnel.refusal() ?? (own !== undefined && holds(pem, own));
}

function distinct(cas: readonly X509Certificate[]): X509Certificate[] {
  return [...new Map(cas.map((ca) => [ca.fingerprint256, ca])).values()];
}

function daysOf({ options, certificate }: Served): number {
  return options.days ?? termsOf(certificate).days;
}
