import { useInfiniteQuery } from "@tanstack/react-query";
import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { useNamespace } from "../../api/location.ts";
import { read } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Card } from "../../components/layout.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Requests } from "./requests.tsx";
import type { AuditedRequest } from "./trail.ts";

/** Named like the flags of `audit search` and `audit tail`. An empty value selects everything. */
export type Filter = Partial<
  Record<"path" | "client" | "source" | "operation" | "request-id" | "since" | "until" | "errors", string>
>;

interface ResultPage {
  readonly requests: readonly AuditedRequest[];
  readonly next: string;
  readonly until: string;
  readonly client_kind?: string;
  readonly gaps: readonly { readonly node: string; readonly message: string }[];
}

const PAGE_SIZE = 200;

export function flagsOf(filter: Filter): string[] {
  return Object.entries(filter).flatMap(([name, value]) => (value ? [`-${name}=${value}`] : []));
}

/** The requests that match a filter on any node, the oldest first. */
export function SearchResults({ filter }: { readonly filter: Filter }): ReactNode {
  const { source: address, operation: operations, "request-id": id, ...same } = filter;
  const search = useInfiniteQuery({
    queryKey: ["audit-search", filter, useNamespace()],
    initialPageParam: {},
    queryFn: ({ pageParam, signal }) => {
      const query = { ...same, address, operations, request_id: id, limit: PAGE_SIZE, ...pageParam };
      return read<ResultPage>("sys/audit-search", { query, signal });
    },
    getNextPageParam: ({ next, until }) => (next === "" ? undefined : { after: next, until }),
  });
  const pages = search.data?.pages ?? [];
  const gaps = new Set(
    pages.flatMap((page) => page.gaps.map(({ node, message }) => (node ? `${node}: ${message}` : message))),
  );
  const requests = pages.flatMap((page) => page.requests);
  return (
    <>
      {gaps.size > 0 && (
        <Notice tone="warn">
          <strong>The result is incomplete.</strong>
          {[...gaps].map((gap) => (
            <p key={gap}>{gap}</p>
          ))}
        </Notice>
      )}
      <Card flush>
        <Loaded query={search}>
          {() =>
            pages[0]?.client_kind === "unknown" ? (
              <Empty icon={SearchX} title="Unknown client">
                No entity, login, role, token or searched record has the name {filter.client}.
              </Empty>
            ) : requests.length === 0 ? (
              <Empty icon={SearchX} title="No request matches">
                {filter.since && `The search covers the time since ${filter.since}.`}
              </Empty>
            ) : (
              <Requests requests={requests} />
            )
          }
        </Loaded>
      </Card>
      {search.hasNextPage && (
        <div>
          <Button busy={search.isFetchingNextPage} onClick={() => void search.fetchNextPage()}>
            Show later requests
          </Button>
        </div>
      )}
      <Command words={["audit", "search", ...flagsOf(filter)]} />
    </>
  );
}
