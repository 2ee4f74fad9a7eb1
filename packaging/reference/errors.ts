/** The page of error codes. Each code is a heading, since the console links to it. */
import { status } from "@grpc/grpc-js";
import {
  ERROR_CODES,
  ERROR_MEANINGS,
  GRPC_REFUSALS,
  RECOVERIES,
  type Recovery,
  SUBCODE_MEANINGS,
  statusOfCode,
} from "@strongroom/api/testing";
import type { Descriptions } from "./descriptions.ts";
import { code, type Page, page, table } from "./markdown.ts";

const RETRIES: Readonly<Record<Recovery, string>> = {
  now: "Another node, or the same one a moment later, may succeed. The libraries try both.",
  elsewhere: "Another node may succeed. The libraries try each once.",
  uncertain: "The libraries repeat the request, a write only with its idempotency key.",
  later: "A later try may succeed.",
  outside: "A later try may succeed, but the other system may have made a change. The libraries repeat only renewals.",
};

export function errorsPage(descriptions: Descriptions): Page {
  const codes = new Set([...ERROR_CODES, ...Object.keys(GRPC_REFUSALS), ...Object.keys(ERROR_MEANINGS)]);
  const sections = [...codes].sort().flatMap((name) => {
    const [meaning, remedy] = ERROR_MEANINGS[name] ?? [];
    const recovery = RECOVERIES.get(name);
    const subcodes = Object.entries(SUBCODE_MEANINGS[name] ?? {});
    return [
      `## ${name}`,
      `${statusesOf(name)} ${descriptions.line(`error ${name}`, meaning)}`,
      ...(recovery === undefined ? [] : [`**Retries:** ${RETRIES[recovery]}`]),
      `**What to do:** ${descriptions.line(`the remedy for ${name}`, remedy)}`,
      table(
        ["subcode", "meaning"],
        subcodes.map(([subcode, text]) => [code(subcode), descriptions.line(`subcode ${subcode}`, text)]),
      ),
    ];
  });
  return page("errors.md", { title: "Error codes", source: "packages/api/src/error-meanings.ts" }, [LEAD, ...sections]);
}

function statusesOf(name: string): string {
  const refusal = (GRPC_REFUSALS as Readonly<Record<string, status>>)[name];
  if (refusal === undefined || ERROR_CODES.includes(name)) {
    const { http, grpc } = statusOfCode(name);
    return `HTTP ${http}, gRPC ${code(status[grpc] ?? "")}.`;
  }
  // Over HTTP, each response with status 404 and no other code gets this one.
  return `${name === "not_found" ? "HTTP 404, gRPC" : "Only in gRPC:"} ${code(status[refusal])}.`;
}

const LEAD = `Each error has a stable code, so a program need not match its text. A subcode tells some errors with one code apart.

| protocol | code | subcode | the request's id in the audit trail |
|---|---|---|---|
| HTTP | header \`Strongroom-Code\` | header \`Strongroom-Subcode\` | \`request_id\` in the body, beside the texts in \`errors\` |
| gRPC | trailer \`strongroom-code\` | trailer \`strongroom-subcode\` | trailer \`strongroom-request-id\` |
| the last message of a failed stream | member \`code\` | member \`subcode\` | |

\`sys/health\`, and protocols with errors of their own such as ACME and OIDC, send a code only with status 404. Any other error
without a code comes from a proxy or the connection: treat it like [\`outcome_unknown\`](#outcome_unknown).`;
