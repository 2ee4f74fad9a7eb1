/** Describes errors of MySQL and MariaDB by their codes, because their texts quote statements. */
import { describeNetworkFailure } from "@strongroom/logical";
import { DatabaseError } from "../../database-error.ts";

const LOGIN_REFUSED: ReadonlySet<number> = new Set([1045, 1698, 1862, 3118, 4151]);

/** Errors of statements and sessions that the server ended: at a shutdown, by KILL, or for idleness. */
const ENDED: ReadonlySet<number> = new Set([1053, 1317, 1927, 4031]);

/** By the number of the server's error. */
const ADVICE: ReadonlyMap<number, string> = new Map([
  [1040, "it has no free connection: raise its max_connections"],
  [1044, "grant the user of the connection the privileges that the statements need"],
  [1045, "it refused the username or password of the connection"],
  [1049, "the database of the connection_url does not exist"],
  [1064, "a statement has a syntax error"],
  [1130, "it accepts no connections from the address of this node"],
  [1142, "grant the user of the connection the privileges that the statements need"],
  [1227, "grant the user of the connection the privileges that the statements need"],
  [1290, "it is read-only, or its options forbid the statement"],
  [1396, "the user of the statement does not exist, or exists already"],
  [1410, "grant the user of the connection the privileges that the statements need"],
  [1470, "the username is too long: shorten it in username_template"],
  [1698, "it refused the username or password of the connection"],
  [1819, "its password policy refuses the password: set a password_policy that fits"],
  [1836, "it is read-only"],
  [4006, "the user is the DEFINER of a view, trigger, routine or event: create that again with a fixed DEFINER"],
]);

export class MysqlError extends DatabaseError {
  constructor(thrown: unknown, connection: string, { unchanged }: { readonly unchanged: boolean }) {
    const number = serverErrorOf(thrown);
    super(connection, reasonOf(thrown, number), { unchanged, loginRefused: LOGIN_REFUSED.has(number) });
  }
}

/** The number of an error that the server reports, or 0. */
export function serverErrorOf(thrown: unknown): number {
  const { errno, sqlState } = thrown as { readonly errno?: unknown; readonly sqlState?: unknown };
  return typeof errno === "number" && typeof sqlState === "string" ? errno : 0;
}

/** Whether the server has certainly not run the statement. It may have, if it ended the session or the statement. */
export function isRefused(thrown: unknown): boolean {
  const number = serverErrorOf(thrown);
  return number > 0 && !ENDED.has(number);
}

/** Whether the server has refused a change because it is a replica. */
export function isReadOnly(thrown: unknown): boolean {
  return [1290, 1836].includes(serverErrorOf(thrown));
}

function reasonOf(thrown: unknown, number: number): string {
  if (number === 0) return describeNetworkFailure(thrown);
  // Such as ER_ACCESS_DENIED_ERROR.
  const { code = "an error" } = thrown as { readonly code?: string };
  return `the server answered ${code} (${number}): ${ADVICE.get(number) ?? "see its manual"}`;
}
