/** How the drivers word and classify the errors of their libraries. The texts of servers must never be repeated. */
import { describe, expect, it } from "vitest";
import { cassandraError, isMissingRole, isRefused, isTooSoon, isWrongPassword } from "./cassandra/errors.ts";
import { isMissingUser, isNotPrimary, isUnsupportedProbe, mongoError } from "./mongodb/errors.ts";
import { isReadOnly, MysqlError, isRefused as refusedByMysql } from "./mysql/errors.ts";

const REFUSED = { code: "ECONNREFUSED" };

/** The names of the tests that hold for an error. */
const holding = (error: unknown, tests: Record<string, (error: unknown) => boolean>) =>
  Object.keys(tests)
    .filter((name) => tests[name]?.(error))
    .join();

describe("an error of Cassandra", () => {
  const response = (code: number, message = "") => ({ name: "ResponseError", code, message: `s3cret ${message}` });
  const login = (message: string) => ({ innerErrors: { host: { name: "AuthenticationError", message } } });

  it.each([
    [login("s3cret and/or password are incorrect"), "refused the username", "isWrongPassword", true],
    [response(0x100, "is not permitted to log in"), "refused the username", "", true],
    [login("Unable to perform authentication"), "too few nodes are up to check", "", false],
    [{ innerError: response(0x2200, "doesn't exist") }, "that does not exist", "isRefused,isMissingRole", false],
    [response(0x2200, "already exists"), "the user already exists", "isRefused", false],
    [response(0x2000, "already exists"), "syntax error", "isRefused", false],
    [response(0x2100, "doesn't exist"), "lacks a permission", "isRefused", false],
    [response(0x1001, "can only be changed every 5000ms"), "overloaded", "isRefused,isTooSoon", false],
    [response(0x1100, "can only be changed every 5000ms"), "confirmed the change in time", "", false],
    [response(0x1700, "password are incorrect"), "the error 0x1700", "", false],
    [{ innerErrors: { host: REFUSED } }, "refuses connections", "", false],
  ])("%# is reported as: %s", (thrown, reason, classes, loginRefused) => {
    const error = cassandraError("main", thrown, true);
    expect(error).toMatchObject({ reason: expect.stringContaining(reason), loginRefused });
    expect(error.message).not.toContain("s3cret");
    expect(holding(thrown, { isWrongPassword, isRefused, isMissingRole, isTooSoon })).toBe(classes);
  });
});

describe("an error of MongoDB", () => {
  const server = (code: number, more = {}) => ({ name: "MongoServerError", code, message: "s3cret", ...more });

  it.each([
    [server(18), "refused the username", "not-done", "isUnsupportedProbe"],
    [server(11), "does not exist", "not-done", "isMissingUser,isUnsupportedProbe"],
    [server(11, { writeConcernError: {} }), "have confirmed the change", "unknown", ""],
    [{ name: "MongoWriteConcernError", code: 11 }, "have confirmed the change", "unknown", ""],
    [server(10_107), "not the primary", "not-done", "isNotPrimary"],
    [server(50, { codeName: "MaxTimeMSExpired" }), "answered MaxTimeMSExpired", "unknown", ""],
    [server(99, { codeName: "a s3cret" }), "answered 99", "unknown", "isUnsupportedProbe"],
    [{ name: "MongoServerSelectionError" }, "no primary was found", "unknown", ""],
    [{ name: "MongoParseError" }, "contradict each other", "unknown", ""],
    [{ name: "MongoNetworkError", cause: REFUSED }, "refuses connections", "unknown", ""],
  ])("%# is reported as: %s", (thrown, reason, outcome, classes) => {
    const error = mongoError("main", thrown, true);
    const loginRefused = reason === "refused the username";
    expect(error).toMatchObject({ reason: expect.stringContaining(reason), outcome, loginRefused });
    expect(error.message).not.toContain("s3cret");
    expect(holding(thrown, { isMissingUser, isNotPrimary, isUnsupportedProbe })).toBe(classes);
  });

  it("has changed nothing if no command was sent", () => {
    expect(mongoError("main", server(50), false)).toMatchObject({
      reason: expect.stringContaining("none was made"),
      outcome: "not-done",
    });
  });
});

describe("an error of MySQL", () => {
  const server = (errno: number) => ({ errno, sqlState: "HY000", code: "ER_CODE", message: "s3cret" });

  it.each([
    [server(1045), "ER_CODE (1045): it refused the username", "refusedByMysql", true],
    [server(1836), "it is read-only", "refusedByMysql,isReadOnly", false],
    [server(1317), "see its manual", "", false],
    [{ ...REFUSED, errno: 1045 }, "refuses connections", "", false],
  ])("%# is reported as: %s", (thrown, reason, classes, loginRefused) => {
    const error = new MysqlError(thrown, "main", { unchanged: true });
    expect(error).toMatchObject({ reason: expect.stringContaining(reason), loginRefused });
    expect(error.message).not.toContain("s3cret");
    expect(holding(thrown, { refusedByMysql, isReadOnly })).toBe(classes);
  });
});
