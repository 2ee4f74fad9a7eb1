import { describe, expect, it } from "vitest";
import { parseCaller } from "./caller-identity.ts";

const answer = (arn: string): string =>
  `<GetCallerIdentityResponse><Arn>${arn}</Arn><UserId>AROA1:job</UserId></GetCallerIdentityResponse>`;
const SESSION = answer("arn:aws:sts::123456789012:assumed-role/web/job");

describe("the answer of STS", () => {
  it("names the role of a session", () => {
    expect(parseCaller(SESSION)).toMatchObject({
      canonicalArn: "arn:aws:iam::123456789012:role/web",
      uniqueId: "AROA1",
    });
  });

  it("is refused if the identity is only a part of it", () => {
    for (const text of [JSON.stringify({ subject: SESSION }), `<Other>${SESSION}</Other>`, SESSION + SESSION]) {
      expect(() => parseCaller(text)).toThrow("not the identity");
    }
  });

  it.each(["arn:aws:iam::123456789012:root", "arn:aws:sts::123456789012:federated-user/web"])(
    "is refused for %s",
    (arn) => {
      expect(() => parseCaller(answer(arn))).toThrow("only IAM users and assumed roles");
    },
  );
});
