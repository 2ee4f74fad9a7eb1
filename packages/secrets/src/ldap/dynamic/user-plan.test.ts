import { parseDn, parseLdif } from "@strongroom/ldap";
import { defaultSettings } from "@strongroom/logical";
import { testContext } from "@strongroom/logical/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ROLE_FIELDS } from "./role-row.ts";
import { loginDnOf, planUser } from "./user-plan.ts";

function create(attribute: string, { displayName = "ada", password = "sécret" } = {}) {
  const dn = "dn: cn={{.Username}},dc=org";
  const role = {
    ...defaultSettings(ROLE_FIELDS),
    creation_ldif: `${dn}\n${attribute}`,
    deletion_ldif: `${dn}\nchangetype: delete`,
  };
  return parseLdif(planUser(testContext(), role, { roleName: "web", displayName, password }).creation);
}

describe("planUser", () => {
  it("lets no display name change the structure of the LDIF", () => {
    const names = fc.string({
      unit: fc.constantFrom("\n", "\r", "dn: ", ",ou=x", "+sn=y", "\\", "{{.Password}}", "a"),
    });
    const property = fc.property(names, (displayName) => {
      const records = create("description: {{.DisplayName}}", { displayName });
      expect(records).toMatchObject([{ attributes: [{ type: "description" }] }]);
      expect(records.flatMap(({ dn }) => parseDn(dn))).toMatchObject([{ type: "cn" }, { type: "dc" }]);
    });
    fc.assert(property, { seed: 1 });
  });

  it("encodes a password for Active Directory", () => {
    const records = create('unicodePwd::{{ printf "%q" .Password | utf16le | base64 }}');
    expect(records).toMatchObject([{ attributes: [{ values: [Buffer.from('"sécret"', "utf16le")] }] }]);
  });

  it("names the template that is wrong, without the password", () => {
    expect(() => create("cn: {{.Name}}")).toThrow("invalid creation_ldif: there is no .Name");
    expect(() => create("{{.Password}}")).toThrow(/^invalid creation_ldif: line 2: expected "name: value"$/);
    expect(() => create("cn: a", { password: "a\nb" })).toThrow("no control characters");
  });
});

it.each([
  "dn: cn=group\nuserPassword: *\n\ndn: cn=user\nuserPassword: secret\n\ndn: cn=other\nuserPassword: *",
  "dn: cn=group\ncn: a\n\ndn: cn=user\nchangetype: modify\nreplace: unicodePwd\nunicodePwd:: IgA=\n-\n\ndn: cn=other\ncn: a",
])("logs in as the entry that gets the password (%#)", (creation) => {
  expect(loginDnOf({ username: "u", password: "secret", creation, deletion: "", rollback: "" })).toBe("cn=user");
});
