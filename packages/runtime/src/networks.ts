/**
 * The networks from which a token, a secret id, a user or a new node may connect: CIDR blocks (RFC 4632 §3.1, RFC 4291
 * §2.3) and single addresses, IPv4 and IPv6. They are compared with the socket's peer.
 */
import { BlockList, isIP, SocketAddress } from "node:net";

const MAX_NETWORKS = 256;

interface Block {
  readonly address: string;
  readonly family: "ipv4" | "ipv6";
  readonly bits: number;
}

export class Networks {
  /** Most lists are empty, and a `BlockList` is a native object that takes microseconds to create. */
  static readonly #EMPTY = new Networks([]);
  /** The networks as written by the client, and as stored. */
  readonly texts: readonly string[];
  readonly #blocks = new BlockList();
  /** Each network on its own, made by the first call of `covers`. */
  #each: readonly (Block & { readonly members: BlockList })[] | undefined;

  private constructor(texts: readonly string[]) {
    this.texts = texts;
  }

  /** Undefined if one of `texts` is no network, or if there are too many. */
  static parse(texts: readonly string[]): Networks | undefined {
    if (texts.length > MAX_NETWORKS) return undefined;
    if (texts.length === 0) return Networks.#EMPTY;
    const networks = new Networks(texts);
    return texts.every((text) => networks.#add(text)) ? networks : undefined;
  }

  /** True if one of the networks contains `address`, or if there are none. IPv4 may be mapped into IPv6. */
  admit(address: string): boolean {
    if (this.texts.length === 0) return true;
    const plain = plainAddress(address);
    const family = isIP(plain);
    return family !== 0 && this.#blocks.check(plain, family === 4 ? "ipv4" : "ipv6");
  }

  /** True if one of the networks contains all of the network `text`, or if there are none. */
  covers(text: string): boolean {
    if (this.texts.length === 0) return true;
    const { address, family, bits } = blockOf(text);
    if (isIP(address) === 0) return false;
    const start = new SocketAddress({ address, family });
    this.#each ??= this.texts.map(blockOf).map((block) => {
      const members = new BlockList();
      members.addSubnet(block.address, block.bits, block.family);
      return { ...block, members };
    });
    return this.#each.some((own) => own.family === family && own.bits <= bits && own.members.check(start));
  }

  #add(text: string): boolean {
    if (!/^[^/]*(?:\/(?:0|[1-9][0-9]{0,2}))?$/.test(text)) return false;
    const { address, family, bits } = blockOf(text);
    if (isIP(address) === 0 || bits > (family === "ipv4" ? 32 : 128)) return false;
    if (text.includes("/")) this.#blocks.addSubnet(address, bits, family);
    else this.#blocks.addAddress(address, family);
    return true;
  }
}

function blockOf(text: string): Block {
  const [given = "", digits] = text.split("/");
  const address = plainAddress(given);
  const family = isIP(address) === 4 ? "ipv4" : "ipv6";
  return { address, family, bits: Number(digits ?? (family === "ipv4" ? 32 : 128)) };
}

/** Removes a zone, and the IPv6 form around IPv4 (RFC 4291 §2.5.5.2). */
function plainAddress(address: string): string {
  return address.replace(/%.*/s, "").replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");
}
