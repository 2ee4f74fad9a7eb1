/**
 * A consumer that takes all secrets of a folder reports the folder too. It lacks each secret of the folder that it does not
 * report, such as one that was added after its start.
 */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { type ConsumerName, ReportPlace } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { Review } from "../access/review.ts";
import { type Consumed, type FoundReport, visitReports } from "./reports.ts";

type Services = Pick<CoreServices, "mounts">;
type Moment = Omit<Review, "services">;

/** The reports about a folder are stored like those about a secret in it with this name, which no secret can have. */
const OWN_NAME = ".";

/** Returns the name under which the reports about a folder are stored. `folder` is empty or ends in a slash. */
export function reportNameOf(folder: string): string {
  return folder + OWN_NAME;
}

/** Returns the folder that a report is about, or undefined if it is about a secret. */
export function folderOfReport({ name }: ReportPlace): string | undefined {
  const folder = parentOf(name);
  return name === reportNameOf(folder) ? folder : undefined;
}

/** Works like `visitReports`. For a secret, it also visits the reports about its folder. */
export async function visitWithFolders(
  services: Services,
  moment: Moment,
  consumed: Consumed,
  visit: (found: FoundReport) => void,
): Promise<void> {
  await visitReports(services, moment, consumed, visit);
  if (consumed.isSecret)
    await visitReports(services, moment, { ...consumed, name: reportNameOf(parentOf(consumed.name)) }, visit);
}

/** Lists the secrets of a folder with their whole names, also deleted ones. */
export async function secretsIn({ mounts }: Services, tx: Transaction, folder: Consumed): Promise<readonly string[]> {
  const storage = inNamespace(tx, folder.namespace, () => mounts.storage(tx, folder.mount));
  const names = (await folder.mount.backend.secretsIn?.(storage, folder.name)) ?? [];
  return names.map((name) => folder.name + name);
}

/** Returns a report without a version for each secret of `consumed` that a consumer of its folder does not report. It may be deleted. */
export async function* lackingReports(
  services: Services,
  { tx, pacer }: Moment,
  consumed: Consumed,
  { ofFolders, ofSecrets }: Readonly<Record<"ofFolders" | "ofSecrets", readonly FoundReport[]>>,
): AsyncGenerator<FoundReport> {
  const running = ofFolders.filter(({ state }) => state !== "stopped");
  const held = new Set<string>();
  for (const { place, report, state } of running.length === 0 ? [] : ofSecrets) {
    await pacer.step();
    if (state !== "stopped") held.add(idOf(place.name, place, report));
  }
  for (const [folder = "", reports] of Map.groupBy(running, ({ place }) => folderOfReport(place))) {
    const names = consumed.isSecret ? [consumed.name] : await secretsIn(services, tx, { ...consumed, name: folder });
    for (const { place, report, state } of reports) {
      const { unlisted, passedOn: _passedOn, ...rest } = report;
      for (const name of names) {
        await pacer.step();
        if (held.has(idOf(name, place, report)) || unlisted?.includes(name.slice(folder.length))) continue;
        yield { place: ReportPlace.of(name, place.identity, report), report: rest, state };
      }
    }
  }
}

function idOf(name: string, { identity }: ReportPlace, { host, instance, process }: ConsumerName): string {
  return JSON.stringify([name, identity, host, instance, process]);
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}
