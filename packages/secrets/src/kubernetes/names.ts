/** The names of objects in Kubernetes. */
import { invalidField } from "@strongroom/logical";
import { makeUsername, type UsernameInput, UsernameTemplateError } from "../common/username-template.ts";
import type { RoleRow } from "./role-row.ts";

const DEFAULT_TEMPLATE =
  "v-{{ .DisplayName | truncate 8 }}-{{ .RoleName | truncate 8 }}-{{ unix_time }}-{{ random 24 | lowercase }}";

/** The name of the objects of one lease. Throws `LogicalError`. */
export function makeName({ serviceAccount, nameTemplate }: RoleRow, input: UsernameInput): string {
  if (serviceAccount !== "") return checkObjectName(serviceAccount, { field: "service_account_name" });
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, "-");
  const own = { ...input, displayName: plain(input.displayName), roleName: plain(input.roleName) };
  try {
    return checkObjectName(makeUsername(nameTemplate || DEFAULT_TEMPLATE, own), { field: "name_template's result" });
  } catch (error) {
    throw error instanceof UsernameTemplateError ? invalidField(`invalid name_template: ${error.reason}`) : error;
  }
}

/** Names become segments of URLs, so `..` must not pass. Throws `LogicalError`. */
export function checkObjectName(name: string, { field }: { readonly field: string }): string {
  if (/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/.test(name)) return name;
  throw invalidField(`${field} must be a name of Kubernetes: lower-case letters, digits, - and .`);
}
