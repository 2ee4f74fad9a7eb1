/** The attributes of a mount: the parameters of Vault's provider, and what the kubelet says about the pod. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { parseObject } from "@strongroom/delivery";
import { parseHttpUrl } from "@strongroom/network/http";
import { trimAround } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { memberOf, type TextMap } from "../cluster/objects.ts";
import type { ServerSettings } from "../upstream/settings.ts";
import { parseObjects, type SecretObject } from "./objects.ts";

/** The operator's settings, which a SecretProviderClass may replace. */
export interface Defaults {
  readonly server: ServerSettings;
  readonly authMount: string;
  /** If there are any, `vaultAddress` must be one of these or of the default addresses. */
  readonly allowedAddresses: readonly string[];
}

export interface PodName {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly account: string;
}

/** The volumes of one pod share a login if these are equal. */
export interface PodLogin {
  readonly server: ServerSettings;
  readonly mount: string;
  readonly role: string;
  /** Undefined if the class names none. */
  readonly audience: string | undefined;
}

export interface Parameters {
  readonly login: PodLogin;
  readonly objects: readonly SecretObject[];
  /** The pod's token for the audience, if the kubelet sent one. */
  readonly jwt: string | undefined;
}

export const DEFAULT_AUDIENCE = "vault";
const KUBELET = "csi.storage.k8s.io/";
const NAMES = [
  "roleName",
  "objects",
  "audience",
  "vaultAddress",
  "vaultNamespace",
  "vaultAuthMountPath",
  "vaultCACertPath",
  "vaultCADirectory",
  "vaultTLSServerName",
  "vaultTLSClientCertPath",
  "vaultTLSClientKeyPath",
  "vaultSkipTLSVerify",
] as const;
type Name = (typeof NAMES)[number];
const ALIASES: TextMap = { vaultRoleName: "roleName", vaultKubernetesMountPath: "vaultAuthMountPath" };

/** Throws `SetupError`. */
export function parseAttributes(json: string): TextMap {
  const attributes = parseObject(json);
  if (attributes === undefined || Object.values(attributes).some((value) => typeof value !== "string")) {
    throw new SetupError("the attributes are not a JSON object of strings");
  }
  return attributes as TextMap;
}

/** The driver lays these over the parameters, so the author of a class cannot forge them. Throws `SetupError`. */
export function podOf(attributes: TextMap): PodName {
  const part = (name: string): string => {
    const value = attributes[KUBELET + name];
    if (!value) throw new SetupError(`the attribute ${KUBELET}${name} is missing: the CSIDriver needs podInfoOnMount`);
    return value;
  };
  const account = part("serviceAccount.name");
  return { uid: part("pod.uid"), name: part("pod.name"), namespace: part("pod.namespace"), account };
}

/** Throws `SetupError`, which names the parameter. */
export function parametersOf(attributes: TextMap, defaults: Defaults): Parameters {
  const given = givenParameters(attributes);
  const { roleName: role, objects, audience, vaultAuthMountPath = defaults.authMount } = given;
  if (role === undefined) throw new SetupError("the parameter roleName is required");
  if (objects === undefined) throw new SetupError("the parameter objects is required");
  const { server } = defaults;
  const login = {
    server: {
      addresses: addressesOf(given.vaultAddress, defaults),
      namespace: given.vaultNamespace ?? server.namespace,
      caPath: given.vaultCACertPath ?? given.vaultCADirectory ?? server.caPath,
      clientCertFile: given.vaultTLSClientCertPath ?? server.clientCertFile,
      clientKeyFile: given.vaultTLSClientKeyPath ?? server.clientKeyFile,
      serverName: given.vaultTLSServerName ?? server.serverName,
      skipVerify: given.vaultSkipTLSVerify === undefined ? server.skipVerify : isTrue(given.vaultSkipTLSVerify),
    },
    mount: trimAround(vaultAuthMountPath, "/"),
    role,
    audience,
  };
  const tokens = parseObject(attributes[`${KUBELET}serviceAccount.tokens`] ?? "");
  const entry = memberOf(tokens, audience ?? DEFAULT_AUDIENCE);
  const jwt = isRecord(entry) && typeof entry["token"] === "string" ? entry["token"] : undefined;
  return { login, objects: parseObjects(objects), jwt };
}

/** OpenBao's provider has the same parameters with other prefixes. An empty value counts as absent. */
function givenParameters(attributes: TextMap): Partial<Record<Name, string>> {
  const given: Partial<Record<Name, string>> = {};
  const unsupported: string[] = [];
  for (const [written, value] of Object.entries(attributes)) {
    if (written.startsWith(KUBELET) || written === "secretProviderClass") continue;
    const usual = written.replace(/^(?:openbao|bao)/, "vault");
    const name = NAMES.find((one) => one === (memberOf(ALIASES, usual) ?? usual));
    if (name === undefined) unsupported.push(written);
    else if (value !== "") {
      if (given[name] !== undefined) throw new SetupError(`${name} is given twice, also as ${written}`);
      given[name] = value;
    }
  }
  if (unsupported.length > 0) throw new SetupError(`unsupported parameters: ${unsupported.join(", ")}`);
  return given;
}

function addressesOf(address: string | undefined, { server, allowedAddresses }: Defaults): readonly string[] {
  if (address === undefined) {
    if (server.addresses.length > 0) return server.addresses;
    throw new SetupError("the parameter vaultAddress is required, since the provider has no -address");
  }
  const origin = parseHttpUrl(address)?.origin;
  if (origin === undefined) throw new SetupError("vaultAddress must be a URL such as https://strongroom:8200");
  const isAllowed = [...allowedAddresses, ...server.addresses].some((one) => parseHttpUrl(one)?.origin === origin);
  if (allowedAddresses.length > 0 && !isAllowed) throw new SetupError(`vaultAddress ${origin} is not allowed`);
  return [address];
}

function isTrue(text: string): boolean {
  if (/^(?:1|t|true)$/i.test(text)) return true;
  if (/^(?:0|f|false)$/i.test(text)) return false;
  throw new SetupError("vaultSkipTLSVerify must be true or false");
}
