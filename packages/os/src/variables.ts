/** Environment variables as this system reads them. Windows ignores the case of their names. */
import { loadsCode, loadsCodeOnWindows } from "@strongroom/variables";
import { SYSTEM } from "./name.ts";

/** Returns the same text for all names of one variable. */
export function variableKey(name: string): string {
  return SYSTEM === "windows" ? name.toUpperCase() : name;
}

/** Returns each variable once, with the last of its names and values. */
export function distinctVariables<Value>(variables: Iterable<readonly [string, Value]>): Map<string, Value> {
  return new Map(new Map(Array.from(variables, (entry) => [variableKey(entry[0]), entry])).values());
}

/** Returns the variables of all environments. A later one replaces those of an earlier one. */
export function mergeEnvironments(...environments: readonly NodeJS.ProcessEnv[]): NodeJS.ProcessEnv {
  return Object.fromEntries(distinctVariables(environments.flatMap((each) => Object.entries(each))));
}

/** True if a program on this system may run code that the variable's value chooses. */
export function loadsCodeHere(name: string, value: string): boolean {
  return SYSTEM === "windows" ? loadsCodeOnWindows(name, value) : loadsCode(name, value);
}
