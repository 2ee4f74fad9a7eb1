/** Reports the secrets that an application uses, so that `strongroom consumers` lists it. */

import { valueDigest } from "@strongroom/json/digest";
import { LogicalService, Operation } from "@strongroom/proto";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import type { ProcessSlot } from "../session/process-slot.ts";
import { type HeldSecret, Reporter } from "../session/reporter.ts";
import type { Session } from "../session/session.ts";
import { onAbort } from "../transport/signals.ts";
import type { ConsumerName, DatabaseCredentials, JsonObject, Secret, WatchEvent } from "../types.ts";

/** Each read replaces what is reported for its path. */
export class Consumer {
  readonly #reporter: Reporter;
  /** The paths that each holder of several has reported. */
  readonly #paths = new WeakMap<object, readonly string[]>();

  constructor(session: Session, name: ConsumerName, { process, release }: ProcessSlot) {
    onAbort(session.context.closed, release);
    const sender = { ...name, process };
    session.caller.callAs(sender);
    this.#reporter = new Reporter(session, sender, async (path, data, options) => {
      const request = { operation: Operation.WRITE, path, body: utf8(JSON.stringify(data)) };
      const { body } = await session.call(LogicalService.method.execute, request, options);
      return (JSON.parse(fromUtf8(body)) as { data?: JsonObject }).data ?? {};
    });
    const followLogins = (): void => {
      onAbort(session.tokenReplaced, () => {
        this.#reporter.repeat();
        followLogins();
      });
    };
    followLogins();
  }

  /** A secret without data is one that the application was told is gone. */
  usesSecret(path: string, secret: Secret<unknown> | undefined): void {
    const { number: version, createdTime } = secret?.version ?? {};
    const held = secret?.data === undefined ? undefined : { path, version, time: createdTime?.toISOString() };
    this.#reporter.hold(this, path, held);
  }

  /** Takes an event of a watch with values. */
  usesEvent(mount: string, event: WatchEvent<unknown>): void {
    if (event.type !== "put" && event.type !== "delete") return;
    const [path, { version, data }] = [`${mount}/data/${event.path}`, event];
    if (event.type === "delete") this.#reporter.hold(this, path, undefined);
    else if (data !== undefined && version > 0) this.#reporter.hold(this, path, { path, version });
  }

  /** A `holder`, such as a pool, keeps its credential whatever else the application reads. Undefined releases it. */
  usesCredential(mount: string, role: string, data: DatabaseCredentials | undefined, holder: object = this): void {
    const path = `${mount.replace(/\/$/, "")}/static-creds/${role}`;
    const held = data && { path, username: data.username, digest: valueDigest(data.password || data.privateKey) };
    this.#reporter.hold(holder, path, held);
  }

  /** Replaces all that `holder` has reported. Of several reports of one path, the last one counts. */
  usesAll(holder: object, reports: readonly HeldSecret[]): void {
    const held = new Map(reports.map((report) => [report.path, report]));
    for (const path of new Set([...(this.#paths.get(holder) ?? []), ...held.keys()])) {
      this.#reporter.hold(holder, path, held.get(path));
    }
    this.#paths.set(holder, [...held.keys()]);
  }

  withdraw(): Promise<void> {
    return this.#reporter.close({ withdraw: true });
  }
}
