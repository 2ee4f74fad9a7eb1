/** Names of users and roles: lower case, without look-alike characters. */
import { invalidField } from "@strongroom/logical";

const NAME = /^[a-z0-9_](?:[a-z0-9_.@+-]*[a-z0-9_])?$/;
const MAX_LENGTH = 256;

/** The canonical name, which identifies the row, the failures and the tokens. Throws `LogicalError`. */
export function nameOf(given: string | undefined, what: string): string {
  const name = (given ?? "").toLowerCase();
  if (name.length > MAX_LENGTH || !NAME.test(name)) {
    throw invalidField(
      `a ${what} consists of letters, digits and _ . @ + -, begins with a letter, a digit or _ and ends with one`,
    );
  }
  return name;
}

/** Returns the checked name of the role in a path such as `role/:name`. */
export function roleName(fields: { get(name: "name"): string | undefined }): string {
  return nameOf(fields.get("name"), "role name");
}
