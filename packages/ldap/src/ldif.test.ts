import { describe, expect, it } from "vitest";
import { parseLdif } from "./ldif.ts";

const bytes = (...texts: readonly string[]) => texts.map((text) => Buffer.from(text));

describe("parseLdif", () => {
  it.each(["\n", "\r\n"])("reads comments, folded lines, base64 and all kinds of records with %j", (newline) => {
    const ldif = [
      "version: 1\n# A comment\ndn: cn=a,\n dc=org\ncn: a\nCN:: w6k=",
      "dn: cn=b\nchangetype: modify\nadd: member\nmember: x\nmember: y\n-\ndelete: mail",
      "dn: cn=c\nchangetype: delete\n",
    ].join("\n\n");
    const modifications = [
      { operation: "add", type: "member", values: bytes("x", "y") },
      { operation: "delete", type: "mail", values: [] },
    ];
    expect(parseLdif(ldif.replaceAll("\n", newline))).toEqual([
      { kind: "add", dn: "cn=a,dc=org", attributes: [{ type: "cn", values: bytes("a", "é") }] },
      { kind: "modify", dn: "cn=b", attributes: modifications },
      { kind: "delete", dn: "cn=c" },
    ]);
  });

  it.each([
    ["cn: a", "line 1: a record begins"],
    ["dn: cn=a\nphoto:< file:///photo.jpg", "line 2: values from URLs"],
    ["dn: cn=a\ncn:: !", "line 2: the value is not base64"],
    ["dn: cn=a\ncn: a\ndn: cn=b", "line 3: records are separated"],
    ["dn: cn=a\nchangetype: modrdn", "line 2: the changetype"],
    ["dn: cn=a\nchangetype: modify\nadd: cn\nsn: a", "line 4: expected the attribute"],
  ])("refuses %j", (ldif, message) => {
    expect(() => parseLdif(ldif)).toThrow(message);
  });
});
