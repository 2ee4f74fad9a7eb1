/** The name of a key that an import left at the old server. Only the bridge and a restore make a key under it. */
import { NamedRows } from "@strongroom/logical";

export interface Reservation {
  /** The value of `imported_from`. */
  readonly from: string;
  /** The bridge has made the key. It makes none again after a deletion. */
  readonly taken?: true;
  /** What the last comparison with the old server found wrong. */
  readonly obstacle?: string;
}

export const RESERVATIONS: NamedRows<Reservation> = new NamedRows({
  folder: "reserved/",
  noun: "reservation",
  format: 1,
  cached: true,
});
