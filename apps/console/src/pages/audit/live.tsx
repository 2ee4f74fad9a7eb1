import { Pause, Play, Radio } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { currentNamespace } from "../../api/location.ts";
import { useLoad } from "../../api/queries.ts";
import { request } from "../../api/request.ts";
import { useStream } from "../../api/stream.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Empty, Failure, Notice, Warnings } from "../../components/states.tsx";
import { Requests } from "./requests.tsx";
import { type Filter, flagsOf } from "./search.tsx";
import type { AuditedRequest } from "./trail.ts";

interface AuditRecord {
  readonly time: string;
  readonly error?: string;
  /** The code of the error. Records of the first formats have none. */
  readonly status?: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string };
  readonly request?: {
    readonly id?: string;
    readonly operation?: string;
    readonly path?: string;
    readonly remote_address?: string;
    readonly namespace?: { readonly path?: string };
  };
}

type Message =
  | { readonly type: "record"; readonly node: string; readonly record: AuditRecord }
  | { readonly type: "bookmark"; readonly cursor: string }
  | { readonly type: "unavailable" | "available"; readonly node: string; readonly message?: string }
  | { readonly type: "resync" | "error" };

const KEPT = 200;
/** A busy cluster writes thousands of records a second, so they are shown in batches. */
const BATCH_MS = 300;

/** Follows the responses of all nodes, the newest first. */
export function LiveRequests({ filter }: { readonly filter: Filter }): ReactNode {
  const [requests, setRequests] = useState<readonly AuditedRequest[]>([]);
  const [gaps, setGaps] = useState<Readonly<Record<string, string | undefined>>>({});
  const [hasSkipped, setSkipped] = useState(false);
  const [isPaused, setPaused] = useState(false);
  const received = useRef({ requests, cursor: "" });
  const { operation: operations, ...same } = filter;
  const query = { ...same, operations, cluster: true, types: "response,refused" };
  const state = useStream<Message>({
    path: "sys/audit-tail",
    query: { ...query, follow: true, last: 50 },
    resume: () => ({ after: received.current.cursor }),
    onMessage: (message) => {
      const { current } = received;
      if (message.type === "record") current.requests = [requestOf(message), ...current.requests.slice(0, KEPT - 1)];
      else if (message.type === "bookmark") current.cursor = message.cursor;
      else if (message.type === "resync") setSkipped(true);
      else if ("node" in message) setGaps((known) => ({ ...known, [message.node]: message.message }));
    },
  });
  // A browser does not say why a WebSocket was refused, so the same request is made without one.
  const probe = useLoad(["audit-tail", query], () =>
    request({ operation: "read", path: "sys/audit-tail", query: { ...query, last: 0 } }),
  );
  useEffect(() => {
    if (isPaused) return undefined;
    const timer = setInterval(() => setRequests(unique(received.current.requests)), BATCH_MS);
    return () => clearInterval(timer);
  }, [isPaused]);

  if (probe.isError && state !== "live") return <Failure error={probe.error} />;
  const isLive = state === "live" && !isPaused;
  const missing = Object.entries(gaps).flatMap(([node, why]) =>
    why ? `The records of ${node} are missing: ${why}` : [],
  );
  const controls = (
    <>
      <Badge tone={isLive ? "good" : "warn"}>{isLive ? "live" : "not live"}</Badge>
      <Button icon={isPaused ? Play : Pause} onClick={() => setPaused(!isPaused)}>
        {isPaused ? "Resume" : "Pause"}
      </Button>
    </>
  );
  return (
    <>
      <Warnings warnings={missing} />
      {hasSkipped && <Notice tone="warn">Some requests are missing from this list. Look for them under Search.</Notice>}
      <Card flush title={`The newest ${KEPT} requests`} actions={controls}>
        {requests.length === 0 ? <Empty icon={Radio} title="Waiting for requests" /> : <Requests requests={requests} />}
      </Card>
      <Command words={["audit", "tail", "-follow", "-cluster", ...flagsOf(filter)]} />
    </>
  );
}

const uniques = new WeakMap<readonly AuditedRequest[], readonly AuditedRequest[]>();

/** Drops the records that were sent again after a reconnect. The same list gives the same result, which renders nothing. */
function unique(requests: readonly AuditedRequest[]): readonly AuditedRequest[] {
  const result = uniques.get(requests) ?? [...new Map(requests.map((each) => [JSON.stringify(each), each])).values()];
  uniques.set(requests, result);
  return result;
}

function requestOf({ node, record }: Extract<Message, { type: "record" }>): AuditedRequest {
  const {
    time,
    error = "",
    status,
    auth,
    request: { id = "", operation = "", path = "", remote_address: address = "", namespace } = {},
  } = record;
  const isDenied = status === undefined ? error.includes("permission denied") : status === "permission_denied";
  const result = error === "" ? "ok" : isDenied ? "denied" : "error";
  const client = auth?.display_name ?? "";
  return {
    time,
    node,
    error,
    result,
    client,
    person: client,
    person_id: auth?.entity_id ?? "",
    address,
    operation,
    request_id: id,
    // As in a search, paths begin at the page's namespace.
    path: (namespace?.path ?? "").slice(currentNamespace().length).replace(/^\//, "") + path,
  };
}
