/** `text` as a safe integer in plain decimal, without plus sign, leading zeros or blanks; otherwise `undefined`. */
export function parseInteger(text: string | undefined): number | undefined {
  if (text === undefined || text.length > 17 || !/^(?:0|-?[1-9][0-9]*)$/.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}
