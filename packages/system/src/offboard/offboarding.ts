/** What the steps of one offboarding share, and their access to the cluster within the request's deadline. */
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { innerRequest, PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import type { Commands } from "@strongroom/core/token";
import type { FieldSchemas } from "@strongroom/logical";
import { StrongroomError, utf8 } from "@strongroom/runtime";
import { type Review, type ReviewServices, reviewOf } from "../access/review.ts";
import { requireAuditAccess } from "../audit/audit-access.ts";
import { Report } from "./report.ts";

type Services = ReviewServices & Pick<CoreServices, "handle" | "streams">;

type Context = Omit<SystemContext, "transaction">;

export class Offboarding {
  readonly services: Services;
  readonly context: Context;
  readonly fields: FieldSchemas;
  readonly systems: readonly SystemBackend[];
  /** The request's namespace. */
  readonly within: Namespace;
  readonly commands: Commands;
  readonly report: Report;
  /** The errors of its requests, by their paths. */
  readonly failures: Map<string, string> = new Map();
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
  async request(
    operation: "update" | "delete",
    path: string,
    fields?: Readonly<Record<string, string>>,
  ): Promise<string> {
    const shared = innerRequest(this.context.request);
    const id = `${shared.id}.${++this.#requests}`;
    try {
      const body = fields && { body: utf8(JSON.stringify(fields)), contentType: "application/json" };
      const result = await this.services.handle({ ...shared, id, operation, path, query: new Map(), ...body });
      for (const warning of ("warnings" in result && result.warnings) || [])
        this.report.warnings.add(`${path}: ${warning}`);
      return "";
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      const isGated = error instanceof PermissionDeniedError && error.subcode === "approval_required";
      const target = [path, ...Object.entries(fields ?? {}).map((pair) => pair.join("="))].join(" ");
      const command = `strongroom ${operation === "delete" ? "delete" : "write -f"} -approval-reason=REASON ${target}`;
      const text = plainMessage(error);
      const failure = isGated ? `${text}. Ask for it with \`${command}\`, and then repeat` : text;
      this.failures.set(path, failure);
      return failure;
    }
  }
}
