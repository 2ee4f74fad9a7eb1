/**
 * The GetCallerIdentity request that a client has signed. It is checked and rebuilt: the address comes from the
 * configuration, and only known parameters and headers pass. A client can therefore neither choose the server nor make
 * STS repeat a text that looks like an identity (CVE-2020-16250).
 */
import { endpointUrl, isRegion, SERVER_ID_HEADER, stsUrl } from "@strongroom/cloud/aws";
import { type Fields, type JsonNode, parseJson, refused } from "@strongroom/logical";
import { type CredentialField, credentialField } from "../common/login-path.ts";
import type { ClientRow } from "./client-row.ts";

export const SIGNED_REQUEST_FIELDS = {
  iam_http_request_method: { type: "string", description: "POST, or GET for a presigned URL.", default: "" },
  iam_request_url: credentialField("The URL of the signed request in base64.") as CredentialField,
  iam_request_body: credentialField("The body of the signed request in base64.") as CredentialField,
  iam_request_headers: {
    type: "json",
    secret: true,
    size: "medium",
    description: "The headers of the signed request: a JSON object, which may be in base64.",
  },
} as const;

export interface SignedRequest {
  readonly method: "GET" | "POST";
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

interface Signature {
  readonly region: string;
  readonly signedHeaders: readonly string[];
}

const ACTION = "Action=GetCallerIdentity&Version=2011-06-15";
const AUTHORIZATION = /^AWS4-HMAC-SHA256 Credential=([\w/-]+), ?SignedHeaders=([a-z0-9;-]+), ?Signature=[0-9a-f]{64}$/;
const PRESIGNED_PARAMETER = /^X-Amz-(?:Algorithm|Credential|Date|Expires|Security-Token|Signature|SignedHeaders)=/;
const KNOWN_HEADERS = [
  "amz-sdk-invocation-id",
  "amz-sdk-request",
  "authorization",
  "content-type",
  "date",
  "user-agent",
  "x-amz-content-sha256",
  "x-amz-date",
  "x-amz-security-token",
  "x-amz-user-agent",
  SERVER_ID_HEADER,
];
/** May be signed, but their values are not taken from the client's headers. */
const DERIVED_HEADERS = ["host", "content-length"];
const MAX_PART_LENGTH = 32 * 1024;

/** Rebuilds the request to STS that the client signed. Throws `LogicalError` if it is malformed or must not be sent. */
export function rebuildRequest(client: ClientRow, fields: Fields<typeof SIGNED_REQUEST_FIELDS>): SignedRequest {
  const method = fields.get("iam_http_request_method");
  if (method !== "POST" && method !== "GET")
    throw refused("iam_http_request_method must be POST or GET: only logins with IAM are supported");
  const signedUrl = URL.parse(decoded(fields.get("iam_request_url")));
  if (signedUrl?.pathname !== "/") throw refused("iam_request_url must be the address of STS in base64");
  const body = decoded(fields.get("iam_request_body"));
  checkAction(method, signedUrl, body);
  const given = headersOf(fields.get("iam_request_headers"));
  const { region, signedHeaders } = signatureOf(client, signedUrl, given.get("authorization"));
  const allowed = [...KNOWN_HEADERS, ...client.allowedHeaders.map((name) => name.toLowerCase())];
  const unknown = signedHeaders.find((name) => !allowed.includes(name) && !DERIVED_HEADERS.includes(name));
  if (unknown !== undefined)
    throw refused(`the signed header ${unknown.slice(0, 64)} is not in allowed_sts_header_values`);
  if (
    client.serverId !== "" &&
    (given.get(SERVER_ID_HEADER) !== client.serverId || !signedHeaders.includes(SERVER_ID_HEADER))
  ) {
    throw refused("error validating X-Vault-AWS-IAM-Server-ID header: it must be signed and have this server's value");
  }
  const { host, search } = signedUrl;
  const url = endpointFor(client, { host, region });
  url.search = search;
  const headers = { ...Object.fromEntries([...given].filter(([name]) => allowed.includes(name))), host };
  return { method, url, headers, body: method === "POST" ? body : undefined };
}

function checkAction(method: "GET" | "POST", url: URL, body: string): void {
  const query = url.search.slice(1);
  const [parameters, unused] =
    method === "POST"
      ? [body.split("&"), query]
      : [query.split("&").filter((pair) => !PRESIGNED_PARAMETER.test(pair)), body];
  const names = [...url.searchParams.keys()];
  // Some parsers also split at semicolons.
  const isAmbiguous = new Set(names).size !== names.length || query.includes(";");
  if (unused !== "" || isAmbiguous || parameters.sort().join("&") !== ACTION)
    throw refused(`the signed request must be ${ACTION} and nothing else`);
}

/** The signature is in the header or in the query, never in both. */
function signatureOf(
  { connection }: ClientRow,
  { searchParams: query }: URL,
  authorization: string | undefined,
): Signature {
  const isPresigned = [...query.keys()].some((name) => name.startsWith("X-Amz-"));
  const [credential, headers] = isPresigned
    ? [query.get("X-Amz-Credential"), query.get("X-Amz-SignedHeaders")]
    : (AUTHORIZATION.exec(authorization ?? "")?.slice(1) ?? []);
  const [, , region = "", service] = credential?.split("/") ?? [];
  const isKnown = isRegion(region) || (region !== "" && region === (connection.stsRegion || connection.region));
  if (!headers || service !== "sts" || !isKnown || (isPresigned && authorization !== undefined)) {
    throw refused("the request must have one signature of version 4 for STS");
  }
  return { region, signedHeaders: headers.split(";") };
}

/** The signed host is sent as the Host header, so it must name STS. */
function endpointFor(
  { connection, regionFromClient }: ClientRow,
  signed: { readonly host: string; readonly region: string },
): URL {
  const { stsEndpoint, stsRegion, region } = connection;
  const url =
    stsEndpoint === ""
      ? stsUrl(regionFromClient ? signed.region : stsRegion || region)
      : endpointUrl(stsEndpoint, "sts_endpoint");
  if ([url, stsUrl(""), stsUrl(signed.region)].some(({ host }) => host === signed.host)) return url;
  throw refused("iam_request_url must be a public address of STS, or sts_endpoint");
}

/** By lower-case name. A value is a text, a number, or a list of one. */
function headersOf(field: JsonNode | undefined): ReadonlyMap<string, string> {
  const headers = new Map<string, string>();
  for (const { key, value } of headerObject(field).members()) {
    const [first, ...others] = value.kind === "array" ? value.elements() : [value];
    const text = first?.asString() ?? first?.asNumberText();
    if (text === undefined || others.length > 0 || /[^ -~]/.test(text) || headers.has(key.toLowerCase())) {
      throw refused("each of iam_request_headers must have one printable value");
    }
    headers.set(key.toLowerCase(), text);
  }
  return headers;
}

function headerObject(field: JsonNode | undefined): JsonNode {
  if (field === undefined) throw refused("missing iam_request_headers");
  const text = field.asString();
  const object =
    text === undefined ? field : parseJson(Buffer.from(text.startsWith("{") ? text : decoded(text))).object();
  if (object?.kind === "object" && object.bytes().length <= MAX_PART_LENGTH) return object;
  throw refused(`iam_request_headers must be a JSON object of at most ${MAX_PART_LENGTH} bytes`);
}

function decoded(base64: string): string {
  if (base64.length > MAX_PART_LENGTH)
    throw refused(`a part of the signed request is longer than ${MAX_PART_LENGTH} characters`);
  return Buffer.from(base64, "base64").toString();
}
