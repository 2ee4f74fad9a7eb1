/** Output of -output-curl-string and -output-policy, which print a command's request instead of sending it. */

import type { AclOperation } from "@strongroom/policy";
import { shellQuoted } from "@strongroom/runtime";

/** Format of the output, and the parts of the connection that it needs. */
export interface Preview {
  readonly as: "curl" | "policy";
  /** Token that `print token` prints. */
  readonly tokenInUse: string | undefined;
  /** Arguments of curl for the certificate files and the proxy. */
  readonly curlArguments: readonly string[];
}

/** Thrown instead of sending the request. `main` prints its text and exits with code 0. */
export class RequestPreview extends Error {
  readonly text: string;

  constructor(text: string) {
    super("the request is shown and not sent");
    this.text = text;
  }
}

export interface PreviewedRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

/**
 * Formats the request for a POSIX shell. The token in use is not shown; the printed command reads it with `print
 * token`.
 */
export function curlCommand({ method, url, headers, body }: PreviewedRequest, preview: Preview): string {
  const parts = ["curl"];
  if (method !== "GET") parts.push("-X", method);
  parts.push(
    ...preview.curlArguments.map((argument) => (argument.startsWith("--") ? argument : shellQuoted(argument))),
  );
  for (const [name, value] of Object.entries(headers)) {
    if (name === "Content-Length") continue;
    const inUse = name === "X-Vault-Token" && value === preview.tokenInUse;
    parts.push("-H", inUse ? `"${name}: $(strongroom print token)"` : shellQuoted(`${name}: ${value}`));
  }
  if (body !== undefined) parts.push("-d", shellQuoted(body));
  parts.push(shellQuoted(url.href));
  return `${parts.join(" ")}\n`;
}

/** Formats a policy that allows the request. `sudo`: the path is root-protected. */
export function policyFor(operation: AclOperation, path: string, sudo: boolean): string {
  // A write needs `create` or `update`, depending on whether data exists.
  const own = operation === "update" ? ["create", "update"] : [operation];
  const capabilities = [...own, ...(sudo ? ["sudo"] : [])].map((capability) => `"${capability}"`).join(", ");
  return `path ${JSON.stringify(path)} {\n  capabilities = [${capabilities}]\n}\n`;
}
