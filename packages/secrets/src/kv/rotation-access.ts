/** The capabilities that a rotation needs on its secret, besides those on its own endpoint. */
import { denied, type Mandate, type MountInfo, type RequestContext, type StandingAccess } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { type EndpointPath, isGranted, requireCapability, shown } from "./capabilities.ts";
import type { Webhook } from "./rotation-row.ts";

type Asking = Pick<RequestContext, "mount" | "others">;

/**
 * A rotation writes the secret without a request whose parameters a policy could check, so the token must be allowed to
 * write any. Throws `LogicalError` permission_denied.
 */
export function requireWrite(context: Asking, name: string): void {
  const others = present(context.others, "a request changes a rotation");
  const data = at(context, "data", name);
  if (!isGranted(others, "patch", data)) requireCapability(others, "update", data);
}

/** A webhook receives the secret's values, and makes the server call an address. Throws `LogicalError` permission_denied. */
export function requireWebhookAccess(context: Asking, name: string): void {
  const others = present(context.others, "a request changes a rotation");
  const [data, rotation] = [at(context, "data", name), at(context, "rotation", name)];
  if (isGranted(others, "read", data) && [data, rotation].some((path) => isGranted(others, "sudo", path))) return;
  throw denied(`for a rotation with a webhook, this token needs the capabilities "read" and "sudo" on ${shown(data)}`);
}

export function maySeeKeys(context: RequestContext, name: string): boolean {
  const others = present(context.others, "a request changes a rotation");
  return ["data", "subkeys"].some((section) => isGranted(others, "read", at(context, section, name)));
}

export function webhookAccess(mount: MountInfo, name: string, { url, delegation }: Webhook): StandingAccess {
  return {
    kind: "webhook",
    path: `${mount.path}rotation/${name}`,
    name,
    // The rest of a URL may be a credential.
    destination: new URL(url).origin,
    uses: [{ path: `${mount.path}data/${name}`, isFolder: false, capabilities: ["read", "patch", "update"] }],
    delegation,
    obstacle: (mandate) => whyStopped(mandate, mount, name),
  };
}

/** Returns the reason why the webhook of a secret may not be called, or undefined if it may. */
export function whyStopped(mandate: Mandate, mount: MountInfo, name: string): string | undefined {
  const may = (capability: "read" | "patch" | "update"): boolean =>
    mandate.permission(`${mount.path}data/${name}`, capability) === "always";
  if (may("read") && (may("patch") || may("update"))) return undefined;
  return mandate.stopped ?? "its owner may no longer read and write the secret";
}

function at({ mount }: Asking, section: string, name: string): EndpointPath {
  return { folder: `${mount.path}${section}/`, name, shownAs: name };
}
