/** Writes findings as SARIF 2.1.0, without snippets and fingerprints, which would be derived from values. */
import { VERSION } from "@strongroom/runtime";
import type { Finding } from "../finding.ts";
import { STORED_RULE } from "../search/hit.ts";
import type { Scan } from "../sources/scan.ts";

/** `findings` are those that no baseline accepts. */
export function sarifOf(scan: Scan, findings: readonly Finding[]): object {
  const rules = [...new Set(findings.map(({ rule }) => rule))].sort();
  const driver = {
    name: "Strongroom",
    version: VERSION,
    rules: rules.map((id) => ({ id, shortDescription: { text: descriptionOf(id) } })),
  };
  const invocation = {
    executionSuccessful: !scan.omissions.some(({ isError }) => isError),
    toolExecutionNotifications: scan.omissions.map(({ file, reason, isError }) => ({
      level: isError ? "error" : "warning",
      message: { text: `${file}: ${reason}` },
    })),
  };
  const results = findings.map((finding) => {
    const { rule, portable, line, commit, secret } = finding;
    const uri = portable.toWellFormed().split("/").map(encodeURIComponent).join("/");
    return {
      ruleId: rule,
      ruleIndex: rules.indexOf(rule),
      level: "error",
      message: { text: messageOf(finding) },
      locations: [{ physicalLocation: { artifactLocation: { uri }, region: { startLine: line } } }],
      properties: { commit, secret },
    };
  });
  return {
    $schema: "https://json.schemastore.org/sarif-2.1.0.json",
    version: "2.1.0",
    runs: [{ tool: { driver }, invocations: [invocation], results }],
  };
}

function descriptionOf(rule: string): string {
  return rule === STORED_RULE ? "A value that is stored in the cluster" : `A credential of the form ${rule}`;
}

function messageOf({ rule, commit, secret }: Finding): string {
  const what =
    secret === undefined
      ? descriptionOf(rule)
      : `${secret.current ? "The current" : "An old"} value of ${secret.key} in ${secret.path}`;
  return commit === undefined ? `${what}.` : `${what}, added in ${commit}.`;
}
