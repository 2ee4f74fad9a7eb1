/** The user's own token: where it comes from, when it ends, and what it may do. */
import { Ban, RefreshCw } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { goTo, useNamespace } from "../../api/location.ts";
import { useAction, useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { rulesOf } from "../../api/rule-set.ts";
import { useRules } from "../../api/rules.ts";
import { Button, LinkButton } from "../../components/button.tsx";
import { Command, Value } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Badge, Card, Facts, Page } from "../../components/layout.tsx";
import { References } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Failure, Loaded, Loading, Notice } from "../../components/states.tsx";
import { Ago, Moment } from "../../components/time.tsx";
import { extend, type TokenFacts } from "../../session/lifetime.ts";
import { type Session, sessions, useSession } from "../../session/store.ts";
import { OwnPassword } from "./password.tsx";

const [LOOKUP, RENEW, REVOKE] = ["auth/token/lookup-self", "auth/token/renew-self", "auth/token/revoke-self"];

/** The rules for these come last, since most of them are the same for every token. */
const BUILT_IN = /^(?:auth\/token|cubbyhole|identity|sys)\//;

export default function TokenPage(): ReactNode {
  const session = useSession() as Session;
  const { isKnown, isBlind, may } = useRules(session.namespace);
  return (
    <Page
      title="Your token"
      lead="The console makes each request with this token. Its policies decide what you may do."
    >
      {!isKnown && <Loading />}
      {isKnown && (isBlind || !may(LOOKUP, "read")) && (
        <Card>
          <Facts facts={{ Token: <Value masked name="the token" text={session.token} /> }} />
          <Notice>To show its details, the token needs read on {LOOKUP}, which the default policy has.</Notice>
        </Card>
      )}
      {!isBlind && may(LOOKUP, "read") && <Details session={session} />}
      {session.entityId !== "" && <OwnPassword namespace={session.namespace} />}
      {isKnown && !isBlind && <Permissions namespace={session.namespace} />}
    </Page>
  );
}

function Details({ session }: { readonly session: Session }): ReactNode {
  const { namespace, token, isOwned } = session;
  const { may } = useRules(namespace);
  const isHome = useNamespace() === namespace;
  const renewal = useAction(() => extend(session));
  const policies = (names: readonly string[] = []): ReactNode =>
    names.length > 0 && (isHome ? <References kind="policy" values={names} /> : names.join(", "));
  const actions = (facts: TokenFacts): ReactNode => (
    <>
      {isHome && may("auth/token/create-orphan", "update") && (
        <LinkButton href="/logins/token/?run=update+create-orphan" text="Create a token for an application" />
      )}
      {facts.renewable && may(RENEW, "update") && (
        <Button icon={RefreshCw} busy={renewal.isPending} onClick={() => renewal.mutate()}>
          Renew
        </Button>
      )}
      {facts.type !== "batch" && may(REVOKE, "update") && (
        <ActionButton
          dangerous
          verb="Revoke"
          icon={Ban}
          title="Revoke your token?"
          typed={facts.expire_time === null ? "revoke" : undefined}
          command={["token", "revoke", "-self"]}
          run={async () => {
            await write(REVOKE, {}, { namespace });
            sessions.end("logout");
            goTo("/login");
          }}
        >
          <p>
            You are logged out, and every copy of the token stops working. Its child tokens, its leases and its
            cubbyhole end with it.{" "}
            {facts.policies.includes("root") && "A new root token needs a ceremony of the custodians."}
          </p>
        </ActionButton>
      )}
    </>
  );
  return (
    <Loaded query={useRead<TokenFacts>(LOOKUP, { namespace })}>
      {(facts) => (
        <>
          <Card title={facts.display_name || "token"} actions={actions(facts)}>
            <Failure error={renewal.error} />
            {renewal.isSuccess && (
              <Notice tone={renewal.data ? "good" : "neutral"}>
                {renewal.data ? "The token is renewed." : "The token has gained no time: it is new, or at its limit."}
              </Notice>
            )}
            <Facts
              facts={{
                Token: <Value masked name="the token" text={token} />,
                Ends: facts.expire_time ? (
                  <>
                    <Moment time={facts.expire_time} />, <Ago time={facts.expire_time} />
                    {isOwned && facts.type !== "batch" && ", or when you log out"}
                  </>
                ) : (
                  <Badge tone="warn">never</Badge>
                ),
                Issued: <Moment time={facts.issue_time} />,
                From: <code>{facts.path}</code>,
                Type: facts.type,
                Namespace: namespace,
                Policies: policies(facts.policies),
                "From your person and groups": policies(facts.identity_policies),
                "Uses left": facts.num_uses > 0 && facts.num_uses,
                "Only from": facts.bound_cidrs?.join(", "),
                Accessor: facts.accessor && <Value name="the accessor" text={facts.accessor} />,
              }}
            />
          </Card>
          <Command words={["token", "lookup"]} />
        </>
      )}
    </Loaded>
  );
}

function Permissions({ namespace }: { readonly namespace: string }): ReactNode {
  const { acl } = useRules(namespace);
  const explain = useRules().may("sys/policies/explain", "update") && (
    <Link href="/access/explain">Explain a request</Link>
  );
  return (
    <Card flush title="What it may do" actions={explain}>
      {acl.root ? (
        <p className="padded">Everything: it has the root policy.</p>
      ) : (
        <SearchTable
          label="Rules"
          rows={rulesOf(acl).toSorted(
            ([a], [b]) => Number(BUILT_IN.test(a)) - Number(BUILT_IN.test(b)) || (a < b ? -1 : 1),
          )}
          keyOf={([pattern]) => pattern}
          textOf={([pattern, { capabilities }]) => `${pattern} ${capabilities.join(" ")}`}
          columns={{
            Path: ([pattern]) => <code>{pattern}</code>,
            Capabilities: ([, { capabilities, control_group: gate }]) => (
              <div className="row">
                {capabilities.includes("deny") ? <Badge tone="bad">deny</Badge> : capabilities.join(", ")}
                {gate !== undefined && <Badge tone="warn">with approval</Badge>}
              </div>
            ),
          }}
        />
      )}
    </Card>
  );
}
