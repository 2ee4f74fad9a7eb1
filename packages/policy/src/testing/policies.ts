/** Short ways to write rules and ACLs in tests. */
import { type CompiledAcl, compileAcl } from "../acl.ts";
import { parsePolicy } from "../parse-policy.ts";
import { RuleSet } from "../rule-set.ts";
import { NO_IDENTITY } from "../template-context.ts";

export const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
export const FILTER = 'list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"';

/** `capabilities` are separated by spaces. */
export function rule(pattern: string, capabilities: string, more = ""): string {
  return `path "${pattern}" { capabilities = ${JSON.stringify(capabilities.split(" "))} ${more} }\n`;
}

/** Compiles the policy `p`, and beside it the rules of shares. */
export function aclOf(policy: string, shares?: string): CompiledAcl {
  const acl = compileAcl([parsePolicy("p", policy)], NO_IDENTITY);
  return shares === undefined ? acl : acl.withShares(new RuleSet(aclOf(shares).rules));
}
