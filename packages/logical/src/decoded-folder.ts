/** Walks over many rows, whose decoded values a worker may keep for the next walk. */
import type { AgeSurvey } from "./expiring.ts";

export interface DecodedFolder<T> {
  readonly folder: string;
  /** `name` is the row's path below the folder. It must give the same values in each walk of a folder. */
  decode(bytes: Uint8Array, name: string): T;
  /** Estimates the memory of a value that keeps only a part of its row. */
  bytesOf?(value: T): number;
}

export type WalkedStorage = AgeSurvey["storage"] & {
  /** Yields the values below a folder, at any depth, and pauses between pages. They must not be changed. It guards nothing. */
  pages<T>(folder: DecodedFolder<T>): AsyncIterable<readonly T[]>;
};
