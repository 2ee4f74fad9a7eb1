import { unsupported } from "../../input/flags.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const tokenCreate: Command = defineApiCommand({
  description: `Creates a token as a child of the token in use. It is revoked together with its parent, and has the policies of -policy, or without it all that the parent has. A token for an application needs -orphan, so that it outlives your login.

  strongroom token create -ttl=1h
  strongroom token create -orphan -period=24h -policy=app
  strongroom token create -role=ci -wrap-ttl=5m`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    policy: { kind: "list", value: "NAME", help: "Policy to attach. May be given more than once." },
    ttl: { kind: "string", value: "DURATION", help: "Lifetime until the token must be renewed." },
    "explicit-max-ttl": { kind: "string", value: "DURATION", help: "Maximum lifetime, renewals included." },
    period: {
      kind: "string",
      value: "DURATION",
      help: "Make the token periodic: each renewal extends it by this time, without a maximum. Requires sudo.",
    },
    "use-limit": { kind: "integer", help: "Number of times that the token can be used; 0 for no limit.", default: 0 },
    type: { kind: "string", help: "The type of the token: service or batch.", default: "service" },
    role: { kind: "string", help: "Token role that determines the token's properties." },
    id: { kind: "string", help: "Value of the token. Requires sudo, and stays in the shell's history." },
    "display-name": { kind: "string", help: "Name that the audit log shows." },
    metadata: { kind: "list", value: "K=V", help: "Metadata that the audit log shows. May be given more than once." },
    ...unsupported(["entity-alias"], "there are no entities."),
    orphan: {
      kind: "switch",
      help: "Create the token without a parent, so that it is not revoked with the token in use and has no entity. Requires sudo.",
    },
    "no-default-policy": { kind: "switch", help: 'Do not attach the policy "default".' },
    renewable: { kind: "string", value: "BOOL", help: "Whether the token can be renewed.", default: "true" },
  },
  async run(context, { connect, flags, format }) {
    const body = {
      ...(flags.policy.length === 0 ? {} : { policies: flags.policy.flatMap((list) => list.split(",")) }),
      ttl: flags.ttl,
      explicit_max_ttl: flags["explicit-max-ttl"],
      period: flags.period,
      num_uses: flags["use-limit"],
      type: flags.type,
      id: flags.id,
      display_name: flags["display-name"],
      ...(flags.metadata.length === 0 ? {} : { meta: pairs(flags.metadata) }),
      ...(flags.orphan ? { no_parent: true } : {}),
      ...(flags["no-default-policy"] ? { no_default_policy: true } : {}),
      renewable: flags.renewable,
    };
    const path = flags.role === undefined ? "auth/token/create" : `auth/token/create/${flags.role}`;
    const answer = await connect().post(path, body);
    return printSecret(context, format, answer, flags.field);
  },
});

function pairs(given: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(given.map((pair) => pair.split(/=(.*)/s, 2) as [string, string]));
}
