import {
  ensureCertificate,
  fillCopy,
  findAccess,
  protectData,
  type Release,
  renewIfDue,
} from "@strongroom/kubernetes/release";
import { createDefinition, KubeApi } from "@strongroom/kubernetes/takeover";
import { requireLinux } from "@strongroom/os";
import { nodeClock } from "@strongroom/runtime/node";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { noteCluster } from "../../pods/release-host.ts";
import { ACCESS_FLAGS } from "./common-flags.ts";
import { checkDays, openRelease, RELEASE_FLAGS } from "./release-flags.ts";

export const kubernetesPrepare: Command = defineCommand({
  description: `Creates what a release of the Helm chart lacks: the controller's definitions, the CA, the servers' certificate, and the CSI provider's copy of the CA. The chart runs it as a Job, with flags from its values.

  strongroom kubernetes prepare -definition=sealedsecrets.bitnami.com

It changes no definition that exists, and keeps a certificate that fits and has a third of its lifetime left. It also marks the claims so that no sync deletes them, and notes that the release has had a cluster.`,
  flags: {
    ...ACCESS_FLAGS,
    namespace: RELEASE_FLAGS.namespace,
    release: { kind: "string", value: "NAME", help: "The name of the Helm release, if it has servers." },
    name: { kind: "string", value: "NAME", help: "The start of the names of the release's objects." },
    definition: { kind: "list", value: "NAME", help: "Create this definition. May be given more than once." },
    host: { kind: "list", value: "HOST", help: "Issue a certificate with this name. May be given more than once." },
    days: { kind: "integer", help: "The lifetime of the certificate.", default: 3650 },
    "allow-new-ca": { kind: "switch", help: "Replace a CA that cannot issue it. That cuts off the clients." },
    renew: { kind: "switch", help: "Renew the present certificate if less than a third of its lifetime is left." },
    "await-setup": { kind: "switch", help: "End only when the cluster has set itself up, and that is noted." },
    "copy-from": { kind: "string", value: "SECRET", help: "Copy ca.crt of this Secret for the CSI provider." },
    "copy-to": { kind: "string", value: "NAMESPACE", help: "The namespace of the CSI provider." },
  },
  async run(context, { flags }) {
    requireLinux("strongroom kubernetes prepare");
    const { terminal, environment } = context;
    const { name, host: hosts, days = 3650, "copy-from": from, "copy-to": to } = flags;
    const copy = name && from && to ? { name, from, to } : undefined;
    checkDays(days);
    if (hosts.length > 0 && !flags.release) throw new LocalError("-host needs -release.");
    if ((flags.renew || flags["await-setup"]) && !flags.release)
      throw new LocalError("-renew and -await-setup need -release.");
    if ((from || to) && !copy) throw new LocalError("A copy needs -name, -copy-from and -copy-to.");
    const access = await findAccess({ environment, kubeconfig: flags.kubeconfig, context: flags.context }, nodeClock);
    const api = new KubeApi(access);
    const opening = flags.release ? openRelease(context, { ...flags, timeout: undefined }) : undefined;
    const certify = async (release: Release): Promise<void> => {
      if (hosts.length > 0 && (await ensureCertificate(release, { hosts, days, allowsNewCa: flags["allow-new-ca"] })))
        terminal.out(`Issued a certificate of ${days} days.\n`);
      if (flags.renew && (await renewIfDue(release))) terminal.out("Renewed the certificate.\n");
    };
    // A certificate that cannot be renewed must hold up neither the claims' marks nor the parts.
    const outcomes = await Promise.allSettled([opening?.then(protect), opening?.then(certify)]);
    for (const definition of flags.definition)
      if (await createDefinition(api, definition)) terminal.out(`Created the definition ${definition}.\n`);
    if (copy) await fillCopy(api, { ...copy, namespace: flags.namespace || access.namespace });
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
    if (flags["await-setup"]) await opening?.then(awaitSetup);
    return EXIT.ok;
  },
});

async function protect(release: Release): Promise<void> {
  await protectData(release);
  if ((await release.statefulSet()).status.readyReplicas) await noteCluster(release);
}

/** No command follows a set-up by the configuration, so nothing else would note it at once. */
function awaitSetup(release: Release): Promise<void> {
  return release.until(async () => {
    await protect(release);
    const isDone = (await release.note("was-ready")) !== undefined || (await release.wantedPods()).length === 0;
    return isDone ? undefined : "the cluster to set itself up";
  });
}
