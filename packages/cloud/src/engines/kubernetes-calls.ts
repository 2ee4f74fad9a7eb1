/** The calls that a mount makes to an API server, through the HTTP client of engines. */

import { addressWarnings, CaRule, type JsonNode, OutsideChange, readPemField } from "@strongroom/logical";
import { HttpCallError, sendHttp } from "@strongroom/logical/http";
import { caOverHttp } from "@strongroom/runtime";
import { usablePem } from "@strongroom/x509/pem";
import {
  type ApiCall,
  type ApiServer,
  apiFailure,
  apiRequest,
  hostUrl,
  KubernetesError,
  objectOf,
} from "../kubernetes/api-server.ts";
import { holds, type LabelSelector } from "../kubernetes/label-selector.ts";

/** The frame of a certificate around too little to be the remains of one, such as dots. */
const PLACEHOLDER = /^\s*-----BEGIN CERTIFICATE-----[^-]{0,32}-----END CERTIFICATE-----\s*$/;
const NO_CERTIFICATE = "kubernetes_ca_cert holds no certificate in PEM: give a file as @ca.crt, and not in base64";

export const API_SERVER_CA: CaRule<Pick<ApiServer, "caCert" | "host">> = new CaRule(({ host, caCert }) => [
  caOverHttp({ kubernetes_ca_cert: caCert }, "kubernetes_host", host),
]);

/**
 * Returns the warnings. A text without a certificate still replaces the system's authorities, so no server is trusted. Throws
 * `LogicalError` for other PEM blocks, which may be a private key that a read would show.
 */
export function checkApiServer({ host, caCert: pem }: Pick<ApiServer, "caCert" | "host">): readonly string[] {
  if (!PLACEHOLDER.test(pem)) readPemField("kubernetes_ca_cert", pem, ["certificate"]);
  const warnings = host === "" ? [] : addressWarnings(host, hostUrl);
  return lacksCertificate(pem) ? [...warnings, `Connections over HTTPS will fail: ${NO_CERTIFICATE}`] : warnings;
}

function lacksCertificate(pem: string): boolean {
  return pem !== "" && usablePem(pem, ["certificate"]).length === 0;
}

/** Returns the object of a successful answer. Throws `KubernetesError`, and the errors of `sendHttp`. */
export async function callApi(server: ApiServer, call: ApiCall, signal: AbortSignal): Promise<JsonNode> {
  const { status, body } = await sendHttp(apiRequest(server, call, signal)).catch((error: Error) => {
    throw lacksCertificate(server.caCert)
      ? Object.assign(error, { message: `${error.message}; ${NO_CERTIFICATE}` })
      : error;
  });
  const answer = status >= 200 && status < 300 ? objectOf(body) : undefined;
  if (answer === undefined) throw apiFailure(server, status, body);
  return answer;
}

/** Creates or deletes an object. The errors are those of `callApi`. */
export function changeObject(server: ApiServer, call: ApiCall, signal: AbortSignal): OutsideChange<JsonNode> {
  return new OutsideChange(
    () => callApi(server, call, signal),
    (error) =>
      error instanceof KubernetesError
        ? error.responseStatus >= 400 && error.responseStatus < 500
        : error instanceof HttpCallError && error.unsent,
  );
}

/** Reads the labels of the namespace. Throws as `callApi`. */
export async function selectsNamespace(
  server: ApiServer,
  { selector, namespace }: { readonly selector: LabelSelector; readonly namespace: string },
  signal: AbortSignal,
): Promise<boolean> {
  if (selector.requirements.length === 0) return false;
  const found = await callApi(server, { method: "GET", path: ["api", "v1", "namespaces", namespace] }, signal);
  const labels = found.at("metadata", "labels");
  return selector.requirements.every((requirement) => holds(requirement, labels?.at(requirement.key)?.asString()));
}
