import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { SocketAddress } from "node:net";
import { endianness } from "node:os";
import { isOpen } from "./is-open.ts";

const listenState = "0A";

/**
 * Returns whether a program listens on a port at one of this machine's addresses, or at any address if `host` is
 * undefined. It does not try to bind the port, because that would break an agent that starts at the same moment.
 * Without Linux's socket tables, it detects only TCP ports.
 */
export async function hasListener(host: string | undefined, port: number, protocol: "tcp" | "udp"): Promise<boolean> {
	const tables = [`/proc/net/${protocol}`, `/proc/net/${protocol}6`].filter((path) => existsSync(path));
	if (tables.length === 0) return protocol === "tcp" && isOpen(host ?? "127.0.0.1", port);

	const text = (await Promise.all(tables.map((path) => readFile(path, "latin1")))).join("");
	const matchingAddresses = host?.includes(":") ? [host, "::"] : [host, `::ffff:${host}`, "0.0.0.0", "::"];
	return [...text.matchAll(/^ *\d+: (\w+):(\w+) \S+ (\w+)/gm)].some(
		([, address = "", hexPort = "", state]) =>
			Number.parseInt(hexPort, 16) === port &&
			(protocol === "udp" || state === listenState) &&
			(host === undefined || matchingAddresses.includes(parseTableAddress(address))),
	);
}

/** Parses an address from the socket tables, which print 32-bit words in the CPU's byte order. */
function parseTableAddress(hex: string): string {
	const bytes = Buffer.from(hex, "hex");
	if (endianness() === "LE") bytes.swap32();
	if (bytes.length === 4) return bytes.join(".");
	return new SocketAddress({ address: bytes.toString("hex").replace(/.{4}(?!$)/g, "$&:"), family: "ipv6" }).address;
}
