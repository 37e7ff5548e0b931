import { existsSync, readFileSync } from "node:fs";
import { endianness } from "node:os";

// Node omits interfaces without a carrier, such as a bridge without containers, so these functions read the kernel's
// tables.

interface KernelRoute {
	readonly device: string;
	readonly network: number;
	readonly mask: number;
}

/** Returns whether this machine routes an IPv4 address to one of its container bridges. */
export function isBridged(address: string): boolean {
	return createBridgeCheck()(address);
}

/**
 * Returns a version of `isBridged` for the current routes. It reads each file only once, so it can be called for every
 * packet.
 */
export function createBridgeCheck(): (address: string) => boolean {
	const routes = readRoutes();
	const bridges = new Map<string, boolean>();

	return (address) => {
		const device = deviceFor(address, routes);
		if (device === undefined) return false;

		const leadsOutside = routes.some((route) => route.device === device && route.mask === 0);
		if (!bridges.has(device)) bridges.set(device, existsSync(`/sys/class/net/${device}/bridge`));
		return !leadsOutside && bridges.get(device) === true;
	};
}

/** Returns the address of Docker's default bridge, to which `host-gateway` resolves. */
export function gatewayAddress(): string | undefined {
	if (!existsSync("/proc/net/fib_trie")) return undefined;
	const routes = readRoutes();
	const own = readFileSync("/proc/net/fib_trie", "utf8").match(/[\d.]+(?=\s+\/32 host LOCAL)/g);
	return own?.find((address) => deviceFor(address, routes) === "docker0");
}

function deviceFor(address: string, routes: readonly KernelRoute[]): string | undefined {
	if (!/^(?:\d+\.){3}\d+$/.test(address)) return undefined;
	const number = Buffer.from(address.split(".").map(Number)).readUInt32BE();
	return routes.find(({ network, mask }) => (number & mask) >>> 0 === network)?.device;
}

/** Reads the kernel's IPv4 routes, longest prefix first. */
function readRoutes(): readonly KernelRoute[] {
	const parseHex = (hex = "") => Buffer.from(hex, "hex")[`readUInt32${endianness()}`]();
	const rows = readFileSync("/proc/net/route", "utf8").trim().split("\n").slice(1);
	return rows
		.map((row) => row.split("\t"))
		.map((cells) => ({ device: cells[0] ?? "", network: parseHex(cells[1]), mask: parseHex(cells[7]) }))
		.sort((a, b) => b.mask - a.mask);
}
