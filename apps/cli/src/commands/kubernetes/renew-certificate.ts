import { planRenewal, trustSecretOf } from "@strongroom/kubernetes/release";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { readPem } from "../../input/text-input.ts";
import { carryOut } from "../../pods/plan.ts";
import { checkDays, openRelease, PLAN_FLAGS, RELEASE_FLAGS } from "./release-flags.ts";

export const kubernetesRenewCertificate: Command = defineCommand({
  description: `Gives the servers of a release of the Helm chart a new certificate under the same CA. No pod restarts, and no client notices.

  strongroom kubernetes renew-certificate -n secrets
  strongroom kubernetes renew-certificate -n secrets -new-ca -pause

With -new-ca it changes the CA in three steps: all pods trust both, the servers present the new one, and the old one is dropped. It looks into each pod of the release and each agent before the second step. Clients outside Kubernetes need the new ca.crt between the first two steps: use -pause, and then run the command again.

For a certificate from another source, -trust begins such a change, and a run without flags ends it.

It needs no token of Strongroom, prints its plan first, and can be repeated.`,
  flags: {
    ...RELEASE_FLAGS,
    ...PLAN_FLAGS,
    "new-ca": { kind: "switch", help: "Change the CA too." },
    pause: { kind: "switch", help: "End after the first step of a change of the CA." },
    days: { kind: "integer", help: "The lifetime of the certificate.", default: "that of the present one" },
    trust: {
      kind: "string",
      value: "FILE",
      help: "Only let all pods trust the CA in FILE too, before a certificate from another source.",
    },
    skip: { kind: "list", value: "NAMESPACE/POD", help: "Do not wait for this pod. May be given more than once." },
  },
  async run(context, { flags }) {
    const { days, pause: pauses, "new-ca": newCa } = flags;
    if (days !== undefined) checkDays(days);
    if (flags.trust !== undefined && (newCa || pauses || days !== undefined))
      throw new LocalError("-trust changes no certificate, so it excludes -new-ca, -pause and -days.");
    if (pauses && !newCa) throw new LocalError("-pause needs -new-ca.");
    const trust = flags.trust === undefined ? undefined : readPem(flags.trust, "the CA certificate");
    const release = await openRelease(context, flags);
    const { steps, changesTrust, warning } = await planRenewal(release, {
      newCa,
      days,
      trust,
      pauses,
      skipped: flags.skip,
    });
    const secret = trust !== undefined ? trustSecretOf(release) : release.secretOf("tls");
    const outside = `Clients outside Kubernetes need the new ca.crt of the secret ${secret}.`;
    const notice = `${changesTrust ? outside : ""}\n${warning ?? ""}`.trim();
    if (!(await carryOut(context.terminal, { steps, notice }, flags))) return EXIT.ok;
    if (pauses) context.terminal.out(`\n${outside} Then run: ${release.command("renew-certificate")}\n`);
    if (days !== undefined) context.terminal.out(`\nSet server.tls.days=${days} in the values of the release.\n`);
    return EXIT.ok;
  },
});
