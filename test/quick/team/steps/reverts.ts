/** The step that undoes a change of the log, whether or not it is the last one. */

import { Violation } from "../../model/violation.ts";
import { logOf } from "../log.ts";
import { defineStep, INDEX, PERSON, pick, type StepKind } from "./step.ts";

const WRITES = ["create", "update", "patch", "revert"];

export const REVERT_STEP: StepKind = defineStep(
  "revert",
  5,
  { who: PERSON, secret: INDEX, change: INDEX },
  async (team, args) => {
    const { ledger } = team;
    const chosen = team.pick(args.secret, ({ versions }) =>
      versions.values().some(({ change }) => change !== undefined),
    );
    if (!chosen?.hasVersions) return "skipped";
    const numbers = [...chosen.versions].flatMap(([number, { change }]) => (change === undefined ? [] : number));
    const number = pick([...numbers.slice(-1), ...numbers.slice(-2)], args.change) ?? 0;
    const { change } = chosen.versions.get(number) ?? {};
    const logged = (await logOf(team, chosen.name)).find(({ secrets: [first] }) => {
      return first?.version === number && WRITES.includes(first.operation);
    });
    const written = [...ledger.secrets.values(), ...ledger.trash].flatMap((secret) =>
      [...secret.versions].flatMap(([at, version]) => (version.change === change ? { secret, at, version } : [])),
    );
    // Without a row, the server cannot know that the previous version was deleted at that time.
    const isUnclear = written.some(
      ({ secret, at, version }) => !version.replaced && secret.versions.get(at - 1)?.state === "live",
    );
    if (logged === undefined || isUnclear) return "skipped";
    return await team.attempt({
      who: team.present(args.who),
      names: written.map(({ secret }) => secret.name),
      text: `kv revert ${logged.id}  (version ${number} of ${chosen.name})`,
      operation: "update",
      path: "sys/revert",
      body: { change: logged.id },
      apply() {
        for (const { secret, at, version } of written) {
          if (ledger.secrets.get(secret.name) !== secret || secret.current !== at || version.state !== "live")
            throw new Violation(`a revert has undone a later change of ${secret.name}`);
          if (version.replaced === undefined) version.state = "deleted";
          else secret.write(version.replaced);
        }
      },
    });
  },
);
