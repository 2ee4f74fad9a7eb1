import type { Ceremony } from "@strongroom/workflows/responses";
import { BadgeCheck, Crown, KeyRound, LockOpen } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { SealStatus } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { read } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Badge, Card, Page } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { useSession } from "../../session/store.ts";
import { TITLES } from "./api.ts";
import { useKept } from "./kept.ts";

const CHOICES = [
  ["drill", BadgeCheck, "Check a key share", "Custodians prove that they still have their shares. Nothing is opened."],
  ["rekey", KeyRound, TITLES.rekey, "For when a custodian leaves, or a share may have been exposed."],
  ["generate-root", Crown, TITLES["generate-root"], "For an emergency in which no other login can help."],
  ["unseal", LockOpen, TITLES.unseal, "Opens the nodes that are sealed, such as after a restart."],
] as const;

export function Lobby({ status }: { readonly status: SealStatus }): ReactNode {
  const session = useSession();
  const { password } = useKept();
  return (
    <Page
      title="Ceremonies"
      lead={`Each of these tasks needs key shares. A decision takes ${status.t} of ${status.n} custodians.`}
      actions={!status.sealed && session === undefined && <LinkButton href="/" text="Log in" />}
    >
      {status.sealed && (
        <Notice tone="warn">This node is sealed. Unseal it first; the other ceremonies need that.</Notice>
      )}
      {password !== undefined && (
        <Notice>
          <p>
            This tab has started to generate a root token. <Link href={`/ceremony/${password.id}`}>Return to it</Link>
          </p>
        </Notice>
      )}
      {!status.sealed && session !== undefined && <Running />}
      <div className="tiles ceremony-choices">
        {CHOICES.filter(([page]) => !status.sealed || page === "unseal").map(([page, Icon, title, detail]) => (
          <Link key={page} href={`/ceremony/${page}`} className="card beside tile">
            <span className="emblem info">
              <Icon />
            </span>
            <span className="grow">
              <strong>{title}</strong>
              <span className="muted small">{detail}</span>
            </span>
          </Link>
        ))}
      </div>
    </Page>
  );
}

function Running(): ReactNode {
  const enabled = useRules("").may("sys/ceremony", "read");
  const load = (signal: AbortSignal) => read<{ ceremonies: Ceremony[] }>("sys/ceremony", { namespace: "", signal });
  const { ceremonies = [] } = useLoad(["ceremonies"], load, { enabled, everyMs: 5000 }).data ?? {};
  if (ceremonies.length === 0) return null;
  return (
    <Card title="In progress" flush>
      <Table
        label="Ceremonies in progress"
        rows={ceremonies}
        keyOf={({ id }) => id}
        columns={{
          Ceremony: ({ id, kind }) => <Link href={`/ceremony/${id}`}>{TITLES[kind]}</Link>,
          Shares: ({ progress, required }) => <Badge tone="info">{`${progress} of ${required}`}</Badge>,
          Started: ({ started_at }) => <Ago time={started_at} />,
        }}
      />
    </Card>
  );
}
