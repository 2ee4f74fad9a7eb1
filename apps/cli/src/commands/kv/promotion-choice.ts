/** Finds out which keys a person wants to promote. The command never chooses one itself. */
import { noteOf, type Offer, replaces } from "@strongroom/workflows/promote";
import { LocalError } from "../../errors.ts";
import { nameOf } from "../../http/kv-path.ts";
import { confirm } from "../../input/question.ts";
import type { Terminal } from "../../input/terminal.ts";
import { counted } from "../../output/counted.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { offersNamed, type Plan } from "./promotion-plan.ts";

export interface Wishes {
  readonly key: readonly string[];
  readonly missing: boolean;
  readonly force: boolean;
  readonly create: boolean;
  readonly yes: boolean;
}

const UNSEEN_NAMED = 3;

/** Returns the keys that the flags choose. Throws `LocalError` for one that cannot be promoted as it is. */
export function chosenByFlags(plan: Plan, { key, missing, force }: Wishes): readonly Offer[] {
  const named = new Set(offersNamed(plan, key));
  const refused = force ? undefined : [...named].find(needsForce);
  if (refused !== undefined) throw new LocalError(withoutControls(refusalOf(plan, refused)));
  const chosen = plan.offers.filter((offer) => named.has(offer) || (missing && offer.state === "missing"));
  if (plan.areFolders && plan.unseen.length > 0 && chosen.length > named.size)
    throw new LocalError(`Nothing was changed. ${unseenText(plan)} Name the keys with -key.`);
  return chosen;
}

export function unseenText({ unseen }: Plan): string {
  const names = withoutControls(unseen.slice(0, UNSEEN_NAMED).join(", "));
  const more = unseen.length > UNSEEN_NAMED ? ` and ${unseen.length - UNSEEN_NAMED} more` : "";
  return `Your token cannot see the keys of ${names}${more}, so it cannot tell which variables are missing.`;
}

/** Returns the keys to promote, after any questions. Throws `LocalError` if an answer is needed, and there is no terminal. */
export async function decide(
  terminal: Terminal,
  plan: Plan,
  { wishes, chosen }: { readonly wishes: Wishes; readonly chosen: readonly Offer[] },
): Promise<readonly Offer[]> {
  const isNamed = wishes.key.length > 0 || wishes.missing;
  const asks = !wishes.yes && terminal.ask !== undefined;
  if ((isNamed ? chosen : plan.offers).length === 0) return [];
  if (!isNamed && !asks)
    throw new LocalError("Nothing was changed. Name each key with -key, or give -missing for all missing ones.");
  const to = withoutControls(nameOf(plan.to));
  requireTarget(terminal, plan, wishes);
  if (plan.isNew && !wishes.create) await confirm(terminal, { question: `${to} does not exist. Create it?` });
  if (!isNamed) return askForEach(terminal, plan, wishes);
  if (asks) await confirm(terminal, { question: `Promote ${counted(chosen.length, "key")} to ${to}?` });
  else if (!wishes.yes) throw new LocalError("Nothing was changed. Without a terminal, confirm with -yes.");
  return chosen;
}

/** Throws `LocalError` if the target does not exist, -create is missing, and the command will not ask for a confirmation. */
export function requireTarget(terminal: Terminal, plan: Plan, { create, yes }: Wishes): void {
  if (!plan.isNew || create || (!yes && terminal.ask !== undefined)) return;
  const to = withoutControls(nameOf(plan.to));
  throw new LocalError(`Nothing was changed, because ${to} does not exist. If the name is right, add -create.`);
}

async function askForEach(terminal: Terminal, plan: Plan, { force }: Wishes): Promise<readonly Offer[]> {
  const chosen: Offer[] = [];
  for (const offer of plan.offers.filter((each) => force || !needsForce(each))) {
    const [verb, note] = [replaces(offer) ? "Replace" : "Add", noteOf(offer)];
    const question = `${verb} ${JSON.stringify(offer.key)} in ${nameOf(plan.to)}${offer.name}${note && ` (${note})`}?`;
    const answer = await terminal.ask?.(`${withoutControls(question)} [y/N]: `);
    if (answer === undefined) throw new LocalError("Nothing was changed: the input has ended without an answer.");
    if (/^y(?:es)?$/i.test(answer.trim())) chosen.push(offer);
  }
  return chosen;
}

function needsForce({ state }: Offer): boolean {
  return state === "deleted" || state === "elsewhere";
}

function refusalOf({ to }: Plan, offer: Offer): string {
  const secret = nameOf(to) + offer.name;
  if (offer.state !== "elsewhere")
    return `Nothing was changed, because ${secret} is deleted. Restore it with kv undelete or trash restore, or add -force to create it with only the chosen keys.`;
  return `Nothing was changed. Beside ${secret}, ${noteOf(offer)} already, and run refuses a folder that sets a variable twice. Change that key, or add -force.`;
}
