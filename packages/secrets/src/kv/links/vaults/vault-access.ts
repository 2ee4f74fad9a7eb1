/** The address and credentials of a vault, and the names that each service accepts. */

import { isRegion } from "@strongroom/cloud/aws";
import { checkedAddress, serviceAccountOf } from "@strongroom/cloud/providers";
import { azureCloud, serverUrl } from "@strongroom/cloud/tokens";
import { invalidField } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";

export const VAULT_SERVICES = ["aws", "gcp", "azure"] as const;
export type VaultService = (typeof VAULT_SERVICES)[number];

/** An empty text stands for a setting that is not given. */
export interface VaultAccess {
  readonly service: VaultService;
  readonly endpoint: string;
  readonly region: string;
  readonly project: string;
  readonly environment: string;
  readonly authorityHost: string;
  readonly tenantId: string;
  readonly clientId: string;
  readonly accessKey: string;
  /** The secret key of AWS, the key file of a service account of Google, or the client secret of Azure. */
  readonly secret: string;
  /** Uses the node's environment, role or metadata service in place of `secret`. */
  readonly usesNode: boolean;
}

interface NameRule {
  /** Stands for the slash of a path. */
  readonly separator: string;
  /** Matches each character that a name cannot have. */
  readonly forbidden: RegExp;
  readonly maxLength: number;
  readonly ignoresCase: boolean;
  readonly maxValueBytes: number;
}

export const NAME_RULES: Readonly<Record<VaultService, NameRule>> = {
  aws: { separator: "/", forbidden: /[^\w/+=.@-]/g, maxLength: 512, ignoresCase: false, maxValueBytes: 65_536 },
  gcp: { separator: "__", forbidden: /[^\w-]/g, maxLength: 255, ignoresCase: false, maxValueBytes: 65_536 },
  azure: { separator: "--", forbidden: /[^\da-z-]/gi, maxLength: 127, ignoresCase: true, maxValueBytes: 25_600 },
};

/** Throws `LogicalError` for settings that cannot work. It makes no call. */
export function checkAccess(access: VaultAccess): void {
  const { service, endpoint, secret, usesNode } = access;
  if (endpoint !== "") checkedAddress(endpoint, "endpoint");
  if (service === "aws") {
    if (!isRegion(access.region)) throw invalidField("region is required, as a name such as eu-west-1");
    if ((access.accessKey === "") !== (secret === ""))
      throw invalidField("access_key and secret_key must be given together");
  } else if (service === "gcp") {
    if (!/^[\da-z][\da-z.:-]{0,99}$/.test(access.project))
      throw invalidField("project is required, as an id or a number");
    if (!usesNode) checkedAddress(serviceAccountOf(secret).token_uri, "token_uri of the credentials");
  } else checkAzure(access);
  if (usesNode && endpoint !== "" && service !== "aws") checkTokenReceiver(access);
}

/**
 * The node's bearer token also opens the key service of its seal, so a client must not choose who receives it. A request to
 * AWS carries only a signature of itself.
 */
function checkTokenReceiver({ service, endpoint, environment }: VaultAccess): void {
  const { protocol, hostname } = serverUrl(endpoint, { field: "endpoint" });
  if (hostname === "127.0.0.1") return;
  const domain = service === "gcp" ? "googleapis.com" : azureCloud(environment || undefined).resource;
  const isOfService = hostname.endsWith(`.${domain}`) && (service !== "gcp" || hostname.startsWith("secretmanager"));
  if (protocol !== "https:" || !isOfService)
    throw invalidField(`with the node's credentials, endpoint must be an https address of the service in ${domain}`);
}

function checkAzure({ endpoint, environment, authorityHost, tenantId, clientId, usesNode }: VaultAccess): void {
  if (endpoint === "") throw invalidField("endpoint is required, such as https://NAME.vault.azure.net");
  try {
    azureCloud(environment || undefined);
  } catch (error) {
    throw invalidField(asError(error).message);
  }
  if (authorityHost !== "") {
    if (usesNode) throw invalidField("the node's credentials are not sent to another authority_host");
    checkedAddress(authorityHost, "authority_host");
  }
  if (!usesNode && (tenantId === "" || clientId === ""))
    throw invalidField("client_secret needs tenant_id and client_id");
}
