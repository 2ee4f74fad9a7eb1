import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { shownDetails } from "./connection-fields.ts";
import type { ConnectionDetails } from "./connection-row.ts";

const shown = (kind: string, details: ConnectionDetails) =>
  shownDetails({
    plugin: `${kind}-database-plugin`,
    pluginVersion: "",
    allowedRoles: [],
    rootRotationStatements: [],
    passwordPolicy: "",
    details: { username: "ada", ...details },
    password: "",
    revision: "",
  });
const shownUrl = (kind: string, url: string) => shown(kind, { connection_url: url })["connection_url"];

describe("the connection_url that clients read", () => {
  it.each([
    ["postgresql://{{username}}:{{password}}@host:5432/db?sslmode=disable", undefined],
    ["postgresql://{{username}}@host:5432/db\n", undefined],
    ["postgresql://host:5432/db?user=ada@srv", undefined],
    ["host=db user={{username}} password='{{password}}'", undefined],
    ["postgresql://ada:hunter2@host:5432/db", "postgresql://ada:xxxxx@host:5432/db"],
    ["postgresql://ada:hun@ter:2@host/db", "postgresql://ada:xxxxx@host/db"],
    ["postgresql://ada@srv:hunter2@host/db", "postgresql://ada@srv:xxxxx@host/db"],
    ["host=db password = 'hun\\' ter2' user=ada", "host=db password = xxxxx user=ada"],
    ["host=db password=a;REST&x user=ada", "host=db password=xxxxx user=ada"],
    ["postgresql://ada@host/db?password=hunter2&x=y", "postgresql://ada@host/db?password=xxxxx&x=y"],
    ["postgresql://ada@host/db?%70assword=a;b c", "postgresql://ada@host/db?%70assword=xxxxx"],
    ["postgresql://ada:hun/ter2@host/db", "xxxxx"],
  ])("of PostgreSQL: %j", (url, expected = url) => {
    expect(shownUrl("postgresql", url)).toBe(expected);
  });

  it.each([
    ["{{username}}:{{password}}@tcp(127.0.0.1:3306)/", undefined],
    ["root:hunter2@tcp(127.0.0.1:3306)/", "root:xxxxx@tcp(127.0.0.1:3306)/"],
    ["ada@srv:hu/n@t?er@tcp(db)/shop?tls=true", "ada@srv:xxxxx@tcp(db)/shop?tls=true"],
    ["a d=a:hunter2@unix(/run/mysqld.sock)/", "a d=a:xxxxx@unix(/run/mysqld.sock)/"],
  ])("of MySQL: %j", (url, expected = url) => {
    expect(shownUrl("mysql", url)).toBe(expected);
  });

  it("never has the end of a password, whatever characters come before it", () => {
    const text = fc.string({ unit: fc.constantFrom(..."a1:@/?#&=;,%'\\ ()[]".split("")), maxLength: 6 });
    fc.assert(
      fc.property(text, text, (user, start) => {
        const login = `u${user.replaceAll(/[/?#]/g, "")}:p${start}SECRET`;
        expect(shownUrl("postgresql", `postgresql://${login}@db/shop`)).not.toContain("SECRET");
        expect(shownUrl("mongodb", `mongodb://${login}@db/shop`)).not.toContain("SECRET");
        expect(shownUrl("mysql", `${login}@tcp(db)/shop`)).not.toContain("SECRET");
        expect(shownUrl("postgresql", `user=ada password=p${start.replaceAll(" ", "")}SECRET`)).not.toContain("SECRET");
      }),
      { numRuns: 1000 },
    );
  });
});

describe("shownDetails", () => {
  it("has no keys and no fields that are not declared", () => {
    const stored = {
      private_key: "PEM",
      tls_certificate_key: "PEM",
      pem_json: '{"private_key": ""}',
      later_secret: "x",
    };
    expect(shown("postgresql", stored)).toEqual({ username: "ada" });
  });
});
