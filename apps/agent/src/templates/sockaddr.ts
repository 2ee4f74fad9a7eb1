/** `sockaddr`, which selects addresses of this machine with an expression in the language of go-sockaddr. */
import { isIPv4 } from "node:net";
import { LINK_LOCAL_NETWORKS, type LocalNetwork, localNetwork, PRIVATE_NETWORKS } from "@strongroom/network";
import { type Budget, Networks } from "@strongroom/runtime";
import {
  type Call,
  FunctionError,
  type Functions,
  fn,
  parseTemplate,
  renderText,
  Struct,
  TemplateError,
  type TemplateFunction,
  type Value,
  variadic,
} from "@strongroom/template";
import { Pattern } from "@strongroom/template/regexp";

interface Facts {
  readonly name: string;
  readonly address: string;
  readonly netmask: string;
  readonly maskBits: number;
  readonly isDefault: boolean;
}

/** One address of one interface. */
class Address extends Struct {
  readonly facts: Facts;

  constructor(facts: Facts) {
    super("IfAddr", { Name: facts.name });
    this.facts = facts;
  }
}

type Test = (facts: Facts) => boolean;
type All = Call<readonly Address[]>;

/** Reading the interfaces counts as this many steps. */
const LOOKUP_STEPS = 100;
const LOOPBACK = ["127.0.0.0/8", "::1"];
/** With the loopback and link-local networks, those that RFC 6890 calls not forwardable. */
const RESERVED = ["0.0.0.0/8", "192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4", "2001:db8::/32"];
const NOT_FORWARDABLE = [...LOOPBACK, ...LINK_LOCAL_NETWORKS, ...RESERVED];

const isPrivate = within(PRIVATE_NETWORKS);
const isForwardable = not(within(NOT_FORWARDABLE));
const isPublic: Test = (facts) => isForwardable(facts) && !isPrivate(facts);

const FLAGS: Readonly<Record<string, Test>> = {
  up: () => true,
  down: () => false,
  forwardable: isForwardable,
  loopback: within(LOOPBACK),
  "link-local unicast": within(LINK_LOCAL_NETWORKS),
  "global unicast": not(within([...LOOPBACK, ...LINK_LOCAL_NETWORKS])),
};

const RFCS: Readonly<Record<string, Test>> = {
  1918: within(["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]),
  4193: within(["fc00::/7"]),
  6598: within(["100.64.0.0/10"]),
  6890: within([...PRIVATE_NETWORKS, ...NOT_FORWARDABLE]),
};

const TYPES: Readonly<Record<string, Test>> = {
  ip: () => true,
  ipv4: ({ address }) => isIPv4(address),
  ipv6: ({ address }) => !isIPv4(address),
};

const SELECTORS: Readonly<Record<string, (given: string, budget: Budget) => Test>> = {
  address: (given, budget) => matching(new Pattern(given, budget), cidrOf),
  name: (given, budget) => matching(new Pattern(given, budget), ({ name }) => name),
  network: (given) => within(given.split("|")),
  size: (given) => (facts) => given.split("|").includes(String(facts.maskBits)),
  type: (given) => some(named(TYPES, given, "type")),
  rfc: (given) => some(named(RFCS, given, "RFC")),
  rfcs: (given) => some(named(RFCS, given, "RFC")),
  flag: (given) => every(named(FLAGS, given, "flag")),
  flags: (given) => every(named(FLAGS, given, "flag")),
};

const ATTRIBUTES: Readonly<Record<string, (facts: Facts) => string>> = {
  address: ({ address }) => address,
  name: ({ name }) => name,
  string: cidrOf,
  type: ({ address }) => (isIPv4(address) ? "IPv4" : "IPv6"),
  netmask: ({ netmask }) => netmask,
  mask_bits: ({ maskBits }) => String(maskBits),
};

/** Each gives the value by which addresses are sorted in ascending order. */
const SORT_KEYS: Readonly<Record<string, (facts: Facts) => string | number>> = {
  address: ({ address }) => sortable(address),
  default: ({ isDefault }) => Number(!isDefault),
  name: ({ name }) => name,
  private: (facts) => Number(!isPrivate(facts)),
  size: ({ maskBits }) => maskBits,
  type: ({ address }) => Number(!isIPv4(address)),
};

const FUNCTIONS: Functions<readonly Address[]> = {
  GetAllInterfaces: fn([], ({ context }: All) => context),
  GetDefaultInterfaces: fn([], ({ context }: All) => only(context, ({ isDefault }) => isDefault)),
  GetPrivateInterfaces: fn([], ({ context }: All) => sorted(only(context, isPrivate), "default,type,size")),
  GetPublicInterfaces: fn([], ({ context }: All) => sorted(only(context, isPublic), "default,type,size")),
  GetPrivateIP: fn([], ({ context }: All) => texts(only(context, isPrivate), "default,type,size")[0] ?? ""),
  GetPublicIP: fn([], ({ context }: All) => texts(only(context, isPublic), "default,type,size")[0] ?? ""),
  GetPrivateIPs: fn([], ({ context }: All) => texts(only(context, isPrivate), "type,size").join(" ")),
  GetPublicIPs: fn([], ({ context }: All) => texts(only(context, isPublic), "type,size").join(" ")),
  GetInterfaceIP: fn(["string"], ({ budget, context }: All, name) => {
    return texts(only(context, every([selector("name", name, budget), isForwardable])), "type,size")[0] ?? "";
  }),
  GetInterfaceIPs: fn(["string"], ({ budget, context }: All, name) =>
    texts(only(context, selector("name", name, budget)), "type,size").join(" "),
  ),
  include: fn(["string", "string", "list"], ({ budget }, by, given, list) => only(list, selector(by, given, budget))),
  exclude: fn(["string", "string", "list"], ({ budget }, by, given, list) =>
    only(list, not(selector(by, given, budget))),
  ),
  sort: fn(["string", "list"], (_call, keys, list) => sorted(list, keys)),
  unique: fn(["string", "list"], (_call, name, list) => {
    const values = attributes(list, name);
    return list.filter((_, index) => values[index] !== values[index - 1]);
  }),
  limit: fn(["int", "list"], (_call, count, list) => list.slice(0, Math.max(0, Number(count)))),
  offset: fn(["int", "list"], (_call, count, list) => list.slice(Number(count))),
  attr: fn(["string", "list"], (_call, name, list) => attributes(list, name)[0] ?? ""),
  join: fn(["string", "string", "list"], ({ budget }, name, separator, list) => {
    budget.spend(0, separator.length * list.length);
    return attributes(list, name).join(separator);
  }),
};

/** Returns the function. Its arguments, joined by spaces, are one action of a template of its own. */
export function sockaddrFunction(network: () => LocalNetwork = localNetwork): TemplateFunction {
  return variadic([], "string", ({ budget }, ...words) => {
    const source = `{{ ${words.join(" ")} }}`;
    budget.spend(LOOKUP_STEPS + source.length);
    const all = addressesOf(network());
    const unknownFunction = (): string => `it has only the functions ${Object.keys(FUNCTIONS).join(", ")}`;
    try {
      return renderText(parseTemplate(source, { functions: FUNCTIONS, unknownFunction }), all, {
        context: all,
        budget,
      });
    } catch (error) {
      throw error instanceof TemplateError ? new FunctionError(error.reason) : error;
    }
  });
}

function addressesOf({ interfaces, defaultInterface }: LocalNetwork): Address[] {
  return Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, netmask, cidr }) => {
      const maskBits = Number(cidr?.split("/")[1] ?? (isIPv4(address) ? 32 : 128));
      return new Address({ name, address, netmask, maskBits, isDefault: name === defaultInterface });
    }),
  );
}

function factsOf(value: Value): Facts {
  if (value instanceof Address) return value.facts;
  throw new FunctionError("the list must come from a function such as GetAllInterfaces");
}

function only(list: readonly Value[], test: Test): Value[] {
  return list.filter((value) => test(factsOf(value)));
}

function sorted(list: readonly Value[], keys: string): Value[] {
  const orders = keys.split(",").map((given) => {
    const key = given.trim();
    return { sign: key.startsWith("-") ? -1 : 1, of: lookUp(SORT_KEYS, key.replace(/^[+-]/, ""), "sort key") };
  });
  return list.toSorted((a, b) => {
    const order = orders.find(({ of }) => of(factsOf(a)) !== of(factsOf(b)));
    return order === undefined ? 0 : order.sign * (order.of(factsOf(a)) < order.of(factsOf(b)) ? -1 : 1);
  });
}

function texts(list: readonly Value[], sortKeys: string): string[] {
  return attributes(sorted(list, sortKeys), "address");
}

function attributes(list: readonly Value[], name: string): string[] {
  return list.map(factsOf).map(lookUp(ATTRIBUTES, name, "attribute"));
}

function selector(by: string, given: string, budget: Budget): Test {
  return lookUp(SELECTORS, by, "selector")(given, budget);
}

function named(tests: Readonly<Record<string, Test>>, names: string, what: string): Test[] {
  return names.split("|").map((name) => lookUp(tests, name, what));
}

function lookUp<T>(table: Readonly<Record<string, T>>, name: string, what: string): T {
  const key = name.toLowerCase();
  const found = Object.hasOwn(table, key) ? table[key] : undefined;
  if (found === undefined) throw new FunctionError(`the ${what} must be one of ${Object.keys(table).join(", ")}`);
  return found;
}

function within(blocks: readonly string[]): Test {
  const networks = Networks.parse(blocks);
  if (networks === undefined) throw new FunctionError("a network must have a form such as 10.0.0.0/8");
  return ({ address }) => networks.covers(address);
}

function matching(pattern: Pattern, text: (facts: Facts) => string): Test {
  return (facts) => pattern.test(text(facts));
}

function not(test: Test): Test {
  return (facts) => !test(facts);
}

function some(tests: readonly Test[]): Test {
  return (facts) => tests.some((test) => test(facts));
}

function every(tests: readonly Test[]): Test {
  return (facts) => tests.every((test) => test(facts));
}

/** An address that is alone in its network has no prefix length. */
function cidrOf({ address, maskBits }: Facts): string {
  return maskBits === (isIPv4(address) ? 32 : 128) ? address : `${address}/${maskBits}`;
}

/** Returns a text that sorts as the address's number does, with IPv4 first. */
function sortable(address: string): string {
  const padded = (groups: readonly string[]): string => groups.map((group) => group.padStart(4, "0")).join("");
  if (isIPv4(address)) return `4${padded(address.split("."))}`;
  const [head = "", tail = ""] = address.split("::").map((half) => padded(half.split(":")));
  return `6${head}${tail.padStart(32 - head.length, "0")}`;
}
