import { FIELD_FLAG, FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftJoinToken: Command = defineApiCommand({
  description: `Creates a single-use token with which one node can join the cluster.

  TOKEN=$(strongroom operator raft join-token -field=token)
  STRONGROOM_JOIN_TOKEN=$TOKEN strongroom server -config=node-1.json`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ttl: { kind: "string", value: "DURATION", help: "Lifetime, such as 10m.", default: "10m" },
    name: { kind: "string", value: "NAME", help: "Only a node with this name may use the token." },
    cidr: { kind: "string", value: "CIDR", help: "Only a node with an address in this range may use the token." },
    open: { kind: "switch", help: "Unseal the new node when it joins, without key shares." },
  },
  async run(context, { connect, flags, format }) {
    const { ttl, name, cidr, open } = flags;
    const body = await connect().post("sys/storage/raft/join-token", { ttl, name, cidr, open: open || undefined });
    return print(context, format, { body }, flags.field);
  },
});
