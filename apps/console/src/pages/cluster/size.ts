const UNITS = ["KiB", "MiB", "GiB", "TiB"];

export function sizeText(bytes: number): string {
  const index = Math.max(
    0,
    UNITS.findLastIndex((_unit, power) => bytes >= 1024 ** (power + 1)),
  );
  return `${(bytes / 1024 ** (index + 1)).toFixed(1)} ${UNITS[index]}`;
}
