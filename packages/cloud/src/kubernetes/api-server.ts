/** Requests to the API server of Kubernetes. */

import { X509Certificate } from "node:crypto";
import { type JsonNode, LogicalError, parseJson, readPemField } from "@strongroom/logical";
import { type HttpClientTls, type HttpRequest, sendHttp } from "@strongroom/logical/http";
import { plainPem, usablePem } from "@strongroom/x509/pem";
import { serverUrl } from "../server-url.ts";

export interface ApiServer {
  readonly host: string;
  /** Certificates in PEM; "" for the system's. */
  readonly caCert: string;
  /** The bearer token; "" for none. */
  readonly token: string;
  /** A client certificate, and other settings of TLS besides the authority. */
  readonly tls?: HttpClientTls;
}

export interface ApiCall {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Segments, not escaped. */
  readonly path: readonly string[];
  readonly query?: Readonly<Record<string, string>>;
  /** The body of a PATCH is a merge patch (RFC 7386). */
  readonly body?: object;
  /** The media type of the response. Default: JSON. */
  readonly accept?: string;
  /** True for a POST that changes nothing. */
  readonly isRepeatable?: boolean;
}

/** An answer other than success. The message never contains the bearer token. */
export class KubernetesError extends LogicalError {
  readonly responseStatus: number;
  /** The fields that made an object invalid. */
  readonly invalidFields: readonly string[];

  constructor(responseStatus: number, reason: string, invalidFields: readonly string[] = []) {
    super("external_error", `the Kubernetes API server answered ${responseStatus}: ${reason}`);
    this.responseStatus = responseStatus;
    this.invalidFields = invalidFields;
  }
}

const MAX_REASON_LENGTH = 500;

/** Parses the address of an API server. Throws `LogicalError` for an invalid address. */
export function hostUrl(host: string): URL {
  return serverUrl(host, { field: "kubernetes_host" });
}

/** The frame of a certificate around too little to be the remains of one, such as dots. */
const PLACEHOLDER = /^\s*-----BEGIN CERTIFICATE-----[^-]{0,32}-----END CERTIFICATE-----\s*$/;

/**
 * Accepts an empty text, certificates, or a placeholder, and returns the warnings. A placeholder still replaces the system's
 * authorities, so no server is trusted. Throws `LogicalError`.
 */
export function checkCaCert(pem: string): readonly string[] {
  if (PLACEHOLDER.test(pem)) {
    return ["kubernetes_ca_cert holds no certificate: connections over HTTPS fail until it is replaced"];
  }
  readPemField("kubernetes_ca_cert", pem, ["certificate"]);
  try {
    if (pem !== "") void new X509Certificate(plainPem(usablePem(pem, ["certificate"])));
    return [];
  } catch {
    throw new LogicalError(
      "invalid_field",
      "kubernetes_ca_cert must be a certificate in PEM, not base64 or the name of a file: give a file as @ca.crt",
    );
  }
}

/** Returns the object of a successful answer. Throws `KubernetesError`, and the errors of `sendHttp`. */
export async function callApi(server: ApiServer, call: ApiCall, signal: AbortSignal): Promise<JsonNode> {
  const { status, body } = await sendHttp(apiRequest(server, call, signal));
  const answer = status >= 200 && status < 300 ? objectOf(body) : undefined;
  if (answer === undefined) throw apiFailure(server, status, body);
  return answer;
}

/** Returns the HTTP request of a call, for a caller that reads the response itself. */
export function apiRequest({ host, caCert, token, tls }: ApiServer, call: ApiCall, signal: AbortSignal): HttpRequest {
  const { method, path, query, body, accept = "application/json", isRepeatable } = call;
  const url = [hostUrl(host).href.replace(/\/$/, ""), ...path.map(encodeURIComponent)].join("/");
  return {
    method,
    url: query === undefined ? url : `${url}?${new URLSearchParams(query).toString()}`,
    headers: {
      accept,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
      ...(token !== "" && { authorization: `Bearer ${token}` }),
    },
    body: body && JSON.stringify(body),
    tls: { ...tls, ca: caCert },
    isRepeatable,
    signal,
  };
}

/** Returns the error for an answer that is not a success. */
export function apiFailure({ token }: ApiServer, status: number, body: Uint8Array): KubernetesError {
  const answer = objectOf(body);
  if (answer === undefined) return new KubernetesError(status, "the answer is not a JSON object");
  const message = answer.get("message")?.asString() ?? "no reason given";
  const reason = token === "" ? message : message.replaceAll(token, "<token>");
  const causes = answer.at("details", "causes")?.elements() ?? [];
  const fields = causes.flatMap((cause) => cause.at("field")?.asString() ?? []);
  return new KubernetesError(status, reason.slice(0, MAX_REASON_LENGTH), fields);
}

function objectOf(body: Uint8Array): JsonNode | undefined {
  try {
    return parseJson(body).object();
  } catch {
    return undefined;
  }
}
