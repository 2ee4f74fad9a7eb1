/** The names of objects in Kubernetes. */
import { LogicalError } from "@strongroom/logical";
import { makeUsername, type UsernameInput } from "../common/username-template.ts";

const DEFAULT_TEMPLATE =
  "v-{{ .DisplayName | truncate 8 }}-{{ .RoleName | truncate 8 }}-{{ unix_time }}-{{ random 24 | lowercase }}";

/** The name of the objects of one lease. Throws `LogicalError`. */
export function makeName(template: string, input: UsernameInput): string {
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, "-");
  const name = makeUsername(template || DEFAULT_TEMPLATE, {
    ...input,
    displayName: plain(input.displayName),
    roleName: plain(input.roleName),
  });
  return checkObjectName(name, { field: "the result of name_template" });
}

/** Names become segments of URLs, so `..` must not pass. Throws `LogicalError`. */
export function checkObjectName(name: string, { field }: { readonly field: string }): string {
  if (/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/.test(name)) return name;
  throw new LogicalError("invalid_field", `${field} must be a name of Kubernetes: lower-case letters, digits, - and .`);
}
