import { readPath } from "@strongroom/runtime/typed-path";
import { useInfiniteQuery } from "@tanstack/react-query";
import { SearchX } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { useNamespace } from "../../api/location.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Card } from "../../components/layout.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Gaps } from "./coverage.tsx";
import { Requests } from "./requests.tsx";
import { searchTrail } from "./trail.ts";

/** Named like the flags of `audit search` and `audit tail`. An empty value selects everything. */
export type Filter = Partial<
  Record<"path" | "client" | "source" | "operation" | "request-id" | "since" | "until" | "errors", string>
>;

const PAGE_SIZE = 2000;
/** The search in the results loads this many requests by itself. */
const SEARCHED_MAX = 50_000;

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
      return searchTrail(query, signal);
    },
    getNextPageParam: ({ next, until }) => (next === "" ? undefined : { after: next, until }),
  });
  const pages = search.data?.pages ?? [];
  const requests = pages.flatMap((page) => page.requests);
  const [text, setText] = useState("");
  const { hasNextPage, isFetching, isError, fetchNextPage } = search;
  const needsMore = text !== "" && hasNextPage && !isFetching && !isError && requests.length < SEARCHED_MAX;
  useEffect(() => {
    if (needsMore) void fetchNextPage();
  });
  return (
    <>
      <Gaps gaps={pages.flatMap((page) => page.gaps)} />
      {hasNextPage && (
        <Notice>
          These are the oldest {requests.length} requests of the period. Narrow the filter, or load the later ones
          below.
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
                The search covers {readPath(filter.path ?? "").description}
                {filter.since && `, since ${filter.since}`}.
              </Empty>
            ) : (
              <Requests requests={requests} onSearch={setText} />
            )
          }
        </Loaded>
      </Card>
      {search.hasNextPage && (
        <div>
          <Button busy={search.isFetchingNextPage} onClick={() => void search.fetchNextPage()}>
            Load later requests
          </Button>
        </div>
      )}
      <Command words={["audit", "search", ...flagsOf(filter)]} />
    </>
  );
}
