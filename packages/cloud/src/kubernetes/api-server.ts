/** Requests to the API server of Kubernetes. */

import { type JsonNode, parseJson } from "@strongroom/json";
import type { HttpRequest } from "@strongroom/network/http";
import type { ClientTls } from "@strongroom/network/tls";
import { LogicalError, orUndefined } from "@strongroom/runtime";
import { serverUrl } from "../server-url.ts";

/** The kubelet puts `token` and `ca.crt` here. */
export const POD_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount";

export interface ApiServer {
  readonly host: string;
  /** Certificates in PEM; "" for the system's. */
  readonly caCert: string;
  /** The bearer token; "" for none. */
  readonly token: string;
  /** A client certificate, and other settings of TLS besides the authority. */
  readonly tls?: ClientTls;
  /** The `proxy-url` of a kubeconfig. It replaces the proxy of the environment. */
  readonly proxy?: URL | undefined;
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

export function objectOf(body: Uint8Array): JsonNode | undefined {
  return orUndefined(() => parseJson(body).object());
}
