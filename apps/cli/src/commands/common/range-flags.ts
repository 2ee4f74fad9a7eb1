/** The options that select a part of a list. */
export const RANGE_FLAGS = {
  after: { kind: "string", value: "NAME", help: "Show only names after this one." },
  limit: { kind: "integer", help: "Maximum number of names to show.", default: "all" },
} as const;
