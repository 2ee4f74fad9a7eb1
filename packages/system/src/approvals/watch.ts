/** `sys/approvals/watch`: the open requests that name a group of the client as they come and go, or the client's own. */
import { type CoreServices, defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import type { JsonMembers } from "@strongroom/core/request";
import type { StreamBudget } from "@strongroom/core/streams";
import { sleep } from "@strongroom/runtime";
import { requireEntity } from "./checks.ts";
import { isApproverOf } from "./decisions.ts";
import { HeldRequests, type RequestServices } from "./held-requests.ts";
import type { Viewer } from "./held-write.ts";
import { requestBody } from "./request-body.ts";
import { idAt } from "./request-rows.ts";
import { secretsEffect } from "./secrets-effect.ts";

const POLL_MS = 1_000;
const POLLS_PER_BOOKMARK = 5;
const READ_LIMIT_MS = 10_000;
/** The memory and the time for one position of a queue, and the time to describe one request. */
const POSITION_BYTES = 128;
const POSITION_MS = 0.001;
const REQUEST_MS = 0.2;

/** What a watch follows. A request is sent whenever it has a new position. */
interface Source {
  positions(): Promise<readonly string[]>;
  /** Undefined for a request that the client must not see. */
  describe(position: string): Promise<JsonMembers | undefined>;
  /** The message for a position that is gone, if there is one. */
  ended(position: string): JsonMembers | undefined;
}

type Read = <T>(body: (requests: HeldRequests) => Promise<T> | T) => Promise<T>;
type Client = Omit<Viewer["context"], "transaction" | "nowMs">;

export function approvalsWatchPath(
  services: RequestServices & Viewer["services"] & Pick<CoreServices, "streams">,
  systems: () => readonly SystemBackend[],
): SystemPath {
  const { store, clock, timers } = services.dependencies;

  async function* follow(source: Source, signal: AbortSignal, budget: StreamBudget): AsyncGenerator<JsonMembers> {
    /** The value is false for a request that was not sent. */
    const known = new Map<string, boolean>();
    for (let poll = 0; !signal.aborted; poll++) {
      const queue = await source.positions();
      await budget.take(queue.length * POSITION_MS);
      const open = new Set(queue);
      for (const [position, wasSent] of known) {
        if (open.has(position)) continue;
        known.delete(position);
        budget.give(POSITION_BYTES);
        const message = wasSent && source.ended(position);
        if (message) yield message;
      }
      for (const position of queue.filter((each) => !known.has(each))) {
        budget.draw(POSITION_BYTES);
        await budget.take(REQUEST_MS);
        const request = await source.describe(position);
        known.set(position, request !== undefined);
        if (request !== undefined) yield { type: "request", request };
      }
      if (poll % POLLS_PER_BOOKMARK === 0) yield { type: "bookmark" };
      await sleep(timers, POLL_MS, signal);
    }
  }

  /** The client's groups are read again each time, since a membership may end while it watches. */
  function sourceOf(read: Read, client: Client, isOwn: boolean): Source {
    const entityId = requireEntity(client.bearer.identity).id;
    const describe = (id: string) =>
      read(async (requests) => {
        const [request, identity] = [requests.get(id), requests.identityOf(entityId)];
        if (request === undefined || identity === undefined) return undefined;
        const found = { requests, request };
        if (!isOwn && !isApproverOf(found, identity)) return undefined;
        const bearer = { ...client.bearer, identity };
        const context = { ...client, bearer, transaction: requests.tx, nowMs: requests.nowMs };
        const effect = await secretsEffect({ services, systems: systems(), context }, found, "brief");
        return { ...requestBody(found, systems()), ...effect };
      });
    if (isOwn) {
      return {
        positions: () =>
          read((requests) => requests.ofEntity(entityId).map((own) => `${own.id} ${requests.stateOf(own)}`)),
        describe: (position) => describe(position.slice(0, position.indexOf(" "))),
        ended: () => undefined,
      };
    }
    return {
      positions: () =>
        read((requests) => {
          const identity = requests.identityOf(entityId);
          return identity === undefined ? [] : requests.queueOf(identity);
        }),
      describe: (position) => describe(idAt(position)),
      ended: (position) => ({ type: "ended", id: idAt(position) }),
    };
  }

  return defineSystemPath({
    pattern: "approvals/watch",
    access: "authenticated",
    follows: "token",
    run: "effect",
    fields: {
      mine: {
        type: "bool",
        description: "Send the client's own requests instead, and each again when its state changes.",
        default: false,
      },
    },
    operations: {
      read: {
        summary: "Watch the requests that the client may approve.",
        handler: ({ account, bearer, namespace, request, recordRead }, fields) => {
          const withAccess = services.streams.admit({
            request: { ...request, namespace: namespace.path.slice(0, -1) },
            bearer,
          });
          const pacer = services.dependencies.budgets.pacer(account, {});
          const read: Read = (body) =>
            requestCommands(store, namespace, { deadlineMs: clock.monotonicMs() + READ_LIMIT_MS, pacer }).read(
              (transaction) => body(new HeldRequests(services, { transaction, nowMs: store.logTimeMs() }, namespace)),
            );
          const source = sourceOf(read, { bearer, request, recordRead }, fields.get("mine"));
          return services.streams.respond({
            account,
            authorize: () => withAccess(() => undefined),
            source: (signal, budget) => follow(source, signal, budget),
          });
        },
      },
    },
    synopsis: "The requests that the client may approve, as they begin and end.",
    description:
      "A WebSocket, or a response with one JSON object a line. It lists the open requests, and then reports each new and each " +
      "ended one within a second. It needs no rule of its own, and ends with the token.",
  });
}
