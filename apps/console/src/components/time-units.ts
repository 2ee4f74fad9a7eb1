/** The units of a duration with their seconds, the largest first. */
export const UNITS = [
  ["day", 86_400],
  ["hour", 3600],
  ["minute", 60],
] as const;
