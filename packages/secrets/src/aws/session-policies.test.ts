import { DEFAULT_CONNECTION } from "@strongroom/cloud/aws";
import { serve } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import type { RoleRow } from "./role-row.ts";
import { sessionPolicies } from "./session-policies.ts";

it("the policies of a role's groups are collected only up to a limit", async () => {
  let calls = 0;
  const names = `<PolicyNames>${"<member>a</member>".repeat(500)}</PolicyNames>`;
  const document = `<PolicyDocument>${encodeURIComponent(JSON.stringify("x".repeat(100_000)))}</PolicyDocument>`;
  const { url } = await serve((_request, response) => {
    const [tag, body] = calls++ < 2 ? ["ListGroupPoliciesResult", names] : ["GetGroupPolicyResult", document];
    response.end(`<Response><ListAttachedGroupPoliciesResult/><${tag}>${body}</${tag}></Response>`);
  });
  const connection = { ...DEFAULT_CONNECTION, accessKey: "key", secretKey: "secret", iamEndpoint: url };
  const role: Partial<RoleRow> = { policy_document: "", policy_arns: [], iam_groups: ["staff"] };
  await expect(sessionPolicies(connection, role as RoleRow, AbortSignal.timeout(60_000))).rejects.toThrow(
    "more than 262144 characters",
  );
  expect(calls).toBe(5);
});
