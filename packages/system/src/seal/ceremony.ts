/** `sys/ceremony` and `sys/ceremony/:id`: the ceremonies in which custodians give their shares, to watch them. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { memberName } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { invalid } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { CeremonyView } from "@strongroom/seal";
import { ceremonyBody } from "./ceremony-body.ts";

const WAIT_SECONDS_MAX = 60;

export function ceremoniesPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { operations } = dependencies.seal;
  return defineSystemPath({
    pattern: "ceremony",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the running ceremonies.",
        handler: async () => ({
          kind: "data",
          data: { ceremonies: (await operations.running()).map(ceremonyBody) },
        }),
      },
    },
    synopsis: "Show the running ceremonies.",
    description: "Unseals, rekeys and generations of a root token, with the ids under which they can be watched.",
  });
}

export function ceremonyPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { seal, clock } = dependencies;
  return defineSystemPath({
    pattern: "ceremony/:id",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {
      id: { type: "string", description: "The ceremony's id, as its start or its first share returned it." },
      after: { type: "int", description: "Wait until the ceremony has a later revision than this.", default: 0 },
      wait: {
        type: "duration",
        description: `Longest time to wait for it, ${WAIT_SECONDS_MAX} seconds at most.`,
        default: 0,
      },
    },
    operations: {
      read: {
        summary: "Show a ceremony, or wait for its next change.",
        handler: async (context, fields) => {
          const id = present(fields.get("id"), "the pattern has it");
          const after = fields.get("after");
          const wait = fields.get("wait");
          if (after < 0) throw invalid("after must not be negative");
          const waitMs = Math.min(wait, WAIT_SECONDS_MAX) * 1000;
          const deadlineMs = Math.min(context.request.deadlineMs, clock.monotonicMs() + waitMs);
          const { signal } = context.request;
          for (;;) {
            const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
            const view = await unlessAborted(seal.operations.look({ id }, after, leftMs), signal);
            if (view === undefined) return { kind: "not-found" };
            const due = view.revision > after || view.endedMs > 0 || clock.monotonicMs() >= deadlineMs;
            if (due) return { kind: "data", data: { ...ceremonyBody(view), ...(await namesOf(dependencies, view)) } };
          }
        },
      },
    },
    synopsis: "Show one ceremony.",
    description:
      "Shows what is being approved, who has given a share, and the end. The id is known to those who started the ceremony or " +
      "gave a share, so it takes no token, and works while the cluster is sealed. The same is available as a WebSocket at " +
      "sys/ceremony/:id/watch.",
  });
}

export function ceremonyWatchPath(): SystemPath {
  return defineSystemPath({
    pattern: "ceremony/:id/watch",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: { id: { type: "string", description: "The ceremony's id." } },
    operations: {
      read: {
        summary: "Watch a ceremony over a WebSocket.",
        handler: () => {
          throw invalid("this endpoint is a WebSocket; use sys/ceremony/:id without one");
        },
      },
    },
    synopsis: "Watch a ceremony over a WebSocket.",
    description: "Sends the response of sys/ceremony/:id at once and after each change, and closes after the last one.",
  });
}

/** The names that custodians recognize: the cluster's, and after an unseal those of the members. */
async function namesOf({ seal, cluster }: CoreServices["dependencies"], view: CeremonyView): Promise<JsonMembers> {
  const { clusterName = "" } = await seal.status();
  const { opened = [] } = view.result;
  if (view.kind !== "unseal" || opened.length === 0) return { cluster_name: clusterName };
  const members = (await cluster.status()).members.map((member) => ({
    name: memberName(member),
    online: member.online,
    sealed: !opened.includes(member.nodeId),
  }));
  return { cluster_name: clusterName, members };
}

/** Undefined as soon as the client has gone. */
async function unlessAborted<T>(result: Promise<T>, signal: AbortSignal | undefined): Promise<T | undefined> {
  if (signal === undefined) return result;
  const gone = Promise.withResolvers<undefined>();
  const abort = (): void => gone.resolve(undefined);
  if (signal.aborted) abort();
  signal.addEventListener("abort", abort, { once: true });
  try {
    return await Promise.race([result, gone.promise]);
  } finally {
    signal.removeEventListener("abort", abort);
  }
}
