/** What the steps of one offboarding share, and their access to the cluster within the request's deadline. */
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { type CoreResult, innerRequest, PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import type { Commands } from "@strongroom/core/token";
import type { FieldSchemas } from "@strongroom/logical";
import { assert, present, StrongroomError, utf8 } from "@strongroom/runtime";
import { type Review, type ReviewServices, reviewOf } from "../access/review.ts";
import { requireAuditAccess } from "../audit/audit-access.ts";
import { MAX_WRITES } from "../batch/batch-write.ts";
import { Report } from "./report.ts";

type Services = ReviewServices & Pick<CoreServices, "handle" | "streams">;

type Context = Omit<SystemContext, "transaction">;

/** A request that an offboarding makes with the caller's token. */
interface Step {
  readonly operation: "update" | "delete";
  readonly path: string;
  readonly body?: Readonly<Record<string, string | boolean>> | undefined;
}

interface Prospect {
  readonly refusal: string;
  readonly needs_approval?: boolean;
}

export class Offboarding {
  readonly services: Services;
  readonly context: Context;
  readonly fields: FieldSchemas;
  readonly systems: readonly SystemBackend[];
  /** The request's namespace. */
  readonly within: Namespace;
  readonly commands: Commands;
  readonly report: Report;
  /** The errors that its requests have had, or in a plan would have, by their paths. */
  readonly failures: Map<string, string> = new Map();
  /** For a plan: the caller's own token would have ended by now. */
  hasLostToken = false;
  #requests = 0;

  constructor(services: Services, context: Context, fields: FieldSchemas, systems: readonly SystemBackend[] = []) {
    this.services = services;
    this.context = context;
    this.fields = fields;
    this.systems = systems;
    this.within = context.namespace;
    this.commands = requestCommands(services.dependencies.store, context.namespace, {
      ...context.request,
      pacer: context.pacer,
    });
    this.report = new Report(context.namespace);
  }

  nowMs(): number {
    return this.services.dependencies.store.logTimeMs();
  }

  /** The monotonic time at which half of the request's remaining time is used. A step that can wait ends then. */
  halfwayMs(): number {
    return (this.services.dependencies.clock.monotonicMs() + this.context.request.deadlineMs) / 2;
  }

  /** True if the caller may search the audit trail. */
  maySearch(): boolean {
    try {
      requireAuditAccess(this.services, this.context, this.fields);
      return true;
    } catch (error) {
      if (error instanceof StrongroomError && error.code === "permission_denied") return false;
      throw error;
    }
  }

  /** Reads a state at least as new as this call. */
  review<T>(read: (review: Review) => Promise<T> | T): Promise<T> {
    return this.commands.read((transaction) => read(reviewOf(this.services, { transaction, nowMs: this.nowMs() })));
  }

  /**
   * Makes a request with the caller's token, which is authorized and audited like any other. Returns its error, or "". The
   * error only explains: the state afterwards decides whether something is left.
   */
  async request(operation: Step["operation"], path: string, body?: Step["body"]): Promise<string> {
    try {
      const result = await this.#send(operation, path, body);
      for (const warning of ("warnings" in result && result.warnings) || [])
        this.report.warnings.add(`${path}: ${warning}`);
      return "";
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      const isGated = error instanceof PermissionDeniedError && error.subcode === "approval_required";
      const text = plainMessage(error);
      const failure = isGated ? withRemedy(text, { operation, path, body }) : text;
      this.failures.set(path, failure);
      return failure;
    }
  }

  /** For a plan: adds the errors that these requests would have to `failures`. */
  async foresee(steps: readonly Step[]): Promise<void> {
    for (const [step, { refusal, needs_approval: isGated }] of await this.prospects(steps)) {
      if (this.hasLostToken) this.failures.set(step.path, "the token of this request would have ended");
      else if (refusal !== "") this.failures.set(step.path, refusal);
      else if (isGated) this.failures.set(step.path, withRemedy("it needs an approval", step));
    }
  }

  /** Asks `sys/request-plan` about requests of the caller. */
  async prospects(steps: readonly Step[]): Promise<ReadonlyMap<Step, Prospect>> {
    const prospects = new Map<Step, Prospect>();
    for (let at = 0; at < steps.length; at += MAX_WRITES) {
      const requests = steps.slice(at, at + MAX_WRITES);
      const result = await this.#send("update", "sys/request-plan", { requests });
      assert(result.kind === "data", "the plan of requests has data");
      const { results } = result.data as unknown as { readonly results: readonly Prospect[] };
      for (const [index, step] of requests.entries())
        prospects.set(step, present(results[index], "each planned request has a result"));
    }
    return prospects;
  }

  #send(operation: Step["operation"], path: string, fields: object | undefined): Promise<CoreResult> {
    const shared = innerRequest(this.context.request);
    const id = `${shared.id}.${++this.#requests}`;
    const body = fields && { body: utf8(JSON.stringify(fields)), contentType: "application/json" };
    return this.services.handle({ ...shared, id, operation, path, query: new Map(), ...body });
  }
}

/** An offboarding cannot wait for the approval of a step. */
function withRemedy(text: string, { operation, path, body = {} }: Step): string {
  const target = [path, ...Object.entries(body).map((pair) => pair.join("="))].join(" ");
  const command = `strongroom ${operation === "delete" ? "delete" : "write -f"} -approval-reason=REASON ${target}`;
  return `${text}. Ask for it with \`${command}\`, and then repeat`;
}
