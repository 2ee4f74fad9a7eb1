import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type ConnectionRow, settingsOf } from "../../connection-row.ts";
import { readConnectionUrl } from "./connection-url.ts";
import { mongodbDriver } from "./driver.ts";
import { MAJORITY, readCreation, readWriteConcern } from "./statements.ts";

const LOGIN = "mongodb://{{username}}:{{password}}@";

function settings(connection_url: string, username = "ada", password = "s3cret") {
  const row = { details: { connection_url, username }, password } as unknown as ConnectionRow;
  return settingsOf({ name: "main", row, mount: {} });
}

describe("readConnectionUrl", () => {
  it("takes a certificate without a password or a mechanism for MONGODB-X509", () => {
    const read = (url: string, password = "") =>
      readConnectionUrl({ ...settings(url, "", password), extra: new Map([["tls_certificate_key", "PEM"]]) });
    expect(read("mongodb://a/admin")).toMatchObject({
      authSource: "$external",
      options: new Map([["authmechanism", "MONGODB-X509"]]),
    });
    expect(read("mongodb://a/admin", "s3cret").authSource).toBe("admin");
    expect(read("mongodb://a/admin?authMechanism=SCRAM-SHA-1").authSource).toBe("admin");
  });

  it("reads hosts, databases and options", () => {
    expect(readConnectionUrl(settings(`${LOGIN}a,[::1]:1/shop?authSource=staff&w=1&replicaSet=r%20s`))).toEqual({
      isSrv: false,
      hosts: [
        { host: "a", port: 27_017 },
        { host: "::1", port: 1 },
      ],
      username: "ada",
      password: "s3cret",
      authSource: "staff",
      database: "shop",
      options: new Map([
        ["authsource", "staff"],
        ["replicaset", "r s"],
      ]),
    });
  });

  it("keeps any username and password as text", () => {
    const text = fc.array(fc.constantFrom(..."a:@/?&=,%$".split(""), "{{password}}")).map((parts) => parts.join(""));
    fc.assert(
      fc.property(text, text, (username, password) => {
        const expected = { username, password, hosts: [{ host: "db", port: 27_017 }], options: new Map() };
        expect(readConnectionUrl(settings(`${LOGIN}db`, username, password))).toMatchObject(expected);
      }),
    );
  });

  it.each([
    "db/?tlsCAFile=/etc/passwd",
    "db/?TLSCERTIFICATEKEYFILE=key.pem",
    "db/?authMechanism=MONGODB-AWS",
    "db/?authMechanism=MONGODB-OIDC",
    "db/?authMechanism=GSSAPI",
    "db/?authMechanismProperties=ENVIRONMENT:k8s",
    "db/?proxyHost=other",
    "%2Ftmp%2Fmongodb.sock",
    "mongodb.sock",
    "db:0",
    "db,",
    "db/a.b",
  ])("refuses %s", (rest) => {
    expect(() => readConnectionUrl(settings(LOGIN + rest))).toThrow("the connection_url is invalid");
  });

  it("tells the users of two databases apart", () => {
    const serversOf = (rest: string, user?: string) => mongodbDriver.accountOf(settings(LOGIN + rest), user).servers;
    expect(serversOf("DB/shop?authSource=admin")).toEqual(serversOf("db:27017"));
    expect(serversOf("db/shop?authSource=admin", "batch")).toEqual(["db:27017/shop"]);
  });
});

describe("statements", () => {
  it("give a role without a database the user's", () => {
    expect(readCreation(['{"db": "shop", "roles": ["read", {"role": "x"}, {"role": "y", "db": "z"}]}']).roles).toEqual([
      { role: "read", db: "shop" },
      { role: "x", db: "shop" },
      { role: "y", db: "z" },
    ]);
  });

  it.each([[[]], [["db.createUser()"]], [['{"roles": []}']], [['{"roles": [{"role": {"$ne": 1}}]}']]])(
    "cannot be %j",
    (statements) => {
      expect(() => readCreation(statements)).toThrow("must be one JSON object");
    },
  );

  it("have a write concern in the words of Vault", () => {
    expect(readWriteConcern("")).toEqual(MAJORITY);
    expect(readWriteConcern(btoa('{"WMode": "east", "wtimeout": 5, "j": true}'))).toEqual({
      w: "east",
      wtimeout: 5,
      j: true,
    });
    expect(() => readWriteConcern('{"wait": 1}')).toThrow("write_concern must be");
  });
});
