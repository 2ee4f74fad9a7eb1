/** The name as one segment of a row's path. `decodeURIComponent` restores it. */
export function segmentOf(name: string): string {
  return name.replace(/[%/\\\p{Cc}]/gu, encodeURIComponent).replace(/^\./, "%2E");
}
