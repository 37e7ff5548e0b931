import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { SocketAddress } from "node:net";
import { endianness } from "node:os";
import { isPortOpen } from "./is-port-open.ts";

/** The value of the state column for a listening TCP socket in `/proc/net/tcp`. */
const listenState = "0A";

/**
 * Returns whether a program listens on a port at one of this machine's addresses, or at any address if `host` is
 * undefined. It reads Linux's socket tables instead of trying to bind the port, because binding would break an agent
 * that starts at the same moment. On other systems it tries to connect, which detects only TCP ports.
 */
export async function hasListener(host: string | undefined, port: number, protocol: "tcp" | "udp"): Promise<boolean> {
	const tables = [`/proc/net/${protocol}`, `/proc/net/${protocol}6`].filter((path) => existsSync(path));
	if (tables.length === 0) return protocol === "tcp" && isPortOpen(host ?? "127.0.0.1", port);

	const text = (await Promise.all(tables.map((path) => readFile(path, "latin1")))).join("");
	// A socket that is bound to a wildcard address also listens on `host`.
	const matchingAddresses = host?.includes(":") ? [host, "::"] : [host, `::ffff:${host}`, "0.0.0.0", "::"];

	// A row looks like `0: 0100007F:2134 00000000:0000 0A ...`: row number, local address and port, remote address,
	// state.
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
