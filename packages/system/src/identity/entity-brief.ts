/** The brief list of entities, from which a client can search all people by the names that it knows. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { type LogicalResponse, refused } from "@strongroom/logical";
import { authMountsOf, loginNamesOf } from "../clients/login-names.ts";
import { STEPS_OF_A_ROW } from "../policies/review.ts";
import { listPage } from "./identity-fields.ts";

/** The whole list is in memory before a page is cut from it. */
const ENTITIES_MAX = 100_000;
/** The memory of an entry besides its names. */
const ENTRY_BYTES = 256;

/** Reads all entities for each page. Throws `LogicalError`, and `BudgetError` if the client has no memory for them. */
export async function briefEntities(
  services: Pick<CoreServices, "budgets" | "identities" | "mounts">,
  context: SystemContext,
  page: { readonly after: string; readonly limit: number },
): Promise<LogicalResponse> {
  const { transaction: tx, namespace } = context;
  const mounts = authMountsOf({ services, tx }, namespace);
  const pacer = services.budgets.pacer(context);
  const memory = services.budgets.memoryOf(context);
  const briefs = new Map<string, JsonMembers>();
  try {
    for await (const entities of services.identities.entities.pages(tx)) {
      let bytes = 0;
      for (const entity of entities) {
        const { id, name, disabled } = entity;
        const logins = loginNamesOf(mounts, entity);
        briefs.set(id, { ...(disabled && { disabled }), logins, name });
        bytes += logins.reduce((sum, { length }) => sum + length, ENTRY_BYTES + name.length);
      }
      if (briefs.size > ENTITIES_MAX)
        throw refused(`"brief" lists at most ${ENTITIES_MAX} entities: list them without it`);
      memory.draw(bytes);
      await pacer.step(entities.length * STEPS_OF_A_ROW);
    }
    return await listPage([...briefs.keys()].sort(), page, (id) => briefs.get(id), ENTITIES_MAX);
  } finally {
    memory.release();
  }
}
