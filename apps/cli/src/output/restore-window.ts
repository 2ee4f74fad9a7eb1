/** Says from when to when a restore is possible. */

/** The times are whole seconds within the window, so that `-until` takes them as they are. */
export function windowText(from: string, to: string): string {
  const text = (seconds: number): string => new Date(seconds * 1000).toISOString().replace(".000", "");
  const [first, last] = [Math.ceil(Date.parse(from) / 1000), Math.floor(Date.parse(to) / 1000)];
  return first <= last
    ? `${text(first)} to ${text(last)}`
    : `${new Date(from).toISOString()} to ${new Date(to).toISOString()}`;
}
