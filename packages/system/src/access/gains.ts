/** Says who gains with the restore of a policy or a mount, as far as the client could find that out itself. */
import type { CoreServices, Gain, RestoreReport, SystemContext } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import type { AclQuery } from "@strongroom/policy";
import { Candidates } from "./candidates.ts";
import { visitHolders } from "./holders.ts";
import { type Review, type ReviewServices, reviewOf } from "./review.ts";

const GAINS_MAX = 100;
const WHO_CAN = { path: "sys/policies/who-can", operation: "update", sudo: true } as const;

/** Collects the gains of one restore. Create it before the restore writes. */
export class Gains {
  readonly #services: ReviewServices;
  readonly #context: SystemContext;
  readonly #acl: ReturnType<CoreServices["policies"]["aclWith"]>;
  readonly #shown: Gain[] = [];
  #further = 0;
  #isPartial = false;

  constructor(services: ReviewServices, context: SystemContext) {
    this.#services = services;
    this.#context = context;
    this.#acl = services.policies.aclWith(context.transaction, context.token, context.bearer.identity, "write");
  }

  /** Reads in a transaction of its own, since the restore must not guard all that grants access. */
  async search(read: (review: Review) => Promise<void>): Promise<void> {
    const { namespace, request, pacer, nowMs } = this.#context;
    const commands = requestCommands(this.#services.dependencies.store, namespace, { ...request, pacer });
    await commands.read((transaction) => read(reviewOf(this.#services, { transaction, nowMs })));
  }

  /** Adds a gain if the client may make the request that shows it. */
  add(gain: Gain, shownBy: AclQuery): void {
    if (!this.#allows(shownBy)) return;
    if (this.#shown.length < GAINS_MAX) this.#shown.push(gain);
    else this.#further++;
  }

  /** Adds the entities, groups and roles that name a policy, and the number of tokens that do. */
  async addHoldersOf(policy: string): Promise<void> {
    if (!this.#allows(WHO_CAN)) return;
    const [{ namespace }, what] = [this.#context, `policy ${policy}`];
    await this.search(async (review) => {
      const among = await Candidates.ofPolicy(review, namespace, policy);
      let tokens = 0;
      await visitHolders(
        review,
        namespace,
        async ({ kind, name, policySets }) => {
          if (!policySets.some((names) => names.includes(policy))) return;
          if (kind === "token" || kind === "batch") tokens++;
          else this.add({ who: `${kind} ${name}`, what }, WHO_CAN);
        },
        { among },
      );
      if (tokens > 0) this.add({ who: tokens === 1 ? "1 token" : `${tokens} tokens`, what }, WHO_CAN);
    });
  }

  report(): Required<Pick<RestoreReport, "gains" | "warnings">> {
    const warnings = [
      ...(this.#further > 0 ? [`${this.#further} further gains are not listed.`] : []),
      ...(this.#isPartial ? ["Others may gain too, whom this token may not see."] : []),
    ];
    return { gains: this.#shown, warnings };
  }

  #allows(query: AclQuery): boolean {
    const isAllowed = this.#acl.check(query).outcome === "allowed";
    this.#isPartial ||= !isAllowed;
    return isAllowed;
  }
}
