/** The policies of a role. Each is an object identifier, or JSON with `oid`, `cps` and `notice`. */
import { type IgnoredInput, invalid, type JsonNode, objectFields, parseJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { checkOid, type Extension, type Policy, policiesExtension } from "@strongroom/x509";

const MEMBERS = {
  oid: { type: "string", description: "The policy's object identifier.", default: "" },
  cps: { type: "string", description: "The URL of the certification practice statement." },
  notice: { type: "string", description: "A text for relying parties." },
} as const;

/** One text for each policy, from lists with commas and from JSON. Throws `LogicalError`. */
export function splitPolicies(given: readonly string[], ignored: IgnoredInput): string[] {
  return given.flatMap((item) => {
    if (!/^\s*[[{]/.test(item)) return item.split(",").map((id) => checkOid(id.trim()));
    const { root } = parseJson(utf8(item));
    ignored.members(MEMBERS, "policy_identifiers", root);
    return (root.kind === "array" ? root.elements() : [root]).map(policyText);
  });
}

/** Builds the extension from the result of `splitPolicies`. Throws `LogicalError` for an invalid policy. */
export function certificatePolicies(policies: readonly string[]): Extension | undefined {
  return policiesExtension(
    policies.map((policy) => (policy.startsWith('{"oid":') ? (JSON.parse(policy) as Policy) : { oid: policy })),
  );
}

function policyText(node: JsonNode): string {
  if (!node.isObject()) throw invalid("a policy in JSON is an object with oid, cps and notice");
  const { fields } = objectFields(MEMBERS, node);
  return JSON.stringify({ oid: fields.get("oid"), cps: fields.get("cps"), notice: fields.get("notice") });
}
