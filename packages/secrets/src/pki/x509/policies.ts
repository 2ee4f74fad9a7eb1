/** Certificate policies (RFC 5280 §4.2.1.4). A policy is an object identifier, or JSON with `oid`, `cps` and `notice`. */
import { type JsonNode, objectFields, parseJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { DER_TAG } from "../../common/der.ts";
import { ABSENT, checkOid, oid, sequence, sequenceOf, text } from "./asn1.ts";
import { EXTENSION, type Extension, listExtension } from "./extensions.ts";
import { invalid } from "./invalid.ts";

interface Policy {
  readonly oid: string;
  readonly cps?: string | undefined;
  readonly notice?: string | undefined;
}

const MEMBERS = {
  oid: { type: "string", description: "The policy's object identifier.", default: "" },
  cps: { type: "string", description: "The URL of the certification practice statement." },
  notice: { type: "string", description: "A text for relying parties." },
} as const;

/** One text for each policy, from lists with commas and from JSON. Throws `LogicalError`. */
export function splitPolicies(given: readonly string[]): string[] {
  return given.flatMap((item) => {
    if (!/^\s*[[{]/.test(item)) return item.split(",").map((id) => checkOid(id.trim()));
    const { root } = parseJson(utf8(item));
    return (root.kind === "array" ? root.elements() : [root]).map(policyText);
  });
}

/** From the result of `splitPolicies`. Throws `LogicalError`. */
export function certificatePolicies(policies: readonly string[]): Extension | undefined {
  return listExtension(
    EXTENSION.policies,
    policies.map((policy) => encode(policy.startsWith('{"oid":') ? (JSON.parse(policy) as Policy) : { oid: policy })),
  );
}

function policyText(node: JsonNode): string {
  if (!node.isObject()) throw invalid("a policy in JSON is an object with oid, cps and notice");
  const { fields } = objectFields(MEMBERS, node);
  return JSON.stringify({ oid: fields.get("oid"), cps: fields.get("cps"), notice: fields.get("notice") });
}

function encode({ oid: id, cps = "", notice = "" }: Policy): Uint8Array {
  if (!/^[!-~]*$/.test(cps)) throw invalid("the cps of a policy must be a URL in ASCII");
  const qualifiers: Uint8Array[] = [];
  if (cps !== "") qualifiers.push(sequence(oid("1.3.6.1.5.5.7.2.1"), text(DER_TAG.ia5String, cps)));
  if (notice !== "") qualifiers.push(sequence(oid("1.3.6.1.5.5.7.2.2"), sequence(text(DER_TAG.utf8String, notice))));
  return sequence(oid(id), qualifiers.length === 0 ? ABSENT : sequenceOf(qualifiers));
}
