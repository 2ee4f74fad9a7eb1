/** The names of keys, roles and connections, which are captures of a path. */
import { invalidField, type LogicalError } from "@strongroom/logical";

interface NameField {
  get(name: "name"): unknown;
}

const MAX_NAME = 512;

/** The capture `name`. Throws `LogicalError`. */
export function nameOf(fields: NameField): string {
  return checkName(givenName(fields));
}

export function checkName(name: string): string {
  if (name.length <= MAX_NAME && /^\w(?:[\w.-]*\w)?$/.test(name)) return name;
  throw invalidName("_ . -");
}

/** Returns the name like `nameOf`, but accepts addresses such as ada@example.org. */
export function addressNameOf(fields: NameField): string {
  const name = givenName(fields);
  if (name.length <= MAX_NAME && /^\w(?:[\w.@-]*\w)?$/.test(name)) return name;
  throw invalidName("_ . @ -");
}

function givenName(fields: NameField): string {
  const name = fields.get("name");
  return typeof name === "string" ? name : "";
}

function invalidName(others: string): LogicalError {
  return invalidField(
    `a name consists of at most ${MAX_NAME} letters, digits and ${others}, and begins and ends with a letter, a digit or _`,
  );
}
