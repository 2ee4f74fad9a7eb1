import { asError } from "@strongroom/runtime";
import { EXIT, LocalError } from "../../errors.ts";
import { atNode, type Connection } from "../../http/connection.ts";
import { oneNode } from "../../http/one-node.ts";
import { ServerApi } from "../../http/server-api.ts";
import { serversIn } from "../../output/member-state.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const operatorSeal: Command = defineApiCommand({
  description: `Seals the node at -address: it discards its keys and serves no secrets until it is unsealed with key shares. It still replicates and votes.

  strongroom operator seal
  strongroom operator seal -cluster       all members, this node last`,
  flags: { cluster: { kind: "switch", help: "Seal every member of the cluster." } },
  async run(context, { flags, readConnection }) {
    const given = readConnection();
    if (!flags.cluster) {
      await seal(given);
      context.terminal.out("Success! The node is sealed.\n");
      return EXIT.ok;
    }
    const connection = await oneNode(given, context.terminal);
    // This node is sealed last, because it is reachable and knows the addresses of the others.
    const others = (await members(connection)).filter(({ address }) => address?.origin !== connection.address.origin);
    let failures = 0;
    for (const { name, address } of [...others, { name: "this node", address: connection.address }]) {
      try {
        if (address === null) throw new LocalError("The cluster does not know its API address.");
        await seal(atNode(connection, address));
        context.terminal.out(`Sealed: ${name} (${address.origin})\n`);
      } catch (error) {
        failures += 1;
        context.terminal.error(`Not sealed: ${name} (${address?.origin ?? "no address"}): ${asError(error).message}\n`);
      }
    }
    if (failures === 0) return EXIT.ok;
    context.terminal.error(`${failures} members are not sealed. Seal each of them with -address, or stop it.\n`);
    return EXIT.remote;
  },
});

async function seal(connection: Connection): Promise<void> {
  await new ServerApi(connection).call({ method: "PUT", path: "sys/seal" });
}

async function members(connection: Connection): Promise<readonly { name: string; address: URL | null }[]> {
  const { data } = await new ServerApi(connection).get("sys/storage/raft/configuration");
  return serversIn(data).map(({ node_id, api_address }) => ({
    name: String(node_id),
    address: URL.parse(String(api_address)),
  }));
}
