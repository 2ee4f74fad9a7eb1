/** Finds the pods that verify the release's certificate, and looks whether each trusts a CA. */
import type { X509Certificate } from "node:crypto";
import { text } from "node:stream/consumers";
import { WAIT_LIMIT_MS } from "@strongroom/network";
import { asError } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeSecret, keyOf, type ObjectName, PODS, SECRETS } from "../cluster/objects.ts";
import { CA_ANNOTATION } from "../injector/agent-trust.ts";
import { ANNOTATION_PREFIX } from "../injector/annotations.ts";
import { execute } from "./pod-streams.ts";
import type { Release } from "./release.ts";
import { INSTANCE_LABEL } from "./stateful-sets.ts";
import { type LivePod, whyNotRunning } from "./workloads.ts";

/** A container that connects to the release. */
export interface Client {
  readonly pod: LivePod;
  readonly container: string;
  /** Its CAs come from a Secret of the release, from the injector, or from a file of its own. */
  readonly source:
    | { readonly kind: "secret"; readonly file: string; readonly secret: ObjectName }
    | { readonly kind: "injector" | "own"; readonly file: string };
}

type ReleaseNames = Pick<Release, "name" | "namespace" | "instance" | "host">;

/** A container that mounts the folder has a file ca.crt in it. */
const CA_FOLDERS = ["/etc/strongroom-tls", "/etc/strongroom-ca"];
const READ = `const [at] = process.argv.slice(1);
  for (const file of fs.statSync(at).isFile() ? [at] : fs.globSync(at + "/*"))
    if (fs.statSync(file).isFile()) console.log(fs.readFileSync(file, "latin1").match(/-BEGIN CERTIFICATE-+[^-]+/g)?.join());`;
const AT_ONCE = 8;
const POLL_MS = 3000;

/** True if a text in PEM has the certificate. */
export function holds(pem: string, certificate: X509Certificate): boolean {
  return pem.replaceAll(/\s/g, "").includes(certificate.raw.toString("base64"));
}

/** Returns the clients in all namespaces. `cas` are the CAs that the release has. */
export async function findClients(release: Release, cas: readonly X509Certificate[]): Promise<Client[]> {
  const clients: Client[] = [];
  for await (const { items } of release.api.pages<LivePod>(PODS))
    clients.push(...items.flatMap((pod) => clientIn(pod, release, cas) ?? []));
  return clients;
}

/** Returns undefined for a pod that has ended, or that does not connect to the release. */
export function clientIn(pod: LivePod, release: ReleaseNames, cas: readonly X509Certificate[]): Client | undefined {
  const { metadata, spec, status } = pod;
  if (status?.phase === "Succeeded" || status?.phase === "Failed") return undefined;
  const agent = spec.initContainers?.find(({ name }) => name === "vault-agent");
  if (agent === undefined) return partIn(pod, release);
  const variable = (name: string): string | undefined => agent.env?.find((one) => one.name === name)?.value;
  const annotation = (name: string): string | undefined => metadata.annotations?.[ANNOTATION_PREFIX + name];
  const file = variable("STRONGROOM_CACERT");
  const client = { pod, container: agent.name };
  const given = metadata.annotations?.[CA_ANNOTATION] ?? "";
  if (file !== undefined && cas.some((ca) => holds(given, ca)))
    return { ...client, source: { kind: "injector", file } };
  const own = annotation("ca-cert") || annotation("ca-key");
  const config = Buffer.from(variable("STRONGROOM_AGENT_CONFIG") ?? "", "base64").toString();
  const [, ...rests] = `${variable("VAULT_ADDR")} ${config}`.split(`//${release.name}.${release.namespace}`);
  // The name of another namespace may begin like this one.
  const isOurs = rests.some((rest) => !/^[\w-]/.test(rest));
  return own && isOurs ? { ...client, source: { kind: "own", file: own } } : undefined;
}

/** Returns the name of the Secret that holds the trusted CAs while the certificate moves to another source. */
export function trustSecretOf({ name }: Pick<Release, "name">): string {
  return `${name}-trust`;
}

/** Fills the copy in the namespace `to` with the CAs that the release `name` trusts: by default those of the Secret `from`. */
export async function fillCopy(
  api: KubeApi,
  { name, namespace, from, to }: Readonly<Record<"name" | "namespace" | "from" | "to", string>>,
): Promise<void> {
  const copy = { namespace: to, name: `${name}-csi-ca` };
  // It is read first, so that newer CAs from a command are never replaced.
  const resourceVersion = (await api.get(SECRETS, copy))?.metadata.resourceVersion;
  const read = async (source: string) =>
    (await api.get<KubeSecret>(SECRETS, { namespace, name: source }))?.data?.["ca.crt"];
  const cas = (await read(trustSecretOf({ name }))) ?? (await read(from));
  if (!cas) throw new SetupError(`The secret ${from} has no ca.crt yet, which the CSI provider needs.`);
  await api.patch(SECRETS, copy, { metadata: { resourceVersion }, data: { "ca.crt": cas } });
}

/** Writes the CAs to the copies of the release's Secret, which parts in other namespaces mount. */
export async function updateCopies(release: Release, clients: readonly Client[], bundle: string): Promise<void> {
  const secrets = clients.flatMap(({ source }) => (source.kind === "secret" ? source.secret : []));
  const copies = secrets.filter(({ name }) => name === `${release.name}-csi-ca`);
  for (const copy of new Map(copies.map((one) => [keyOf(one), one])).values())
    await release.change(SECRETS, copy, { data: { "ca.crt": Buffer.from(bundle).toString("base64") } });
}

/** Waits until the file of each client has all of `wanted`. `skipped` has names as NAMESPACE/POD. */
export async function untilTrusted(
  release: Release,
  { cas, wanted, skipped }: Record<"cas" | "wanted", readonly X509Certificate[]> & { skipped: readonly string[] },
): Promise<void> {
  const trusting = new Set<string>();
  let wasClean = false;
  await release.until(async () => {
    const open = (await findClients(release, cas)).filter(
      ({ pod: { metadata } }) => !trusting.has(metadata.uid) && !skipped.includes(keyOf(metadata)),
    );
    const lines: string[] = [];
    for (let at = 0; at < open.length; at += AT_ONCE) {
      const look = async (client: Client): Promise<void> => {
        const doubt = await doubtAbout(release, client, wanted);
        if (doubt === undefined) trusting.add(client.pod.metadata.uid);
        else lines.push(`\n  ${keyOf(client.pod.metadata)}: ${doubt}`);
      };
      await Promise.all(open.slice(at, at + AT_ONCE).map(look));
    }
    // An injector that had only the old CA may have admitted a pod meanwhile, so it takes two rounds without a doubt.
    if (wasClean && lines.length === 0) return undefined;
    wasClean = lines.length === 0;
    return `these pods to trust the new CA (-skip=NAMESPACE/POD leaves one out):${lines.sort().join("")}`;
  }, POLL_MS);
}

function partIn(pod: LivePod, release: ReleaseNames): Client | undefined {
  const { labels, namespace } = pod.metadata;
  const [container] = pod.spec.containers;
  const mount = container?.volumeMounts?.find(({ mountPath }) => CA_FOLDERS.includes(mountPath));
  const { secret, projected } = pod.spec.volumes?.find((volume) => volume.name === mount?.name) ?? {};
  const name = secret?.secretName ?? projected?.sources?.[0]?.secret?.name;
  if (labels?.[INSTANCE_LABEL] !== release.instance || !container || !mount || !name) return undefined;
  // A release of the same name may exist in another namespace.
  if (namespace !== release.namespace && !container.args?.some((arg) => arg.includes(`//${release.host}:`)))
    return undefined;
  const source = { kind: "secret", file: `${mount.mountPath}/ca.crt`, secret: { namespace, name } } as const;
  return { pod, container: container.name, source };
}

async function doubtAbout(
  release: Release,
  { pod, container, source }: Client,
  wanted: readonly X509Certificate[],
): Promise<string | undefined> {
  const holdsAll = (pem: string): boolean => wanted.every((ca) => holds(pem, ca));
  const { namespace, name, annotations, deletionTimestamp } = pod.metadata;
  if (deletionTimestamp !== undefined) return undefined;
  if (source.kind === "injector" && !holdsAll(annotations?.[CA_ANNOTATION] ?? ""))
    return "the injector has not yet given it the CA";
  const reason = whyNotRunning(pod, container);
  // The kubelet writes the present files when the container starts.
  if (reason !== undefined) return source.kind === "own" ? `its own CA cannot be read: ${reason}` : undefined;
  await release.nudge({ namespace, name });
  const execution = {
    container,
    command: ["node", "-e", READ, source.file],
    signal: AbortSignal.timeout(WAIT_LIMIT_MS),
  };
  try {
    if (holdsAll(await text(execute(release.parts.access, { namespace, name }, execution)))) return undefined;
    return source.kind === "own" ? `add the CA to its own ${source.file}` : `its ${source.file} is not yet current`;
  } catch (error) {
    return `${source.file} cannot be read: ${asError(error).message.split("\n")[0]}`;
  }
}
