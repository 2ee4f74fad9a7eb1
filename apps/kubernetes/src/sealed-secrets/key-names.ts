/** Where the keys of another controller are kept. All versions of a transit key have one size, so each size has a key. */
export const IMPORTED_BITS: readonly number[] = [4096, 3072, 2048];

export function importedKeyName(name: string, bits: number): string {
  return `${name}-imported-${bits}`;
}
