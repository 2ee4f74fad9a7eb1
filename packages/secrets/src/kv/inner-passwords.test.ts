import fc from "fast-check";
import { expect, it } from "vitest";
import { innerPasswords } from "./inner-passwords.ts";

const PASSWORD = fc
  .string({ unit: fc.constantFrom(...`12aé ;,&=@:/?#%+"'{}\\`.split("")), minLength: 1 })
  .filter((it) => !/^(?:""|''|\{\})? *$/.test(it));
const escaped = (password: string, special: RegExp) => password.replace(special, "\\$&");

/** The pattern matches the passwords that the dialect cannot express. */
const DIALECTS: [string, (password: string) => string, RegExp?][] = [
  ["an encoded URL", (it) => `postgres://app:${encodeURIComponent(it)}@db:5432/shop?owner=a@b`],
  ["a plain URL", (it) => `smtp://a@b:${it}@db`, /^\d.* /],
  ["a second URL", (it) => `http://proxy:80 redis://:${encodeURIComponent(it)}@db`],
  ["a query", (it) => `jdbc:mysql://db:3306/shop?user=a@b&${new URLSearchParams({ password: it })}&ssl=true`],
  ["ADO.NET", (it) => `Password = ${it} ;Server=db`, /;|^ | $/],
  ["ADO.NET in double quotes", (it) => `Password="${it.replaceAll('"', '""')}";Server="db"`],
  ["ADO.NET in single quotes", (it) => `Password='${it.replaceAll("'", "''")}';Server='db'`],
  ["ODBC", (it) => `PWD={${it.replaceAll("}", "}}")}};Driver={SQL}`],
  ["libpq", (it) => `password=${escaped(it, /[ '"\\]/g)} host=db`],
  ["libpq in quotes", (it) => `password='${escaped(it, /['\\]/g)}' host='db'`],
  ["TOML", (it) => `password   = ${JSON.stringify(it)}\nhost = "db"`],
  ["Redis", (it) => `db:6379,password=${it},ssl=true`, /,|^ | $/],
  ["an environment file", (it) => `DB_PASSWORD=${it}\r\nDB_HOST=db`, /^ /],
  ["an environment file with backticks", (it) => `DB_PASSWORD=\`${it}\` # shop`],
];

it.each(DIALECTS)("finds any password in %s, and nothing that outlasts its change", (_name, write, unfit?) => {
  const passwords = PASSWORD.filter((password) => !unfit?.test(password));
  const property = fc.property(passwords, (password) => innerPasswords(write(password)).includes(password));
  fc.assert(property, {
    numRuns: 1000,
    examples: [["12;a"], ["123/a"], ["12;a=1"], ["x".repeat(2000)]].filter(([it = ""]) => !unfit?.test(it)) as [
      string,
    ][],
  });
  expect(innerPasswords(write("first")).filter((found) => !found.includes("first"))).toEqual([]);
});

it("finds each password of a text, whatever precedes it", () => {
  const empty = fc.constantFrom("A_PASSWORD=", 'A_PASSWORD=""', "pwd = '' ", "Password=;Server=db", "redis://:@db");
  const entry = fc.oneof(empty, fc.constantFrom(...DIALECTS.map(([, write]) => write)));
  const property = fc.property(fc.array(entry, { maxLength: 6 }), fc.constantFrom("\n", "\r\n"), (entries, end) => {
    const found = innerPasswords(entries.map((it, at) => (typeof it === "string" ? it : it(`no${at}`))).join(end));
    for (const [at, it] of entries.entries()) expect(found.includes(`no${at}`)).toBe(typeof it !== "string");
  });
  fc.assert(property, { numRuns: 1000 });
});

it.each([
  ["Password=;Server=db;Proxy Password=first", "first"],
  ["a://u:one@db b://u:two@db c://u:three@db d://u:first@db e://u:five@db", "first"],
  ["DB_PASSWORD=other\nURL=redis://:12;a=1@db", "12;a=1"],
])("finds the later password in %j", (text, password) => {
  expect(innerPasswords(text)).toContain(password);
});

it.each(["host=x password='' sslpassword=first", "PWD={};Pwd={first}", "A_PASSWORD=``\nB_PASSWORD=first"])(
  "takes no empty password for a value in %j",
  (text) => {
    expect(innerPasswords(text).filter((found) => !found.includes("first"))).not.toContainEqual(
      expect.stringMatching(/^(?:''|\{\}|``)$/),
    );
  },
);

it("returns the first 64 readings of a text with more", () => {
  const passwords = Array.from({ length: 70 }, (_, at) => `no${at}`);
  expect(innerPasswords(passwords.map((it) => `PWD=${it}`).join("\n"))).toEqual(passwords.slice(0, 64));
});

it.each(["plain", "https://db:8200/v1", "password=", 'password=""\nhost=db', "pwd='' "])("finds none in %s", (text) => {
  expect(innerPasswords(text)).toEqual([]);
});
