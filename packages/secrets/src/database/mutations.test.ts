import { LogicalError, parseSchedule } from "@strongroom/logical";
import { parseTextMutations } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import type { ConnectionSettings } from "./driver.ts";
import { readConnectionUrl as readMysqlUrl } from "./drivers/mysql/connection-url.ts";
import { readConnectionUrl as readPostgresqlUrl } from "./drivers/postgresql/connection-url.ts";
import { MYSQL, POSTGRESQL } from "./sql-regions.ts";
import { fillStatement, readStatements } from "./statements.ts";

const VALUES = new Map([
  ["name", "v"],
  ["password", "p'"],
]);
const settingsWith = (connectionUrl: string): ConnectionSettings => ({
  name: "db",
  connectionUrl,
  username: "u",
  password: "p",
  disableEscaping: false,
  maxOpenConnections: 1,
  maxIdleConnections: 1,
  maxConnectionLifetimeSeconds: 0,
  tls: undefined,
  extra: new Map(),
});

describe("damaged input is accepted or refused, and causes no other error, in", () => {
  it("schedules", () => {
    const outcome = parseTextMutations({
      samples: ["*/15 1-5,9 29 feb-dec mon"],
      parse: parseSchedule,
      refusal: LogicalError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("PostgreSQL connection strings", () => {
    const outcome = parseTextMutations({
      samples: [
        "postgresql://{{username}}:{{password}}@a.test:5432,[::1]/shop?sslmode=require",
        "host=a.test port=5432 user={{username}} password='p\\' q'",
      ],
      parse: (text) => readPostgresqlUrl(settingsWith(text)),
      refusal: LogicalError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("MySQL connection strings", () => {
    const outcome = parseTextMutations({
      samples: ["{{username}}:{{password}}@tcp(a.test:3306)/shop?tls=true"],
      parse: (text) => readMysqlUrl(settingsWith(text)),
      refusal: LogicalError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("statements", () => {
    const outcome = parseTextMutations({
      samples: [`CREATE ROLE "{{name}}" PASSWORD '{{password}}'; /* c */ DO $$ BEGIN END $$; -- d`],
      parse: (text) =>
        [POSTGRESQL, MYSQL].map((dialect) =>
          readStatements([text], dialect).map((each) => fillStatement(each, VALUES, dialect)),
        ),
      refusal: LogicalError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });
});
