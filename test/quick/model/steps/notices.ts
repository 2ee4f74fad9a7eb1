/** Steps that set the approvals webhook, and give it something to report. */

import { endOfNotices } from "../rules/access.ts";
import { boundsOf } from "../rules/origin.ts";
import { Violation } from "../violation.ts";
import { nameOf, type Part, type World } from "../world.ts";
import { Deliveries } from "./deliveries.ts";
import { requestAccess } from "./memberships.ts";
import { defineStep, SLOT, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

class Receiver implements Part {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  afterStep(): void {
    const { state, tally } = this.#world;
    const { outside } = this.#world.part(Deliveries);
    if (state.notices === undefined || outside.notices === 0) return;
    outside.notices = 0;
    const reason = endOfNotices(state, state.notices);
    if (reason !== undefined)
      throw new Violation(`the approvals webhook of ${nameOf(state.notices.owner)} is notified, but ${reason}`);
    tally.reached("the approvals webhook is notified");
  }
}

export const NOTICE_STEPS: readonly StepKind[] = [
  defineStep("set approvals webhook", {
    weight: 4,
    args: { slot: SLOT },
    async run(world, { slot }) {
      const [{ state }, owner, path] = [world, tokenIn(world, slot), `${world.home}sys/approvals/webhook`];
      const body = { webhook_url: world.part(Deliveries).outside.webhookUrl };
      if ((await world.ask("update", path, { token: owner.id, body })).result === undefined) return;
      state.notices = { owner, bounds: boundsOf(state, owner, path, "sudo"), isCutOff: false };
      world.part(Receiver);
    },
  }),
  defineStep("ask and withdraw", {
    weight: 8,
    args: { slot: SLOT },
    applies: ({ state }) => state.notices !== undefined,
    async run(world, { slot }) {
      const body = { accessor: await requestAccess(world, slot) };
      if (body.accessor !== undefined)
        await world.ask("update", `${world.home}sys/approvals/withdraw`, { token: tokenIn(world, slot).id, body });
    },
  }),
];
