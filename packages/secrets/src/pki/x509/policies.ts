/** Certificate policies (RFC 5280 §4.2.1.4). A policy is an object identifier, or JSON with `oid`, `cps` and `notice`. */

import type { PolicyInformation, PolicyQualifierInfo } from "@peculiar/asn1-x509";
import { type JsonNode, objectFields, parseJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { checkOid } from "./asn1.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { invalid } from "./invalid.ts";
import { build, checkCount, type Schemas } from "./library.ts";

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
  if (policies.length === 0) return undefined;
  checkCount("policies", policies);
  const parsed = policies.map((policy) =>
    policy.startsWith('{"oid":') ? (JSON.parse(policy) as Policy) : { oid: policy },
  );
  const value = build((x509) => new x509.CertificatePolicies(parsed.map((policy) => informationOf(x509, policy))));
  return { id: EXTENSION.policies, critical: false, value };
}

function policyText(node: JsonNode): string {
  if (!node.isObject()) throw invalid("a policy in JSON is an object with oid, cps and notice");
  const { fields } = objectFields(MEMBERS, node);
  return JSON.stringify({ oid: fields.get("oid"), cps: fields.get("cps"), notice: fields.get("notice") });
}

function informationOf(x509: Schemas, { oid: id, cps = "", notice = "" }: Policy): PolicyInformation {
  if (!/^[!-~]*$/.test(cps)) throw invalid("the cps of a policy must be a URL in ASCII");
  const policyQualifiers: PolicyQualifierInfo[] = [];
  const qualify = (policyQualifierId: string, value: object): void => {
    const qualifier = x509.bufferOf(x509.serialize(value));
    policyQualifiers.push(new x509.PolicyQualifierInfo({ policyQualifierId, qualifier }));
  };
  if (cps !== "") qualify("1.3.6.1.5.5.7.2.1", new x509.Qualifier({ cPSuri: cps }));
  if (notice !== "") {
    const explicitText = new x509.DisplayText({ utf8String: notice.toWellFormed() });
    qualify("1.3.6.1.5.5.7.2.2", new x509.UserNotice({ explicitText }));
  }
  return new x509.PolicyInformation({
    policyIdentifier: checkOid(id),
    ...(policyQualifiers.length > 0 && { policyQualifiers }),
  });
}
