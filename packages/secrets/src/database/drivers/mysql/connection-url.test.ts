import { describe, expect, it } from "vitest";
import type { ConnectionSettings } from "../../driver.ts";
import { readConnectionUrl } from "./connection-url.ts";

describe("connection_url for MySQL", () => {
  const read = (connectionUrl: string, mayUseNodeCredentials = true) =>
    readConnectionUrl({
      connectionUrl,
      username: "ada",
      password: "p@s/s:%41",
      mayUseNodeCredentials,
    } as ConnectionSettings);

  it("refuses a Unix socket for a tenant", () => {
    expect(() => read("ada@unix(/run/mysqld/mysqld.sock)/", false)).toThrow("only mounts of the root namespace");
  });

  it.each([
    [
      "{{username}}:{{password}}@tcp(db.example:3307)/",
      { host: "db.example", port: 3307, user: "ada", password: "p@s/s:%41" },
    ],
    [
      "{{ username }}:{{ password }}@tcp(db.example)/shop?tls=true",
      { host: "db.example", port: 3306, database: "shop", tls: "true" },
    ],
    ["ada:p@ss:w@tcp([::1]:3306)/", { host: "::1", port: 3306, user: "ada", password: "p@ss:w" }],
    ["ada@unix(/run/mysqld/mysqld.sock)/", { socketPath: "/run/mysqld/mysqld.sock", user: "ada", password: "" }],
    ["ada@tcp4(db:3307)/?tls=0\n", { host: "db", port: 3307, tls: "false" }],
    ["ada@tcp6([::1])/?tls=False&allowCleartextPasswords=1", { host: "::1", tls: "false", cleartextPasswords: true }],
    ["ada@tcp(db:1)/", { port: 1 }],
    ["ada@tcp(db:65535)/", { port: 65_535 }],
    ["ada@/?tls=1", { tls: "true" }],
    ["ada@/", { host: "127.0.0.1", port: 3306 }],
    ["ada@/?parseTime=true&wait_timeout=60", { variables: new Map([["wait_timeout", "60"]]) }],
  ])("reads %s", (url, expected) => {
    expect(read(url)).toMatchObject(expected);
  });

  it.each([
    "",
    "s3cret",
    "mysql://ada:s3cret@db.example/",
    "ada:s3cret@tcp($HOST)/",
    "ada:s3cret@udp(db.example:3306)/",
    "ada:s3cret@tcp(db.example:s3cret)/",
    "ada:s3cret@tcp(db.example:0)/",
    "ada:s3cret@tcp(db.example:65536)/",
    "ada:s3cret@tcp(db.example:3306)/?tls=s3cret",
    "ada:s3cret@tcp(db.example:3306)/%s3cret",
  ])("refuses %j without repeating it", (url) => {
    expect(() => read(url)).toThrow(/^the connection_url is invalid: (?!.*s3cret)/);
  });
});
