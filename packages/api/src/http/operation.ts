/** The operation that an HTTP method and a query select. */
import type { Operation } from "@strongroom/logical";
import { isNoncePath } from "./pki-protocols.ts";
import { BadTargetError, type Query, queryBoolean } from "./request-target.ts";

/**
 * Removes the parameters that select the operation from `query`. Returns undefined for a method that no path supports.
 */
export function operationOf(method: string, path: string, query: Query): Operation | "help" | undefined {
  switch (method) {
    case "GET":
      return readOperation(query);
    case "HEAD":
      return path === "sys/health" || isNoncePath(path) ? "read" : undefined;
    case "LIST":
      return "list";
    case "POST":
    case "PUT":
    case "RECOVER":
      return "update";
    case "PATCH":
      return "patch";
    case "DELETE":
      return "delete";
    case "SCAN":
      return scanOperation(query);
    default:
      return undefined;
  }
}

/** A scan is a list with the parameter `scan`. */
function scanOperation(query: Query): Operation {
  query.set("scan", ["true"]);
  return "list";
}

function readOperation(query: Query): Operation | "help" {
  if (query.size === 0) return "read";
  const list = queryBoolean(query, "list");
  const scan = queryBoolean(query, "scan");
  if (list && scan) throw new BadTargetError('"list" and "scan" cannot both be true');
  if (scan) return scanOperation(query);
  const help = query.has("help");
  for (const name of ["list", "scan", "help"]) query.delete(name);
  return help ? "help" : list ? "list" : "read";
}
