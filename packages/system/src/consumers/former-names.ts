/** Finds the reports of programs that still use a name which a secret has had. */
import type { CoreServices } from "@strongroom/core/endpoint";
import { SecretHistory, type Stay } from "@strongroom/core/history";
import { isSameVersion } from "@strongroom/logical";
import type { Review } from "../access/review.ts";
import {
  type Consumed,
  covers,
  currentVersionOf,
  dataPrefixOf,
  type FoundReport,
  pathOf,
  visitReports,
} from "./reports.ts";

type Services = Pick<CoreServices, "identities" | "mounts">;
type Moment = Omit<Review, "services">;

export interface MovedReport extends FoundReport {
  /** The secret under its present name. */
  readonly secret: Consumed;
  /** The name that the report has. */
  readonly former: Consumed;
  /** True if no other secret has that name now. */
  readonly isVacant: boolean;
}

/** A report lies in its mount, so it follows a move of the mount by itself. */
export async function movedReports(
  services: Services,
  moment: Moment,
  asked: Consumed,
): Promise<readonly MovedReport[]> {
  const { tx, nowMs } = moment;
  const history = new SecretHistory(services, tx, asked.namespace);
  const start = asked.mount.info.path + asked.dataPrefix;
  const folder = asked.name === "" ? "" : asked.name.replace(/\/?$/, "/");
  const found: MovedReport[] = [];
  for await (const path of asked.isSecret ? [start + asked.name] : history.movedBelow(start + folder)) {
    const secret = { ...asked, name: path.slice(start.length), isSecret: true };
    if (path.endsWith("/") || !covers(asked, secret.name)) continue;
    const seen = new Set([pathOf(secret)]);
    for (const stay of (await history.pathsOf(path)).slice(1)) {
      const former = secretDuring(services, moment, secret, stay);
      if (former === undefined || seen.has(pathOf(former))) continue;
      seen.add(pathOf(former));
      const successor = currentVersionOf(services, tx, former, nowMs);
      // A copy whose original is gone was moved by hand.
      if (stay.isCopy && successor !== undefined) break;
      await visitReports(services, moment, former, (each) => {
        const { held, reportedMs } = each.report;
        const isOfSuccessor = (held.timeMs ?? 0) > stay.untilMs || isSameVersion(held, successor);
        if (reportedMs < stay.untilMs || !isOfSuccessor)
          found.push({ ...each, secret, former, isVacant: successor === undefined });
      });
    }
  }
  return found;
}

/** Undefined if the mount was disabled, with its reports. */
function secretDuring({ mounts }: Services, { tx }: Moment, secret: Consumed, stay: Stay): Consumed | undefined {
  const mount = stay.mount && mounts.all(tx, "read").enabled(stay.mount.uuid);
  const dataPrefix = mount && dataPrefixOf(mount);
  if (mount === undefined || dataPrefix === undefined) return undefined;
  const below = stay.path.slice(stay.mount?.path.length);
  // The mount may have had no versions then.
  return { ...secret, mount, dataPrefix, name: below.startsWith(dataPrefix) ? below.slice(dataPrefix.length) : below };
}
