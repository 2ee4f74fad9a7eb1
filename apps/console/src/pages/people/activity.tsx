import { SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useLoad } from "../../api/queries.ts";
import { Command } from "../../components/copy.tsx";
import { Card } from "../../components/layout.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Gaps, PeriodSelect, searchHref } from "../audit/coverage.tsx";
import { newestFirst } from "../audit/newest-first.ts";
import { Requests } from "../audit/requests.tsx";
import { type AuditedRequest, type Gap, searchTrail } from "../audit/trail.ts";

const NEWEST = 1000;

/** The newest requests of an entity, and of the tokens that it has created. */
export function Activity({ id }: { readonly id: string }): ReactNode {
  const [since, setSince] = useState("168h");
  const query = useLoad(["activity", id, since], async (signal) => {
    const requests: AuditedRequest[] = [];
    const gaps: Gap[] = [];
    const search = (period: object) => searchTrail({ client: id, limit: 5 * NEWEST, ...period }, signal);
    for await (const page of newestFirst(search, { since })) {
      requests.push(...page.requests.toReversed());
      gaps.push(...page.gaps);
      if (requests.length > NEWEST) break;
    }
    return { requests, gaps };
  });
  return (
    <>
      <Gaps gaps={query.data?.gaps ?? []} />
      <Card flush title="Recent activity" actions={<PeriodSelect since={since} onChange={setSince} />}>
        <Loaded query={query}>
          {({ requests }) => (
            <>
              {requests.length > NEWEST && (
                <p className="padded muted">
                  These are the newest {NEWEST} requests.{" "}
                  <Link href={searchHref(id, since)}>Search the whole period</Link>.
                </p>
              )}
              {requests.length === 0 ? (
                <Empty icon={SearchX} title="No request in the records that were searched" />
              ) : (
                <Requests requests={requests.slice(0, NEWEST)} />
              )}
            </>
          )}
        </Loaded>
      </Card>
      <Command words={["audit", "search", `-client=${id}`, ...(since ? [`-since=${since}`] : [])]} />
    </>
  );
}
