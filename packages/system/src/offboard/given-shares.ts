/** The shares that a client has given. They are found by their origin, since a folder or a holder can have a new name by now. */
import { inNamespaceAsync, isOpen } from "@strongroom/core/common";
import { type Client, isCreatorOf } from "../access/client.ts";
import type { Review } from "../access/review.ts";
import { currentHolder } from "../shares/share-holders.ts";
import { foldersBelow, keyOfShare } from "../shares/share-list.ts";
import type { Offboarding } from "./offboarding.ts";

export const SHARES_PATH = "sys/shares/";

export async function reportShares({ report, within }: Offboarding, review: Review, client: Client): Promise<void> {
  const { services, tx } = review;
  for (const namespace of [within, ...services.namespaces.tree(tx, "read").descendants(within)].filter(isOpen)) {
    await tx.pacer.step();
    await inNamespaceAsync(tx, namespace, async () => {
      for (const place of foldersBelow(review, "")) {
        for (const share of await services.shares.at(tx, place)) {
          await tx.pacer.step();
          if (!isCreatorOf(services, client, share.origin?.creator, namespace.id)) continue;
          const holder = currentHolder(review, share.holder);
          if (holder.state === "deleted") continue;
          const name = report.pathOf(namespace, SHARES_PATH + keyOfShare(place.mount, share, holder));
          report.review(
            { kind: "access", name, detail: `given to ${holder.name}: check that they should keep it` },
            "stays",
          );
        }
      }
    });
  }
}
