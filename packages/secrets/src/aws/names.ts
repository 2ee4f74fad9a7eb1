/** The names of IAM users and of sessions. */
import { invalidField } from "@strongroom/logical";
import { makeUsername, type UsernameInput } from "../common/username-template.ts";

/** Makes the names that Vault makes: existing IAM policies allow the engine to manage only users named `vault-*`. */
export const DEFAULT_TEMPLATE: string =
  '{{ if eq .Type "STS" }}{{ printf "vault-%s-%s" unix_time (random 20) | truncate 32 }}{{ else }}' +
  'vault-{{ printf "%s-%s" .DisplayName .PolicyName | truncate 34 }}-{{ unix_time }}-{{ random 12 }}{{ end }}';

const MAX_LENGTH = { IAM: 64, STS: 32 } as const;

/** `STS` is for federated users, `IAM` for users and for sessions of roles. Throws `LogicalError`. */
export function makeName(type: "IAM" | "STS", template: string, input: UsernameInput): string {
  const name = renderName(type, template, input);
  if (name.length <= MAX_LENGTH[type]) return name;
  throw invalidField(`the username_template makes an ${type} name of more than ${MAX_LENGTH[type]} characters`);
}

export function renderName(type: "IAM" | "STS", template: string, input: UsernameInput): string {
  const own = { displayName: awsName(input.displayName), fields: { Type: type, PolicyName: input.roleName } };
  return makeUsername(template || DEFAULT_TEMPLATE, { ...input, ...own }).trim();
}

/** Replaces the characters that AWS refuses in names. */
export function awsName(text: string): string {
  return text.replaceAll(/[^\w+=,.@-]/g, "_");
}
