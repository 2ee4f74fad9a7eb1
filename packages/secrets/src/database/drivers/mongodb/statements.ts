/** MongoDB's statements and `write_concern`, which are JSON objects. Names and passwords never become part of a text. */
import { invalidField, isMembers, type JsonValue, refused } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";
import { unpackTexts } from "../../statements.ts";
import { ADMIN, isDatabaseName } from "./connection-url.ts";

type Members = Readonly<Record<string, unknown>>;

export interface Creation {
  /** The database that gets the user. */
  readonly db: string;
  readonly roles: readonly { readonly role: string; readonly db: string }[];
}

export interface WriteConcern {
  readonly w: string | number;
  readonly wtimeout: number;
  readonly j?: boolean;
}

/** A change that a majority has survives a change of primary. The limit is below that of the engine's wait. */
export const MAJORITY: WriteConcern = { w: "majority", wtimeout: 20_000 };

const EXAMPLE = '{"db": "admin", "roles": [{"role": "read", "db": "shop"}]}';

/** Throws `LogicalError`. */
export function readCreation(statements: readonly string[]): Creation {
  const invalid = () => refused(`creation_statements must be one JSON object such as ${EXAMPLE}`);
  const { db: given, roles } = objectOf(statements) ?? {};
  const db = databaseOf(given, ADMIN);
  if (db === undefined || !Array.isArray(roles) || roles.length === 0) throw invalid();
  const readRole = (each: JsonValue) => {
    const { role, db: own } = isMembers(each) ? each : { role: each, db };
    const database = databaseOf(own, db);
    if (typeof role !== "string" || role === "" || database === undefined) throw invalid();
    return { role, db: database };
  };
  return { db, roles: roles.map(readRole) };
}

/** Reads the field `write_concern`, whose members have the names of Vault's plugin. Throws `LogicalError`. */
export function readWriteConcern(text: string): WriteConcern {
  if (text.trim() === "") return MAJORITY;
  const given = objectOf([text]);
  const members = Object.entries(given ?? {}).map(([name, value]) => [name.toLowerCase(), value] as const);
  const { w = 0, wmode = "", wtimeout = 0, j = false, fsync = false, ...others } = Object.fromEntries(members);
  const isValid = isCount(wtimeout) && typeof wmode === "string" && (isCount(w) || typeof w === "string");
  if (given === undefined || !isValid || Object.keys(others).length > 0) {
    throw invalidField('write_concern must be a JSON object such as {"wmode": "majority", "wtimeout": 5000}');
  }
  // As in Vault, w = 0 means that it is not set.
  return {
    w: w || wmode || MAJORITY.w,
    wtimeout: wtimeout || MAJORITY.wtimeout,
    ...((j === true || fsync === true) && { j: true }),
  };
}

function databaseOf(value: unknown, fallback: string): string | undefined {
  if (value === undefined || value === "") return fallback;
  return typeof value === "string" && isDatabaseName(value) ? value : undefined;
}

/** Returns undefined unless the texts hold exactly one object. */
function objectOf(texts: readonly string[]): Members | undefined {
  const [text = "", ...others] = unpackTexts(texts).filter((each) => each.trim() !== "");
  const value: JsonValue | undefined = orUndefined(() => JSON.parse(text));
  return isMembers(value) && others.length === 0 ? value : undefined;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value < 2 ** 31;
}
