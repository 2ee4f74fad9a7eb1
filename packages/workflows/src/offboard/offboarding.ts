/** The parts of an offboarding's report that the command and the console word alike. */
import type { OffboardingReport as Report } from "../responses.ts";

/** The states of the grants that do not have the client's origin. */
const OF_OTHERS = ["stays", "unowned"];

export function offboardedText({ client }: Report): string {
  const ended = client.kind === "token" ? `the token ${client.name} is revoked` : `${client.name} cannot log in`;
  return `Ended: ${ended}, and nothing with its origin works.`;
}

/** Leaves out what the list "Review" shows. */
export function ownAccess({ standing, grants }: Report): Pick<Report, "standing" | "grants"> {
  return {
    standing: standing.filter((each) => each.has_owner),
    grants: grants.filter(({ state }) => !OF_OTHERS.includes(state)),
  };
}

/** Returns the sentences below the list "Replace": what else the client could read, and what was not searched. */
export function coverageLines({ readable, not_searched: gaps }: Report): readonly string[] {
  const { count, complete } = readable;
  const further = `${complete ? "" : "at least "}${count} further ${count === 1 ? "secret" : "secrets"}`;
  return [
    ...(count > 0 || !complete ? [`The client could read ${further}.`] : []),
    ...gaps.map((gap) => `Not searched: ${gap}.`),
  ];
}
