/** Says from when to when a restore is possible. */

/** The times are whole seconds within the window, so that `-until` takes them as they are. */
export function windowText(from: string, to: string): string {
  const text = (seconds: number): string => new Date(seconds * 1000).toISOString().replace(".000", "");
  const first = Math.ceil(Date.parse(from) / 1000);
  return `${text(first)} to ${text(Math.max(first, Math.floor(Date.parse(to) / 1000)))}`;
}
