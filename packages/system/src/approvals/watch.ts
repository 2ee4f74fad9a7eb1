/** `sys/approvals/watch`: the open requests that name a group of the client, as they come and go. */
import { type CoreServices, defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import type { JsonMembers } from "@strongroom/core/request";
import type { StreamBudget } from "@strongroom/core/streams";
import { sleep } from "@strongroom/runtime";
import { requireEntity } from "./checks.ts";
import { mayApprove } from "./decisions.ts";
import { HeldRequests, type RequestServices } from "./held-requests.ts";
import { requestBody } from "./request-body.ts";
import { idAt } from "./request-rows.ts";

const POLL_MS = 1_000;
const POLLS_PER_BOOKMARK = 5;
const READ_LIMIT_MS = 10_000;
/** The memory and the time for one position of a queue, and the time to describe one request. */
const POSITION_BYTES = 128;
const POSITION_MS = 0.001;
const REQUEST_MS = 0.2;

type Read = <T>(body: (requests: HeldRequests) => Promise<T> | T) => Promise<T>;

export function approvalsWatchPath(
  services: RequestServices & Pick<CoreServices, "dependencies" | "streams">,
  systems: () => readonly SystemBackend[],
): SystemPath {
  const { store, clock, timers } = services.dependencies;

  async function* follow(
    read: Read,
    entityId: string,
    signal: AbortSignal,
    budget: StreamBudget,
  ): AsyncGenerator<JsonMembers> {
    /** The value is false for a request that was not sent. */
    const known = new Map<string, boolean>();
    for (let poll = 0; !signal.aborted; poll++) {
      const queue = await read((requests) => {
        const identity = requests.identityOf(entityId);
        return identity === undefined ? [] : requests.queueOf(identity);
      });
      await budget.take(queue.length * POSITION_MS);
      const open = new Set(queue);
      for (const [position, wasSent] of known) {
        if (open.has(position)) continue;
        known.delete(position);
        budget.give(POSITION_BYTES);
        if (wasSent) yield { type: "ended", id: idAt(position) };
      }
      for (const position of queue.filter((each) => !known.has(each))) {
        budget.draw(POSITION_BYTES);
        await budget.take(REQUEST_MS);
        const request = await read((requests) => {
          const [held, identity] = [requests.get(idAt(position)), requests.identityOf(entityId)];
          if (held === undefined || identity === undefined || requests.isFrom(held, identity)) return undefined;
          // The membership is checked again, since it may have ended after the queue was listed.
          return mayApprove(held, identity) ? requestBody({ requests, request: held }, systems()) : undefined;
        });
        known.set(position, request !== undefined);
        if (request !== undefined) yield { type: "request", request };
      }
      if (poll % POLLS_PER_BOOKMARK === 0) yield { type: "bookmark" };
      await sleep(timers, POLL_MS, signal);
    }
  }

  return defineSystemPath({
    pattern: "approvals/watch",
    access: "authenticated",
    follows: "token",
    run: "effect",
    fields: {},
    operations: {
      read: {
        summary: "Watch the requests that the client may approve.",
        handler: ({ account, bearer, namespace, request }) => {
          const { id } = requireEntity(bearer.identity);
          const withAccess = services.streams.admit({
            request: { ...request, namespace: namespace.path.slice(0, -1) },
            bearer,
          });
          const pacer = services.dependencies.budgets.pacer(account, {});
          const read: Read = (body) =>
            requestCommands(store, namespace, { deadlineMs: clock.monotonicMs() + READ_LIMIT_MS, pacer }).read(
              (transaction) => body(new HeldRequests(services, { transaction, nowMs: store.logTimeMs() }, namespace)),
            );
          return services.streams.respond({
            account,
            authorize: () => withAccess(() => undefined),
            source: (signal, budget) => follow(read, id, signal, budget),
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
