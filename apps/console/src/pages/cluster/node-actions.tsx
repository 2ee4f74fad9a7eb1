/** The actions on one node. Each states what it would do to the cluster as it is now. */

import { Ellipsis } from "lucide-react";
import { type ReactNode, useState } from "react";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { ActionDialog, Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { type ClusterNode, toleranceOf } from "./overview.ts";

interface NodeAction {
  /** The last segment of the path, and the name of the command. */
  readonly name: string;
  readonly verb: string;
  readonly capability: string;
  readonly result: string;
  readonly fits: (node: ClusterNode) => boolean;
  /** Returns the node after the action, or undefined if it is no longer a member. */
  readonly after: (node: ClusterNode) => ClusterNode | undefined;
}

const RAFT = "sys/storage/raft/";
const ACTIONS: readonly NodeAction[] = [
  {
    name: "transfer-leader",
    verb: "Make it the leader",
    capability: "sudo",
    result: "Writes wait for a moment while the leadership moves.",
    fits: ({ leader, voter, online }) => !leader && voter && online,
    after: (node) => node,
  },
  {
    name: "promote",
    verb: "Make it a voter",
    capability: "sudo",
    result: "The node counts towards the majority from then on.",
    fits: ({ voter }) => !voter,
    after: (node) => ({ ...node, voter: true }),
  },
  {
    name: "demote",
    verb: "Make it a non-voter",
    capability: "sudo",
    result: "The node keeps replicating and serving, but no longer votes.",
    fits: ({ voter }) => voter,
    after: (node) => ({ ...node, voter: false }),
  },
  {
    name: "remove-peer",
    verb: "Remove it",
    capability: "update",
    result: "The node leaves for good. To return, it must join again with an empty data directory.",
    fits: () => true,
    after: () => undefined,
  },
];

export function NodeActions({
  node,
  nodes,
}: {
  readonly node: ClusterNode;
  readonly nodes: readonly ClusterNode[];
}): ReactNode {
  const { may } = useRules();
  const [chosen, setChosen] = useState<NodeAction | "menu">();
  const offered = ACTIONS.filter(({ name, capability, fits }) => fits(node) && may(RAFT + name, capability));
  const close = (): void => setChosen(undefined);
  if (offered.length === 0 || nodes.length === 1) return null;
  return (
    <>
      <Button look="quiet" icon={Ellipsis} label={`Actions on ${node.name}`} onClick={() => setChosen("menu")} />
      {chosen === "menu" && (
        <Dialog title={node.name} onClose={close}>
          <div className="row">
            {offered.map((action) => (
              <Button key={action.name} onClick={() => setChosen(action)}>
                {action.verb}…
              </Button>
            ))}
          </div>
        </Dialog>
      )}
      {typeof chosen === "object" && (
        <ActionDialog
          dangerous={chosen.after(node)?.voter !== true}
          verb={chosen.verb}
          title={`${node.name}: ${chosen.verb.toLowerCase()}?`}
          typed={chosen.after(node) === undefined ? node.name : undefined}
          command={["operator", "raft", chosen.name, node.name]}
          basis={nodes.map(({ name, voter, online }) => [name, voter, online])}
          run={() => write(RAFT + chosen.name, { server_id: node.name })}
          onClose={close}
        >
          <p>{chosen.result}</p>
          <Consequence nodes={nodes.flatMap((each) => (each === node ? (chosen.after(node) ?? []) : each))} />
        </ActionDialog>
      )}
    </>
  );
}

function Consequence({ nodes }: { readonly nodes: readonly ClusterNode[] }): ReactNode {
  const voters = nodes.filter(({ voter }) => voter);
  const tolerance = toleranceOf(nodes);
  const state = `Afterwards ${voters.filter(({ online }) => online).length} of ${voters.length} voters are online`;
  if (tolerance < 0) return <Notice tone="bad">{state}. That is no majority, so the cluster would stop.</Notice>;
  if (tolerance === 0) return <Notice tone="warn">{state}, and one more failure stops the cluster.</Notice>;
  return (
    <Notice tone="good">
      {state}, and {tolerance} may still fail.
    </Notice>
  );
}
