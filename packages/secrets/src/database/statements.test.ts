import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CQL, MYSQL, POSTGRESQL, type SqlDialect, sqlRegions } from "./sql-regions.ts";
import { fillStatement, readStatements, statementValues } from "./statements.ts";

const base64 = (text: string) => Buffer.from(text).toString("base64");
const fill = (statement: string, values: Record<string, string>, dialect: SqlDialect = POSTGRESQL) =>
  fillStatement(statement, new Map(Object.entries(values)), dialect);

describe("readStatements", () => {
  const two = ["CREATE ROLE a", "GRANT b TO a"];

  it.each([
    ["a list", two],
    ["one text", ["CREATE ROLE a; GRANT b TO a;\n"]],
    ["a JSON array", [JSON.stringify(two)]],
    ["base64 of a text", [base64("CREATE ROLE a;GRANT b TO a")]],
    ["base64 with line breaks", [`${base64("CREATE ROLE a;GRANT b TO a").replace(/(.{20})/g, "$1\n")}\n`]],
    ["base64 of a JSON array", [base64(JSON.stringify(two))]],
    ["empty statements between", ["; ;CREATE ROLE a;;", "", "-- only a comment\n;GRANT b TO a;/* and another */"]],
  ])("reads %s", (_form, texts) => {
    expect(readStatements(texts, POSTGRESQL)).toEqual(two);
  });

  it.each([
    ["single quotes", "SELECT 'a;''b;'"],
    ["double quotes", 'SELECT ";"'],
    ["a dollar quote", "DO $$ BEGIN a; b; END $$"],
    ["a dollar quote inside another", "DO $x$ a; $$ b; $$ c; $x$"],
    ["an escape string", "SELECT E'a\\';b'"],
    ["an escape string that goes on", "SELECT E'a'\n '\\';b'"],
    ["a comment", "SELECT 1 -- a;\n, 2 /* b; /* c; */ d; */"],
  ])("does not split PostgreSQL's %s", (_place, statement) => {
    expect(readStatements([`${statement}; SELECT 2`], POSTGRESQL)).toEqual([statement, "SELECT 2"]);
  });

  it.each([
    ["single quotes", "SELECT 'a\\';b'"],
    ["double quotes", 'SELECT "a\\";b"'],
    ["backticks", "SELECT `a\\;b`"],
    ["a comment", "SELECT 1 # a;\n, 2 -- b;\n, 3 /* c; /* d; */"],
  ])("does not split MySQL's %s", (_place, statement) => {
    expect(readStatements([`${statement}; SELECT 2`], MYSQL)).toEqual([statement, "SELECT 2"]);
  });

  it("tells a backslash and a minus of PostgreSQL from those of MySQL", () => {
    expect(readStatements(["SELECT '\\'; SELECT 2"], POSTGRESQL)).toHaveLength(2);
    expect(readStatements(["SELECT '\\'; SELECT 2"], MYSQL)).toHaveLength(1);
    expect(readStatements(["SELECT 1--1; SELECT 2"], POSTGRESQL)).toHaveLength(1);
    expect(readStatements(["SELECT 1--1; SELECT 2"], MYSQL)).toHaveLength(2);
  });

  it("keeps a word that only looks like base64", () => {
    expect(readStatements(["SHUTDOWN", "ROLLBACK"], MYSQL)).toEqual(["SHUTDOWN", "ROLLBACK"]);
  });
});

/** The text that a database reads from a quoted literal or identifier. */
function unquote({ text, escapes } = { text: "", escapes: false }) {
  const dollar = /^\$\w*\$/.exec(text)?.[0];
  if (dollar !== undefined) return text.slice(dollar.length, -dollar.length);
  const quote = text[0];
  let value = "";
  for (let at = 1; at < text.length - 1; at += 1) {
    if (text[at] === quote || (escapes && text[at] === "\\")) at += 1;
    value += text[at];
  }
  return value;
}

describe("fillStatement", () => {
  const values = fc.string({ unit: fc.constantFrom(...Array.from("'\"`\\$;-/*#%{}\n aEé1&q0")) });
  const places = [
    ["PostgreSQL's single quotes", POSTGRESQL, "PASSWORD '{{password}}'; x"],
    ["PostgreSQL's double quotes", POSTGRESQL, 'ROLE "{{ password }}"; x'],
    ["PostgreSQL's escape strings", POSTGRESQL, "PASSWORD E'{{password}}'; x"],
    ["PostgreSQL's dollar quotes", POSTGRESQL, `PASSWORD $a$\{{password}}$a$; x`],
    ["code of PostgreSQL", POSTGRESQL, "PASSWORD {{password}}; x"],
    ["MySQL's single quotes", MYSQL, "BY '{{password}}'; x"],
    ["MySQL's double quotes", MYSQL, 'BY "{{password}}"; x'],
    ["MySQL's backticks", MYSQL, "USER `{{password}}`; x"],
    ["MySQL's single quotes without escapes", { ...MYSQL, singleQuotesEscape: false }, "BY '{{password}}'; x"],
    ["code of MySQL", MYSQL, "BY {{password}}@'%'; x"],
  ] as const;

  it.each(places)("keeps any value whole in %s", (_place, dialect, statement) => {
    fc.assert(
      fc.property(values, (value) => {
        const [before, literal, ...after] = sqlRegions(fill(statement, { password: value }, dialect), dialect);
        expect(unquote(literal)).toBe(value);
        expect(before?.text).toBe(statement.slice(0, before?.text.length));
        expect(statement.endsWith(after.map(({ text }) => text).join(""))).toBe(true);
        expect(after.at(-1)?.text).toContain("; x");
      }),
      { seed: 7 },
    );
  });

  it("quotes values for their place in the body of a function", () => {
    const body = "DO $$ BEGIN CREATE ROLE \"{{name}}\" PASSWORD '{{password}}'; END $$";
    fc.assert(
      fc.property(values, values, (name, password) => {
        const [, dollar, ...after] = sqlRegions(fill(body, { name, password }), POSTGRESQL);
        const [, role, , secret, end] = sqlRegions(unquote(dollar), POSTGRESQL);
        expect([unquote(role), unquote(secret), end?.text, after]).toEqual([name, password, "; END ", []]);
      }),
      { seed: 7 },
    );
  });

  it("quotes a bare name as an identifier", () => {
    expect(fill("GRANT a TO {{name}};", { name: 'v-"x' })).toBe('GRANT a TO "v-""x";');
    expect(fill("GRANT a TO {{username}}@'%'", { username: "v-`x" }, MYSQL)).toBe("GRANT a TO `v-``x`@'%'");
  });

  it("lets only a word into the middle of a word", () => {
    expect(fill("CREATE SCHEMA app_{{name}}", { name: "v_1" })).toBe("CREATE SCHEMA app_v_1");
    expect(() => fill("CREATE SCHEMA app_{{name}}", { name: "v-1" })).toThrow(
      "put {{name}} of the statement into quotes",
    );
    expect(() => fill("CREATE SCHEMA {{name}}_app", { name: "1v" })).toThrow("into quotes");
    expect(() => fill("PASSWORD E'a'{{password}}", { password: "v" })).toThrow("into quotes");
  });

  it("refuses places and characters that it cannot quote, without the value", () => {
    expect(() => fill("PASSWORD U&'{{password}}'", { password: "s3cret" })).toThrow(
      /^{{password}} cannot stand in a U&/,
    );
    expect(() => fill("/*!50700 BY '{{password}}' */", { password: "s3cret" }, MYSQL)).toThrow(/^{{password}} cannot/);
    for (const password of ["s3cret\0", "s3cret\ud800"]) {
      expect(() => fill("PASSWORD '{{password}}'", { password })).toThrow(/^the value of {{password}} contains a char/);
    }
  });

  it("leaves comments, unknown placeholders and placeholders inside values alone", () => {
    expect(fill("-- {{name}}\n SELECT '{{other}}', '{{name}}'", { name: "{{password}}\n", password: "s3cret" })).toBe(
      "-- {{name}}\n SELECT '{{other}}', '{{password}}\n'",
    );
  });
});

describe("statementValues", () => {
  it("has the expiration in UTC, in the form that Vault gives it", () => {
    const user = {
      username: "v",
      credential: { type: "password" as const, value: "p" },
      expiresAtMs: Date.UTC(2026, 1, 3, 4, 5, 6, 7),
    };
    expect(Object.fromEntries(statementValues(user))).toEqual({
      name: "v",
      username: "v",
      password: "p",
      expiration: "2026-02-03 04:05:06+0000",
    });
    expect([...statementValues({ username: "v" }).keys()]).toEqual(["name", "username"]);
  });
});

describe("CQL", () => {
  it("is not split in quotes and comments", () => {
    const statement = "SELECT 'a\\'';', \";\", x$$;$$ // b;\n -- c;\n /* d; /* e; */ FROM t";
    expect(readStatements([`${statement}; SELECT 2`], CQL)).toEqual([statement, "SELECT 2"]);
  });

  it("has any value as one literal, wherever its placeholder stands", () => {
    const value = fc.string({ unit: fc.constantFrom(..."a'\"\\$;/-*\n".split("")) });
    const place = fc.constantFrom("'{{password}}'", "$${{password}}$$", "{{password}}");
    fc.assert(
      fc.property(value, place, (password, placeholder) => {
        const regions = sqlRegions(fill(`/* ' */ // '\nSET ${placeholder} END`, { password }, CQL), CQL);
        const literals = regions.filter(({ kind }) => kind !== "code" && kind !== "comment");
        expect(literals.map(({ text }) => text.slice(1, -1).replaceAll("''", "'"))).toEqual([password]);
        expect(regions.at(-1)?.text.trim()).toBe("END");
      }),
    );
  });
});
