/** The ID that an object has at the server from which it moves. Clients, policies and certificates may name it. */
import { invalid } from "../errors.ts";

/** A UUID, with the suffix that Vault and OpenBao add in a namespace. */
const ID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?:\.[0-9A-Za-z]{5,6})?$/;

export const IMPORTED_ID = {
  type: "string",
  // An ID is no credential.
  secret: false,
  description:
    "The ID of a new object at its source, set by `strongroom import -complete`. It is kept unless it is in use.",
} as const;

export function isImportableId(text: string): boolean {
  return ID.test(text);
}

/** Returns the given ID unless it is empty or taken. Throws `LogicalError` if it is no UUID. */
export function importedId(given: string | undefined, isTaken: (id: string) => boolean): string | undefined {
  if (!given) return undefined;
  if (!isImportableId(given)) throw invalid("imported_id must be a UUID in lower case");
  return isTaken(given) ? undefined : given;
}
