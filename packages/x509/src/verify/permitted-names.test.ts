import { describe, expect, it } from "vitest";
import { extensionsOf, partsOf } from "../certificate.ts";
import { newCertificate, newEcKey } from "../testing/documents.ts";
import { constrainedNames, forbiddenName, permitsNames } from "./permitted-names.ts";
import { nameRulesOf, type TypedName } from "./typed-names.ts";

const UPN = "otherName:1.3.6.1.4.1.311.20.2.3;UTF8:";
const key = newEcKey();

const certificate = (subject: string, ...extensions: string[]) => newCertificate(subject, { key, extensions }).x509.raw;
const rulesOf = (constraints: string) =>
  nameRulesOf(extensionsOf(certificate("/CN=ca", `nameConstraints=${constraints}`)));

/** `text` is a subject, alternative names, or both with a space between them. */
function namesOf(text: string, isCa = false): readonly TypedName[] {
  const [subject = "", names] = text.startsWith("/") ? text.split(" ") : ["", text];
  const der = certificate(subject, ...(names === undefined ? [] : [`subjectAltName=${names}`]));
  return constrainedNames({ subject: partsOf(der).subject, extensions: extensionsOf(der) }, { isCa });
}

describe("name constraints", () => {
  it.each([
    ["permitted;DNS:shop.test", "DNS:*.SHOP.test", "DNS:a.shop.test,DNS:myshop.test", "myshop.test"],
    ["permitted;DNS:.shop.test", "DNS:a.shop.test.", "DNS:shop.test", "shop.test"],
    ["permitted;DNS:", "DNS:any.test", "DNS:a b", "a b"],
    [
      "excluded;DNS:pay.shop.test",
      "DNS:*.a.shop.test,DNS:*.test,DNS:a*.shop.test,DNS:pay*.shop.test",
      "DNS:p*.shop.test",
      "p*.shop.test",
    ],
    ["permitted;email:shop.test", "email:a@shop.test,DNS:bank.test", "email:a@b.shop.test", "a@b.shop.test"],
    ["permitted;email:a@shop.test", "email:A@shop.test", "email:b@shop.test", "b@shop.test"],
    ["excluded;email:shop.test", "email:a@myshop.test", "email:a@b.shop.test", "a@b.shop.test"],
    [
      "excluded;email:pay.shop.test",
      "email:a@*.shop.test",
      "otherName:1.3.6.1.5.5.7.8.9;UTF8:a@pay.shop.test",
      "a@pay.shop.test",
    ],
    ["permitted;URI:.shop.test", "URI:spiffe://a.shop.test/b", "URI:urn:a.shop.test", "urn:a.shop.test"],
    ["excluded;URI:bank.test", "URI:https://shop.test/bank.test", "URI:urn:a", "urn:a"],
    ["permitted;IP:10.0.0.0/255.128.0.0", "IP:10.127.0.1", "IP:10.128.0.1", "10.128.0.1"],
    ["permitted;IP:0.0.0.0/0.0.0.0", "IP:10.0.0.1", "IP:::1", "::1"],
    ["excluded;IP:2001:db8::/ffff:ffff::", "IP:2001:db9::1,IP:32.1.13.184", "IP:2001:db8::1", "2001:db8::1"],
    ["excluded;IP:10.0.0.0/255.0.0.0", "IP:11.0.0.0", "IP:11.0.0.0/255.255.0.0", "11.0.0.0/16"],
    ["permitted;RID:1.2.3", "DNS:bank.test", "RID:1.2.3", "[8]"],
    ["excluded;otherName:2.999.1;UTF8:a", "otherName:2.999.2;UTF8:a", "otherName:2.999.1;UTF8:b", "2.999.1;b"],
    [`permitted;${UPN}@shop.test`, `${UPN}a@shop.test`, `${UPN}a@bank.test`, "a@bank.test"],
    ["permitted;DNS:shop.test", "/CN=alice/O=bank.test", "/CN=a_b.test", "a_b.test"],
    ["permitted;DNS:shop.test", "/CN=bank.test DNS:shop.test", "/CN=bank.test IP:10.0.0.1", "bank.test"],
    ["permitted;email:shop.test", "/emailAddress=a@shop.test", "/emailAddress=a@bank.test", "a@bank.test"],
    ["permitted;dirName:/O=Shop/OU=a", "/O=SHOP/OU=a/CN=b", "/O=Shop/CN=b", "Shop, b"],
    ["permitted;dirName:/O=Shop", "DNS:no.subject.test", "/CN=a/O=Shop", "a, Shop"],
    ["excluded;dirName:/O=Shop", "/O=Bank/CN=a", "/O=Shop/CN=a", "Shop, a"],
  ])("%s permit %s, but not %s", (constraints, inside, outside, named) => {
    expect(forbiddenName(rulesOf(constraints), namesOf(inside))).toBe(undefined);
    expect(forbiddenName(rulesOf(constraints), namesOf(outside))?.text).toBe(named);
  });

  it("do not take the common name of a CA for a host", () => {
    expect(forbiddenName(rulesOf("permitted;DNS:shop.test"), namesOf("/CN=bank.test", true))).toBe(undefined);
  });

  it("of a client's chain must all be of a kind that is compared", () => {
    const names = namesOf("DNS:shop.test");
    expect(permitsNames(rulesOf("permitted;DNS:shop.test"), names)).toBe(true);
    expect(permitsNames(rulesOf("permitted;DNS:shop.test,excluded;dirName:/O=Bank"), names)).toBe(false);
  });

  it("bound the number of comparisons, and more tightly for a client's chain", () => {
    const rules = rulesOf("permitted;DNS:shop.test,excluded;DNS:bank.test");
    const many = (length: number) => Array<TypedName>(length).fill({ kind: "ip", text: "", bytes: new Uint8Array(4) });
    expect([2048, 2049].map((count) => permitsNames(rules, many(count)))).toEqual([true, false]);
    expect(forbiddenName(rules, many(125_000))).toBe(undefined);
    expect(() => forbiddenName(rules, many(125_001))).toThrow("too many names");
  });
});
