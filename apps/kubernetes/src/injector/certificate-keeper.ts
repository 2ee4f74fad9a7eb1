/**
 * Keeps the webhook's certificate valid and trusted. All replicas run this, without a leader: they share the newest
 * certificate in a Secret, and each write is conditional on the version that was read.
 *
 * A certificate is replaced after half of its lifetime, and stays in the `caBundle` until it expires. A replica serves a
 * certificate only after it has found it in the bundle in two rounds, so that every API server has had time to see it.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { coversHost, dateProblem } from "@strongroom/network/listener-tls";
import { orUndefined } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { createIdentity, type Identity } from "../cluster/identity.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeObject, type KubeSecret, type ObjectName, resourceOf, SECRETS } from "../cluster/objects.ts";
import type { Program } from "../cluster/program.ts";

export interface KeeperParts extends Pick<Program, "clock" | "entropy" | "logger"> {
  readonly api: KubeApi;
  /** The name of the MutatingWebhookConfiguration. */
  readonly webhook: string;
  readonly secret: ObjectName;
  readonly lifetimeMs: number;
  readonly serve: (identity: Identity) => void;
}

interface ClientConfig {
  readonly url?: string;
  readonly service?: { readonly namespace: string; readonly name: string };
  readonly caBundle?: string;
}

interface WebhookConfiguration extends KubeObject {
  readonly webhooks?: readonly { readonly clientConfig: ClientConfig }[];
}

const WEBHOOKS = resourceOf("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration");
/** A new certificate is valid for API servers whose clock is behind by this much. */
const BACKDATE_MS = 300_000;

export class CertificateKeeper {
  readonly #parts: KeeperParts;
  #served: X509Certificate | undefined;
  /** The newest certificate, if the previous round left it in the bundle. */
  #published: string | undefined;

  constructor(parts: KeeperParts) {
    this.#parts = parts;
  }

  /** The end of the served certificate. It is 0 before the first one. */
  get expiresAtMs(): number {
    return this.#served?.validToDate.getTime() ?? 0;
  }

  /** Does one round. Throws `SetupError` and the errors of `KubeApi`; status 409 means that another replica wrote first. */
  async run(): Promise<void> {
    const { api, webhook: name, serve, logger } = this.#parts;
    const configuration = await api.get<WebhookConfiguration>(WEBHOOKS, { name });
    if (configuration?.webhooks === undefined)
      throw new SetupError(`there is no ${WEBHOOKS.kind} ${name} with webhooks`);
    const hosts = [...new Set(configuration.webhooks.map(({ clientConfig }) => hostOf(clientConfig)))];
    const identity = await this.#newest(hosts);
    const newest = new X509Certificate(identity.cert);
    const wasComplete = await this.#publish(configuration, this.#served ? [newest, this.#served] : [newest]);
    if (wasComplete && this.#published === identity.cert && this.#served?.raw.equals(newest.raw) !== true) {
      serve(identity);
      this.#served = newest;
      logger.info("serving a certificate", { expires: newest.validToDate.toISOString() });
    }
    this.#published = identity.cert;
  }

  /** Returns the identity in the Secret, after replacing one that is due or unusable. */
  async #newest(hosts: readonly string[]): Promise<Identity> {
    const { api, secret, clock, entropy, lifetimeMs } = this.#parts;
    const stored = await api.get<KubeSecret>(SECRETS, secret);
    const found = { cert: decode(stored?.data?.["tls.crt"]), key: decode(stored?.data?.["tls.key"]) };
    const nowMs = clock.wallMs();
    if (nowMs < renewalMsOf(found, hosts, nowMs)) return found;
    const validity = { notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: nowMs + lifetimeMs };
    // The API server trusts the certificate directly, so there is no CA key.
    const identity = createIdentity({ title: "Strongroom injector", hosts, validity }, entropy);
    const data = { "tls.crt": btoa(identity.cert), "tls.key": btoa(identity.key) };
    if (stored === undefined) await api.create(SECRETS, { namespace: secret.namespace }, { metadata: secret, data });
    else await api.replace(SECRETS, secret, { ...stored, data });
    return identity;
  }

  /** Adds the certificates to every bundle, and removes expired ones. Returns true if nothing had to be added. */
  async #publish(configuration: WebhookConfiguration, needed: readonly X509Certificate[]): Promise<boolean> {
    const nowMs = this.#parts.clock.wallMs();
    const validPems = (all: readonly X509Certificate[]): string[] =>
      all.filter(({ validToDate }) => validToDate.getTime() > nowMs).map(String);
    let [isComplete, isChanged] = [true, false];
    const webhooks = configuration.webhooks?.map((webhook) => {
      const trusted = new Set(validPems(certificatesIn(decode(webhook.clientConfig.caBundle))));
      const bundle = new Set([...trusted, ...validPems(needed)]);
      const caBundle = btoa([...bundle].join(""));
      isComplete &&= bundle.size === trusted.size;
      isChanged ||= caBundle !== webhook.clientConfig.caBundle;
      return { ...webhook, clientConfig: { ...webhook.clientConfig, caBundle } };
    });
    if (isChanged)
      await this.#parts.api.replace(WEBHOOKS, { name: this.#parts.webhook }, { ...configuration, webhooks });
    return isComplete;
  }
}

/** Returns the name that the API server expects in the certificate. */
function hostOf({ service, url = "" }: ClientConfig): string {
  return service ? `${service.name}.${service.namespace}.svc` : new URL(url).hostname.replace(/^\[|\]$/g, "");
}

/** Returns the middle of the certificate's life, or 0 if the identity cannot serve these hosts now. */
function renewalMsOf({ cert, key }: Identity, hosts: readonly string[], nowMs: number): number {
  try {
    const certificate = new X509Certificate(cert);
    if (dateProblem(cert, nowMs) !== undefined || !hosts.every((host) => coversHost(cert, host))) return 0;
    if (!certificate.checkPrivateKey(createPrivateKey(key))) return 0;
    return (certificate.validFromDate.getTime() + BACKDATE_MS + certificate.validToDate.getTime()) / 2;
  } catch {
    return 0;
  }
}

/** Leaves out all that is no certificate, such as a placeholder. */
function certificatesIn(bundle: string): X509Certificate[] {
  return bundle
    .split(/(?=-----BEGIN CERTIFICATE-----)/)
    .flatMap((pem) => orUndefined(() => new X509Certificate(pem)) ?? []);
}

function decode(base64 = ""): string {
  return Buffer.from(base64, "base64").toString();
}
