/** `keys/:name/reservation`: keeps the name of a key that is still at the old server. */
import { definePath, invalid, type PathDefinition } from "@strongroom/logical";
import { IMPORTED_FROM } from "@strongroom/logical/bridge";
import { NAME, nameOf } from "../fields.ts";
import { RESERVATIONS } from "../keys/reservation-row.ts";

export const pathReservation: PathDefinition = definePath({
  pattern: "keys/:name/reservation",
  effect: { class: "setting", also: "keys/:name" },
  trash: { noun: "reservation" },
  sudo: true,
  rewrite: "never",
  fields: { name: NAME, imported_from: IMPORTED_FROM },
  operations: {
    read: RESERVATIONS.readOperation("Show the reservation.", nameOf, ({ from }) => ({ imported_from: from })),
    update: {
      summary: "Reserve the name. An existing reservation stays as it is.",
      handler: ({ storage }, _request, fields) => {
        const [name, from] = [nameOf(fields), fields.get("imported_from")];
        if (!from) throw invalid("missing imported_from");
        if (RESERVATIONS.read(storage, name) === undefined) RESERVATIONS.write(storage, name, { from });
        return { kind: "empty" };
      },
    },
    delete: RESERVATIONS.deleteOperation("Release the name. Its old ciphertexts no longer open here.", nameOf),
  },
  synopsis: "Reserves the name of a key that an import left out.",
  description:
    "A new key of that name would have the version numbers of the old one, and open none of its ciphertexts.",
});
