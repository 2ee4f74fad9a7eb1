/** The consumers of a secret with the version that each has delivered, and the rollouts of their groups. */
import type { Verdict } from "@strongroom/runtime";
import { Radio } from "lucide-react";
import type { ReactNode } from "react";
import { useLoad, useRead } from "../../api/queries.ts";
import { type Envelope, request, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Badge, Card, type Tone } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Empty, Loaded, Notice, Warnings } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { SecretLink } from "./references.tsx";
import type { Entry } from "./store.ts";
import { OldReaders } from "./unreported-readers.tsx";

type Consumer = Readonly<
  Record<"path" | "host" | "instance" | "identity" | "state" | "version" | "last_report", string> & {
    process?: string;
    former_path?: string;
    gap?: keyof typeof GAPS;
  }
>;

interface Reports {
  readonly consumers: readonly Consumer[];
  readonly counts: Readonly<Record<string, number>>;
  readonly verdict: Verdict;
  readonly readers?: { readonly old: number };
}

interface Group extends Readonly<Record<"group" | "identity" | "identity_id" | "state", string>> {
  readonly last_turn: { readonly finished: string } | null;
  readonly turns: readonly Readonly<Record<"consumer" | "state" | "started" | "reason", string>>[];
}

const GAPS = { lacks: "lacks this secret", keeps: "keeps a removed value" } as const;
const POLL_MS = 10_000;
const TONES: Readonly<Record<string, Tone>> = { current: "good", outdated: "warn", silent: "bad" };

/** Names the process too if several have one name. */
function namesAmong(consumers: readonly Consumer[]): (consumer: Consumer) => string {
  const plain = ({ host, instance }: Consumer): string => `${host}/${instance}`;
  const shared = new Set(consumers.filter(({ process = "1" }) => process !== "1").map(plain));
  return (each) => (shared.has(plain(each)) ? `${plain(each)}#${each.process}` : plain(each));
}

export function Consumers({ entry }: { readonly entry: Entry }): ReactNode {
  const { may } = useRules();
  const path = `sys/consumers/${entry.path}`;
  const load = (signal: AbortSignal) =>
    request<Envelope<Reports>>({ operation: "read", path, query: { since: "24h" }, signal });
  const forget = (name: string): ReactNode => (
    <ActionButton
      look="quiet"
      verb="Forget"
      title={`Forget ${name}?`}
      command={["consumers", `-forget=${name}`, entry.path]}
      run={() => request({ operation: "delete", path, query: { consumer: name } })}
    >
      <p>The consumer counts as stopped until it reports again. Do this only if it is gone for good.</p>
    </ActionButton>
  );
  const oldReaders = (count = 0): ReactNode =>
    count > 0 && may("sys/audit-tail", "sudo") && <OldReaders path={entry.path} count={count} />;
  const tableOf = (consumers: readonly Consumer[], nameOf = namesAmong(consumers)): ReactNode => (
    <SearchTable<Consumer>
      label="Consumers"
      rows={consumers}
      textOf={(each) => `${nameOf(each)} ${each.identity} ${each.state}`}
      columns={{
        Consumer: nameOf,
        Identity: ({ identity }) => identity,
        ...(consumers.some((each) => each.path !== entry.path) && {
          Secret: (each) => <SecretLink path={each.path} />,
        }),
        Version: ({ version }) => version,
        State: ({ state, gap, former_path: former }) => (
          <>
            <Badge tone={TONES[state] ?? "neutral"}>{state}</Badge>
            {gap !== undefined && <div className="muted small">{GAPS[gap]}</div>}
            {former !== undefined && <div className="muted small">still uses {former || "a former path"}</div>}
          </>
        ),
        "Last report": (each) => <Ago time={each.last_report} />,
        Actions: (each) => ["outdated", "silent"].includes(each.state) && may(path, "delete") && forget(nameOf(each)),
      }}
    />
  );
  return (
    <Loaded query={useLoad(["secret", path], load, { everyMs: POLL_MS })}>
      {({ data: { consumers, counts, verdict, readers }, warnings }) => (
        <>
          <Warnings warnings={warnings} />
          {verdict.answer !== "yes" && (consumers.length > 0 || verdict.answer === "no") && (
            <Notice tone="warn">
              {verdict.answer === "no" ? "The old value may still be in use" : "It is not known who has which value"}:{" "}
              {verdict.reasons.join("; ")}.
            </Notice>
          )}
          <Card flush title="Consumers" actions={badgesOf(counts)}>
            {consumers.length === 0 ? (
              <Empty icon={Radio} title="No consumer reports on this secret">
                The agent, the Kubernetes controller and the client libraries can report the version that they deliver.
              </Empty>
            ) : (
              tableOf(consumers)
            )}
          </Card>
          {oldReaders(readers?.old)}
          <p className="muted small">
            {verdict?.answer === "yes"
              ? "No known consumer is behind. That includes the clients that have only read it in the last 24 hours."
              : "A client that reads without reporting is not among the consumers."}
          </p>
          {consumers.length > 0 && may("sys/rollouts", "read") && <Rollouts consumers={consumers} />}
          <Command words={["consumers", "-all", entry.path]} />
        </>
      )}
    </Loaded>
  );
}

function badgesOf(counts: Reports["counts"]): ReactNode {
  const found = Object.entries(counts).filter(([, count]) => count > 0);
  return found.map(([state, count]) => (
    <Badge key={state} tone={TONES[state] ?? "neutral"}>
      {count} {state}
    </Badge>
  ));
}

/** A group belongs to an identity and not to a secret, so it may also be rolling out another change. */
function Rollouts({ consumers }: { readonly consumers: readonly Consumer[] }): ReactNode {
  const { may } = useRules();
  const identities = new Set(consumers.map(({ identity }) => identity));
  const query = useRead<{ groups: readonly Group[] }>("sys/rollouts", { everyMs: POLL_MS });
  const resume = ({ group, identity_id: id }: Group): ReactNode => (
    <ActionButton
      verb="Resume"
      title={`Resume the rollout of ${group}?`}
      command={["rollout", "resume", `-identity=${id}`, group]}
      run={() => write("sys/rollouts/resume", { group, identity_id: id })}
    >
      <p>The next instance takes the newest values. Correct the secret first, if it has caused the failure.</p>
    </ActionButton>
  );
  const tableOf = (groups: readonly Group[]): ReactNode => (
    <Table
      label="Rollouts"
      rows={groups}
      empty="These consumers are in no group, so they all take a new version at once."
      keyOf={({ group, identity_id: id }) => `${id} ${group}`}
      columns={{
        Group: ({ group }) => group,
        Identity: ({ identity }) => identity,
        State: ({ state }) => <Badge tone={state === "stopped" ? "bad" : "neutral"}>{state}</Badge>,
        Turns: ({ turns }) =>
          turns.map(({ consumer, state, reason, started }) => (
            <div key={consumer + started}>
              {consumer}: {state}
              {reason && `, ${reason}`} (<Ago time={started} />)
            </div>
          )),
        "Last healthy turn": ({ last_turn: turn }) => turn && <Ago time={turn.finished} />,
        Actions: (each) =>
          each.turns.some(({ state }) => state !== "running") && may("sys/rollouts/resume", "update") && resume(each),
      }}
    />
  );
  return (
    <Card flush title="Rollouts of these identities">
      <Loaded query={query}>
        {({ groups }) => tableOf(groups.filter(({ identity }) => identities.has(identity)))}
      </Loaded>
    </Card>
  );
}
