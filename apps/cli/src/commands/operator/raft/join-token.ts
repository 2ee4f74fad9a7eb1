import { type Command, defineCommand } from "../../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG, formatFrom } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";

export const operatorRaftJoinToken: Command = defineCommand({
  usage: "[options]",
  description: `Creates a single-use token with which one node can join the cluster.

  TOKEN=$(strongroom operator raft join-token -field=token)
  STRONGROOM_JOIN_TOKEN=$TOKEN strongroom server -config=node-1.json`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ttl: { kind: "string", value: "DURATION", help: "Lifetime, such as 10m.", default: "10m" },
    name: { kind: "string", value: "NAME", help: "Only a node with this name may use the token." },
    cidr: { kind: "string", value: "CIDR", help: "Only a node with an address in this range may use the token." },
    open: { kind: "switch", help: "Unseal the new node when it joins, without key shares." },
  },
  positional: { min: 0, max: 0 },
  async run(context, { flags }) {
    const request = {
      ...(flags.ttl === undefined ? {} : { ttl: flags.ttl }),
      ...(flags.name === undefined ? {} : { name: flags.name }),
      ...(flags.cidr === undefined ? {} : { cidr: flags.cidr }),
      ...(flags.open ? { open: true } : {}),
    };
    const api = new ServerApi(connectionFrom(context, flags));
    const body =
      (await api.call({ method: "POST", path: "sys/storage/raft/join-token", body: JSON.stringify(request) })).json ??
      {};
    return print(context, formatFrom(context, flags.format), { body }, flags.field);
  },
});
