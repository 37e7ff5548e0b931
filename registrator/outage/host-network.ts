import { createSocket } from "node:dgram";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { errorCode } from "../../lib/errors.ts";
import { isBridged } from "../../lib/node/bridges.ts";

/**
 * The kernel's view of the containers that are attached to this machine's network. It stays available while Docker is
 * down.
 */
export interface HostNetwork {
	/** Returns whether an address is in the subnet of one of this machine's bridges. */
	isBridged(address: string): boolean;
	/**
	 * Returns the names of all interfaces. Each container on a bridge has its own interface, which disappears when the
	 * container stops.
	 */
	interfaces(): ReadonlySet<string>;
	/** Maps each MAC address that a bridge has recently seen to the interface on which it was seen. */
	interfacesByMac(): ReadonlyMap<string, string>;
	/** Prompts containers to send a packet, so that their bridges learn their MAC addresses. */
	probe(addresses: readonly string[]): Promise<void>;
	/** Returns the inodes of the listening TCP sockets by port. */
	listeners(): ReadonlyMap<number, readonly string[]>;
}

const interfacesDirectory = "/sys/class/net";
/** The size of the kernel's `struct __fdb_entry`, an entry in a bridge's forwarding table. */
const entryBytes = 16;
const discardPort = 9;
/** The value of the state column in /proc/net/tcp for a listening socket. */
const listenState = "0A";

export const hostNetwork: HostNetwork = {
	isBridged,
	interfaces: () => new Set(readdirSync(interfacesDirectory)),
	interfacesByMac: () => new Map(readdirSync(interfacesDirectory).flatMap(forwardingEntries)),
	probe,
	listeners() {
		const byPort = new Map<number, string[]>();
		for (const cells of ["/proc/net/tcp", "/proc/net/tcp6"].filter(existsSync).flatMap(listeningRows)) {
			// Column 1 is the local `address:port` in hexadecimal, and column 9 is the inode.
			const port = Number.parseInt(cells[1]?.split(":")[1] ?? "", 16);
			byPort.set(port, [...(byPort.get(port) ?? []), cells[9] ?? ""]);
		}
		return byPort;
	},
};

/**
 * Reads the forwarding table of a bridge. Returns no entries if the interface is not a bridge, or if it changes while
 * it is being read.
 */
export function forwardingEntries(bridge: string): (readonly [mac: string, port: string])[] {
	const directory = `${interfacesDirectory}/${bridge}`;

	try {
		const readPortNumber = (port: string) => Number(readFileSync(`${directory}/brif/${port}/port_no`, "utf8"));
		const ports = new Map(readdirSync(`${directory}/brif`).map((port) => [readPortNumber(port), port]));
		return parseForwardingTable(readFileSync(`${directory}/brforward`), ports);
	} catch (error) {
		if (["ENOENT", "ENOTDIR", "ENODEV", "EINVAL"].includes(errorCode(error) ?? "")) return [];
		throw error;
	}
}

/**
 * Parses a bridge's binary forwarding table. Each entry has the MAC address in bytes 0 to 5, and the low and high bytes
 * of the bridge port's number at offsets 6 and 12. `ports` maps these numbers to interface names.
 */
export function parseForwardingTable(table: Buffer, ports: ReadonlyMap<number, string>) {
	const entries: (readonly [mac: string, port: string])[] = [];

	for (let offset = 0; offset + entryBytes <= table.length; offset += entryBytes) {
		const mac = table.toString("hex", offset, offset + 6).replace(/..(?!$)/g, "$&:");
		const port = ports.get(table.readUInt8(offset + 6) + 256 * table.readUInt8(offset + 12));
		if (port !== undefined) entries.push([mac, port]);
	}
	return entries;
}

/**
 * Sends an empty datagram to each address. The container's kernel replies with ARP or ICMP, from which the bridge
 * learns its MAC address. Errors in sending are ignored; the bridge then simply does not learn that address.
 */
async function probe(addresses: readonly string[]): Promise<void> {
	const socket = createSocket("udp4");
	const failure = new Promise<never>((_, reject) => socket.on("error", reject));
	const sent = addresses.map((address) => new Promise((resolve) => socket.send("", discardPort, address, resolve)));

	await Promise.race([Promise.all(sent), failure]).finally(() => socket.close());
}

/**
 * Reads the listening sockets from a table in /proc. The kernel lists them first, so reading stops before the many
 * connections of a busy machine.
 */
function listeningRows(path: string): string[][] {
	const file = openSync(path, "r");
	const buffer = Buffer.alloc(4096);

	try {
		for (let text = ""; ; ) {
			const length = readSync(file, buffer);
			text += buffer.toString("latin1", 0, length);

			// Skip the heading, and the last line, which may be incomplete.
			const complete = text.split("\n").slice(1, -1);
			const rows = complete.map((row) => row.trim().split(/ +/));
			const listening = rows.filter((cells) => cells[3] === listenState);
			if (length === 0 || listening.length < rows.length) return listening;
		}
	} finally {
		closeSync(file);
	}
}
