export const INCREMENT_FLAG = {
  increment: {
    kind: "string",
    alias: "i",
    value: "DURATION",
    help: "Requested lifetime from now. The server may grant less.",
  },
} as const;
