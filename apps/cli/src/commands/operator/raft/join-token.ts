import { type Command, defineCommand } from "../../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";

export const operatorRaftJoinToken: Command = defineCommand({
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
  async run(context, { flags, format }) {
    const { ttl, name, cidr, open } = flags;
    const api = new ServerApi(connectionFrom(context, flags));
    const body = await api.post("sys/storage/raft/join-token", { ttl, name, cidr, open: open || undefined });
    return print(context, format, { body }, flags.field);
  },
});
