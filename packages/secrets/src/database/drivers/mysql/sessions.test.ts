/** The settings that the client library gets. `driver.test.ts` has the sessions with a server. */
import { serve } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import type { ConnectionSettings } from "../../driver.ts";
import { MysqlSessions } from "./sessions.ts";

it.each([
  ["?tls=true", undefined, true],
  ["", {}, true],
  ["?tls=false", {}, true],
  ["?tls=true", { skipVerify: true }, false],
  ["?tls=skip-verify", undefined, false],
  ["", undefined, false],
])("with the query %j and the TLS settings %j, verifies the server: %s", async (query, tls, verifies) => {
  const { host } = new URL((await serve(() => {})).url);
  const given: unknown[] = [];
  const createConnection = ({ ssl }: { ssl?: unknown }) => {
    given.push(ssl);
    throw new Error("stopped");
  };
  const library = { createConnection } as unknown as typeof import("mysql2");
  const settings = { connectionUrl: `ada@tcp(${host})/${query}`, username: "", password: "", tls, extra: new Map() };
  const sessions = new MysqlSessions(library, settings as unknown as ConnectionSettings);
  await expect(sessions.open(new AbortController().signal)).rejects.toThrow("stopped");
  expect(given).toMatchObject([{ rejectUnauthorized: verifies, verifyIdentity: verifies }]);
});
