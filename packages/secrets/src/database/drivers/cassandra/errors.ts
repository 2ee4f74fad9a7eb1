/** The failures of Cassandra, in our words. The server's own texts quote statements, so they are matched and never repeated. */
import { describeNetworkFailure } from "@strongroom/logical";
import { DatabaseError } from "../../database-error.ts";

// The codes of the native protocol, section 9.
const BAD_CREDENTIALS = 0x0100;
const OVERLOADED = 0x1001;
const SYNTAX = 0x2000;
const UNAUTHORIZED = 0x2100;
const INVALID = 0x2200;

const REASONS: ReadonlyMap<number, string> = new Map([
  [0x1000, "too few nodes are up for the consistency level"],
  [OVERLOADED, "the server is overloaded, or limits how often a password changes"],
  [0x1002, "the server is still joining its cluster"],
  [0x1100, "too few nodes have confirmed the change in time"],
  [0x1200, "too few nodes have answered in time"],
  [SYNTAX, "a statement has a syntax error"],
  [UNAUTHORIZED, "the user of the connection lacks a permission for a statement"],
  [INVALID, "the server refused a statement as invalid"],
]);

interface LibraryError {
  readonly name?: unknown;
  readonly code?: unknown;
  readonly message?: unknown;
  readonly innerErrors?: object | null;
  readonly innerError?: unknown;
}

/** Returns the failure of the only host, which the library wraps. */
export function causeOf(error: unknown): unknown {
  const { innerErrors, innerError } = (error ?? {}) as LibraryError;
  const inner: unknown = innerError ?? Object.values(innerErrors ?? {})[0];
  return inner === undefined ? error : causeOf(inner);
}

/** The server also fails a login when too few nodes are up to read the password, which says nothing about it. */
export function isLoginRefused(error: unknown): boolean {
  return isFailedLogin(error) && !says(error, /unable to perform|consistency|timed out/i);
}

export function isWrongPassword(error: unknown): boolean {
  return isFailedLogin(error) && says(error, /password are incorrect$/);
}

/** Whether the server has refused the statement without running it. */
export function isRefused(error: unknown): boolean {
  return [SYNTAX, UNAUTHORIZED, INVALID, OVERLOADED].includes(codeOf(error) ?? 0);
}

export function isUnauthorized(error: unknown): boolean {
  return codeOf(error) === UNAUTHORIZED;
}

export function isMissingRole(error: unknown): boolean {
  return codeOf(error) === INVALID && says(error, /doesn't exist$/);
}

/** Whether the server has refused a new password because the last one is only seconds old. */
export function isTooSoon(error: unknown): boolean {
  return codeOf(error) === OVERLOADED && says(error, /can only be changed every/);
}

export function cassandraError(connection: string, error: unknown, unchanged: boolean): DatabaseError {
  return new DatabaseError(connection, reasonOf(error), { unchanged, loginRefused: isLoginRefused(error) });
}

function reasonOf(error: unknown): string {
  if (isLoginRefused(error)) return "the server refused the username or password of the connection";
  if (isFailedLogin(error)) return "too few nodes are up to check the login";
  const code = codeOf(error);
  if (code === undefined) return describeNetworkFailure(causeOf(error));
  if (isMissingRole(error)) return "a statement names a role or another object that does not exist";
  if (code === INVALID && says(error, /already exists$/)) return "the user already exists";
  return REASONS.get(code) ?? `the server answered with the error 0x${code.toString(16)}`;
}

function isFailedLogin(error: unknown): boolean {
  return (
    (causeOf(error) as LibraryError | undefined)?.name === "AuthenticationError" || codeOf(error) === BAD_CREDENTIALS
  );
}

/** Returns the code of an error that the server reports. */
function codeOf(error: unknown): number | undefined {
  const { name, code } = (causeOf(error) ?? {}) as LibraryError;
  return name === "ResponseError" && typeof code === "number" ? code : undefined;
}

function says(error: unknown, text: RegExp): boolean {
  return text.test(String((causeOf(error) as LibraryError | undefined)?.message));
}
