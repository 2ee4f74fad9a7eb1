/** The parsers of `npm run bench -- parsers`, each with ordinary input and with shapes that invite quadratic work. */
import { parseDuration, parseJson } from "@strongroom/logical";
import { parsePolicy } from "@strongroom/policy";
import { element, elementsOf, Networks, utf8 } from "@strongroom/runtime";
import { parseEnvFile } from "@strongroom/variables";
import { loadLibrary, PeerCertificate } from "@strongroom/x509";
import { readPem } from "@strongroom/x509/pem";
import { parseProxyHeader } from "../../packages/api/src/proxy-protocol.ts";
import { parseCrl } from "../../packages/auth/src/cert/crl-text.ts";
import { serviceKeys } from "../../packages/auth/src/kerberos/keytab.ts";
import { decodeToken } from "../../packages/auth/src/kerberos/messages.ts";
import { parseHcl } from "../../packages/hcl/src/parse.ts";
import { parseLdif } from "../../packages/ldap/src/ldif.ts";
import { parseDn } from "../../packages/ldap/src/names.ts";
import { decodeResponse } from "../../packages/ldap/src/responses.ts";
import { parseSchedule } from "../../packages/logical/src/cron.ts";
import { fromBase32 } from "../../packages/logical/src/totp/base32.ts";
import { parseTemplate as parsePolicyTemplate } from "../../packages/policy/src/template.ts";
import { parseUsernameTemplate } from "../../packages/secrets/src/common/username-template.ts";
import { readConnectionUrl as readMysqlUrl } from "../../packages/secrets/src/database/drivers/mysql/connection-url.ts";
import { readConnectionUrl as readPostgresqlUrl } from "../../packages/secrets/src/database/drivers/postgresql/connection-url.ts";
import { POSTGRESQL } from "../../packages/secrets/src/database/sql-regions.ts";
import { readStatements } from "../../packages/secrets/src/database/statements.ts";
import { parsePublicKey } from "../../packages/secrets/src/ssh/public-key.ts";
import { selfSigned } from "../../packages/x509/src/testing/self-signed.ts";

/** A start, a unit that is repeated to the wanted length, and an end. Binary formats have one byte for a character. */
export type Shape = readonly [start: string, unit: string, end?: string];

export interface Parser {
  parse(text: string): unknown;
  /** The first is ordinary input. */
  readonly shapes: readonly Shape[];
}

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const connection = (connectionUrl: string) =>
  ({ name: "db", connectionUrl, username: "u", password: "p", extra: new Map() }) as never;
const parser = (parse: Parser["parse"], ...shapes: Shape[]): Parser => ({ parse, shapes });

function ldapEntry(values: string): Uint8Array {
  const attribute = element(0x30, element(4, utf8("member")), element(0x31, bytes(values)));
  return element(0x30, element(2, Uint8Array.of(1)), element(0x64, element(4), element(0x30, attribute)));
}

function crl(entries: string): Uint8Array {
  const time = element(0x17, utf8("300101000000Z"));
  return element(0x30, element(0x30, element(0x30), element(0x30), time, element(0x30, bytes(entries))));
}

/** Has `names` as its alternative names. The writer refuses more than 64 KiB, as the parser does. */
function certificate(names: string): Uint8Array {
  return selfSigned("a", { extensions: [{ id: "2.5.29.17", critical: false, value: element(0x30, bytes(names)) }] });
}

await loadLibrary();

export const PARSERS: Readonly<Record<string, Parser>> = {
  hcl: parser(
    parseHcl,
    ["", 'a = "b"\n'],
    ["", "/*Ċ*/"],
    ["a = <<E\n", " E \n x"],
    ['a = "', "${"],
    ["a = 0", "8", "x"],
  ),
  policy: parser((text) => parsePolicy("p", text), ["", 'path "a/*" { capabilities = ["read"] }\n'], ["", "/**/"]),
  json: parser(
    (text) => parseJson(utf8(text)),
    ["[", '"some text of a value",', "0]"],
    ['"', "\\u0041", '"'],
    ["", "1"],
  ),
  der: parser((text) => elementsOf(bytes(text)), ["", `\x04\x14${"a".repeat(20)}`], ["", "\0\0"]),
  crl: parser((text) => parseCrl(crl(text)), ["", "\x30\x12\x02\x01\x01\x17\r300101000000Z"], ["", "\0\0"]),
  ldap: parser((text) => decodeResponse(ldapEntry(text)), ["", "\x04\x0ecn=ada,dc=shop"], ["", "\0\0"]),
  ldif: parser(parseLdif, ["dn: cn=a\n", "cn: a\n"], ["dn: cn=a\ncn: a\n", " b\n"], ["dn:", " "]),
  dn: parser(parseDn, ["", "ou=a,", "dc=b"], ["cn=a", " ", "b"], ["cn=", "\\41"]),
  kerberos: parser(
    (text) => decodeToken(element(0x60, bytes(text))),
    ["", "a"],
    ["\x06\x06\x2b\x06\x01\x05\x05\x02", "\0\0"],
  ),
  keytab: parser(
    (text) => serviceKeys({ keytab: bytes(text).toString("base64"), service_account: "a" } as never),
    ["\x05\x02", `\0\0\0\x35\0\x01\0\x01R\0\x01a${"\0".repeat(10)}\x12\0\x20${"k".repeat(32)}`],
    ["\x05\x02", "\xff\xff\xff\xff\0"],
  ),
  proxy: parser(
    (text) => parseProxyHeader(bytes(text)),
    ["PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n", "a"],
    ["PROXY", " "],
  ),
  "ssh-key": parser(
    parsePublicKey,
    [`ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(43)} `, "a"],
    ["ssh-rsa", " ", "!"],
  ),
  pem: parser(
    (text) => readPem(text, ["crl"]),
    ["-----BEGIN X509 CRL-----\n", "YWJj\n", "-----END X509 CRL-----\n"],
    ["", "-----BEGIN X509 CRL-----\nYQ==\n-----END X509 CRL-----\n"],
    ["", "-----BEGIN A-----"],
    ["", "-"],
  ),
  certificate: parser(
    (text) => PeerCertificate.parse(certificate(text))?.rules,
    ["", "\x82\x0fwww.example.org"],
    ["", "\x82\0"],
  ),
  base32: parser(fromBase32, ["", "JBSWY3DP"], ["", "=", "A"]),
  duration: parser(parseDuration, ["", "1s"], ["", "0", "x"]),
  cron: parser(parseSchedule, ["", "5,", "5 * * * *"], ["", " ", "x"]),
  cidr: parser((text) => Networks.parse(text.split(",")), ["", "10.0.0.0/8,", "::1"], ["", "%", "\nx"]),
  template: parser(
    (text) => parseUsernameTemplate(text, text.length),
    ["", "a{{ random 8 }}"],
    ["", "{"],
    ["{{", " ", "x}}"],
    ["{{", "a ", "}}"],
  ),
  "policy-template": parser(parsePolicyTemplate, ["", "a/{{identity.entity.id}}"], ["", "{"]),
  sql: parser(
    (text) => readStatements([text], POSTGRESQL),
    ["", 'GRANT a TO "{{name}}";'],
    ["", "/*"],
    ["", "$a"],
    ["", "''"],
  ),
  "postgresql-url": parser(
    (text) => readPostgresqlUrl(connection(text)),
    ["", "host=a "],
    ["postgresql://", "@"],
    ["a", " ", "b"],
  ),
  "mysql-url": parser(
    (text) => readMysqlUrl(connection(text)),
    ["u:p@tcp(a)/b?", "timeout=1s&"],
    ["", "@"],
    ["u@", "("],
  ),
  env: parser((text) => parseEnvFile(text, "app.env"), ["", "A=b\n"], ["A=b", " ", "c"], ['A="', "\\\\"], ["", "\n"]),
};
