/** The charts up to 0.5.0 rendered the CA. So Helm's revisions of them hold it, and a rollback would bring it back. */
import { gunzipSync } from "node:zlib";
import { certificatesOf } from "@strongroom/network/listener-tls";
import { statusOf } from "../cluster/errors.ts";
import { type KubeSecret, SECRETS } from "../cluster/objects.ts";
import type { Release } from "./release.ts";
import { holds } from "./trust.ts";

const REVISION_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Returns the Secrets of the past revisions with a CA that `trust` lacks, and a warning about what they do not cover. Helm
 * refuses a rollback to a revision whose Secret is deleted.
 */
export async function revisionsBeyond(release: Release, trust: string): Promise<{ names: string[]; warning: string }> {
  const selection = { namespace: release.namespace, labelSelector: `name=${release.instance}` };
  const all = await release.api.list<KubeSecret>(SECRETS, selection).catch((error: unknown) => {
    if (statusOf(error) !== 403) throw error;
  });
  const risk = "A rollback to the chart of 0.5.0 or earlier can bring back a dropped CA.";
  if (all === undefined)
    return { names: [], warning: `${risk} To rule that out, this command must be allowed to list Secrets.` };
  const found = all.filter(
    (secret) =>
      secret.type === "helm.sh/release.v1" && certificatesOf(casIn(secret, release)).some((ca) => !holds(trust, ca)),
  );
  const past = found.filter(({ metadata }) =>
    ["superseded", "failed", "uninstalled"].includes(metadata.labels?.["status"] ?? ""),
  );
  const warning =
    past.length < found.length
      ? `${risk} Upgrade the chart, and then run: ${release.command("renew-certificate")}`
      : "";
  return { names: release.hasGate ? past.map(({ metadata }) => metadata.name) : [], warning };
}

function casIn({ data }: KubeSecret, { name }: Release): string {
  const packed = Buffer.from(atob(data?.["release"] ?? ""), "base64");
  const { manifest = "" } = JSON.parse(gunzipSync(packed, { maxOutputLength: REVISION_BYTES_MAX }).toString()) as {
    manifest?: string;
  };
  const secret = manifest
    .split("\n---\n")
    .find((text) => text.includes("/tls-secret.yaml\n") && text.includes(` name: ${name}-tls\n`));
  return Buffer.from(/^ {2}ca\.crt: (\S+)/m.exec(secret ?? "")?.[1] ?? "", "base64").toString();
}
