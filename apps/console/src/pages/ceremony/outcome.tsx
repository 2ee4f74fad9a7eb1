import type { Ceremony } from "@strongroom/workflows/responses";
import { CircleCheck, CircleSlash, Lock } from "lucide-react";
import type { ReactNode } from "react";
import { useSealStatus } from "../../api/node.ts";
import { LinkButton } from "../../components/button.tsx";
import { Empty } from "../../components/states.tsx";
import { areOpen, type Kind, type Member } from "./api.ts";

const COMPLETE: Readonly<Record<Kind, readonly [string, string]>> = {
  unseal: ["The cluster is unsealed", "Thank you. Keep your share for the next time."],
  rekey: [
    "The key shares are replaced",
    "The old shares no longer open this cluster. Keep them while its older backups are kept.",
  ],
  "generate-root": ["The root token is generated", "Only the person who started the ceremony can read it."],
};

const ENDS: Readonly<Record<string, readonly [string, string]>> = {
  cancelled: ["The ceremony was cancelled", "Nothing was changed."],
  expired: ["The ceremony has timed out", "Too few shares arrived within ten minutes. Nothing was changed."],
  failed: ["The ceremony has failed", "Nothing was changed. An operator finds the reason in the leader's log."],
  interrupted: ["The ceremony was interrupted", "The node that collected the shares no longer leads the cluster."],
};

const PARTIAL = [
  "Not every node is open yet",
  "Enough shares were given. A node that stays sealed or offline may need the shares again.",
] as const;

interface OutcomeProps extends Pick<Ceremony, "kind" | "state"> {
  readonly members: readonly Member[];
}

/** Says how a ceremony has ended. */
export function Outcome({ kind, state, members }: OutcomeProps): ReactNode {
  const isComplete = state === "complete";
  const isPartial = isComplete && !areOpen(members);
  const [title, text] = isPartial ? PARTIAL : (ENDS[state] ?? COMPLETE[kind]);
  const icon = isPartial ? Lock : isComplete ? CircleCheck : CircleSlash;
  const isUsable = useSealStatus().data?.sealed !== true && isComplete;
  const action = (
    <LinkButton href={isUsable ? "/" : `/ceremony/${kind}`} text={isUsable ? "Open the console" : "Start again"} />
  );
  return (
    <div role="status">
      <Empty icon={icon} tone={isComplete && !isPartial ? "good" : "warn"} title={title} action={action}>
        {text}
      </Empty>
    </div>
  );
}
