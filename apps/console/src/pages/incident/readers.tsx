import { EyeOff, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { PEOPLE, useWithIds, withId } from "../../api/people.ts";
import { useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { PersonLink } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { useSecretName } from "../../components/secret-name.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { Gaps, PeriodSelect, searchHref } from "../audit/coverage.tsx";
import { newestFirst } from "../audit/newest-first.ts";
import { maySearchTrail, searchTrail } from "../audit/trail.ts";
import { OffboardLink } from "./links.tsx";
import { type Reader, readersOf } from "./reader-list.ts";
import { RelatedPaths } from "./related-paths.tsx";

const PAGE_SIZE = 10_000;
const NAMED = 3;

/** All clients that have read or written the values at an API path in a period, the newest first. */
export function Readers({ path }: { readonly path: string }): ReactNode {
  const secretName = useSecretName();
  const rules = useRules();
  const [since, setSince] = useState("720h");
  const maySearch = maySearchTrail(rules);
  const query = useLoad(["readers", path, since], (signal) => load(path, since, signal), { enabled: maySearch });
  if (rules.isKnown && !maySearch) {
    return (
      <Empty icon={EyeOff} title="Your token cannot see the readers">
        It needs read and sudo on sys/audit-tail.
      </Empty>
    );
  }
  const gaps = query.data?.gaps ?? [];
  const columns = {
    Client: (reader: Reader) => <Client {...reader} />,
    "Last read or write": ({ last: { time, operation, version, via, recorded_path: recorded }, paths }: Reader) => (
      <>
        <Ago time={time} />
        <div className="muted small">
          {[
            operation !== "read" && "wrote it",
            version && `version ${version}`,
            recorded && `at ${secretName(recorded)}`,
            via && `via ${secretName(via)}`,
            some([...paths].filter((each) => each !== path).map(secretName)),
          ]
            .filter(Boolean)
            .join(" · ")}
        </div>
      </>
    ),
    From: ({ addresses }: Reader) => <span className="muted">{some([...addresses])}</span>,
    Actions: (reader: Reader) => (
      <>
        {reader.client !== "" && (
          <LinkButton
            look="quiet"
            aria-label={`Requests of ${nameOf(reader)}`}
            href={searchHref(reader.client, since)}
            text="Requests"
          />
        )}
        <OffboardLink client={reader.client} name={nameOf(reader)} path={path} />
      </>
    ),
  };
  return (
    <>
      <Gaps gaps={gaps} />
      <RelatedPaths related={query.data?.related ?? []} />
      <Card flush title="Readers and writers" actions={<PeriodSelect since={since} onChange={setSince} />}>
        <Loaded query={query}>
          {({ readers }) => (
            <SearchTable
              label="Readers"
              rows={readers}
              empty={
                <Empty
                  icon={SearchX}
                  title={
                    gaps.length > 0
                      ? "No reader or writer in the records that were searched"
                      : "No reader or writer in this period"
                  }
                />
              }
              keyOf={({ client, last }) => `${client} ${last.client}`}
              textOf={({ names, tokens, addresses }) => [...names, ...tokens, ...addresses].join(" ")}
              columns={columns}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["audit", "search", `-path=${path}`, "-who-knows", ...(since ? [`-since=${since}`] : [])]} />
    </>
  );
}

async function load(path: string, since: string, signal: AbortSignal) {
  const search = (period: object) =>
    searchTrail({ path, readers: true, who_knows: true, limit: PAGE_SIZE, ...period }, signal);
  const pages = [];
  for await (const page of newestFirst(search, { since })) pages.push(page);
  return {
    // The search also covers a folder with the name of the secret.
    readers: readersOf(pages.flatMap(({ requests }) => requests).filter((read) => !read.path.startsWith(`${path}/`))),
    related: pages[0]?.related,
    gaps: pages.flatMap(({ gaps }) => gaps),
  };
}

function nameOf({ client, last }: Reader): string {
  // Without an entity, `person` is only the token's first ancestor, which is often the root token.
  return (
    (last.person_id && last.person) || (client !== "" && client === last.role ? client : last.client) || "no token"
  );
}

function Client(reader: Reader): ReactNode {
  const { last, names, tokens } = reader;
  const { data: people } = useWithIds(PEOPLE, last.person_id ? [last.person_id] : []);
  const name = nameOf(reader);
  const details = [
    some([...names].filter((each) => each !== name)),
    last.maker && `made by ${last.maker}`,
    tokens.size > 1 ? `${tokens.size} tokens` : last.token && `token ${last.token}`,
  ];
  return (
    <>
      {last.person_id ? <PersonLink id={last.person_id} name={name} /> : name}{" "}
      {withId(people, reader.client)?.isDisabled && <Badge tone="warn">disabled</Badge>}
      <div className="muted small">{details.filter(Boolean).join(" · ")}</div>
    </>
  );
}

function some(texts: readonly string[]): string {
  return texts.slice(0, NAMED).join(", ") + (texts.length > NAMED ? ` and ${texts.length - NAMED} more` : "");
}
