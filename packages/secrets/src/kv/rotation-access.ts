/** The capabilities that a rotation needs on its secret, besides those on its own endpoint. */
import type { RequestContext } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { denied, type EndpointPath, isGranted, requireCapability, shown } from "./capabilities.ts";

/**
 * A rotation writes the secret without a request whose parameters a policy could check, so the token must be allowed to
 * write any. Throws `LogicalError` permission_denied.
 */
export function requireWrite(context: RequestContext, name: string): void {
  const others = present(context.others, "a request changes a rotation");
  const data = at(context, "data", name);
  if (!isGranted(others, "patch", data)) requireCapability(others, "update", data);
}

/** A webhook receives the secret's values, and makes the server call an address. Throws `LogicalError` permission_denied. */
export function requireWebhookAccess(context: RequestContext, name: string): void {
  const others = present(context.others, "a request changes a rotation");
  const [data, rotation] = [at(context, "data", name), at(context, "rotation", name)];
  if (isGranted(others, "read", data) && [data, rotation].some((path) => isGranted(others, "sudo", path))) return;
  throw denied(`for a rotation with a webhook, this token needs the capabilities "read" and "sudo" on ${shown(data)}`);
}

function at({ mount }: RequestContext, section: string, name: string): EndpointPath {
  return { folder: `${mount.path}${section}/`, name, shownAs: name };
}
