import { existsSync, readFileSync } from "node:fs";
import { endianness } from "node:os";

// Finds the network bridges that containers are attached to. These functions read Linux's routing tables, because
// `os.networkInterfaces()` omits interfaces without a carrier, such as a bridge that has no containers yet.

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
 * Returns a function that works like `isBridged`, using the routes at the time of this call. It caches what it reads
 * from the kernel, so it is fast enough to call for every packet.
 */
export function createBridgeCheck(): (address: string) => boolean {
	const routes = readRoutes();
	const isBridgeByDevice = new Map<string, boolean>();

	return (address) => {
		const device = findRouteDevice(address, routes);
		if (device === undefined) return false;

		// A bridge with the default route is the machine's uplink, not a container network.
		const hasDefaultRoute = routes.some((route) => route.device === device && route.mask === 0);
		if (!isBridgeByDevice.has(device)) isBridgeByDevice.set(device, existsSync(`/sys/class/net/${device}/bridge`));
		return !hasDefaultRoute && isBridgeByDevice.get(device) === true;
	};
}

/** Returns the address of Docker's default bridge, to which `host-gateway` resolves. */
export function gatewayAddress(): string | undefined {
	if (!existsSync("/proc/net/fib_trie")) return undefined;
	const routes = readRoutes();
	return readLocalAddresses().find((address) => findRouteDevice(address, routes) === "docker0");
}

/** Returns the container bridge to which an IPv4 address is routed, and this machine's address in that subnet. */
export function findBridge(address: string): { readonly name: string; readonly gateway: string } | undefined {
	if (!isBridged(address)) return undefined;

	const routes = readRoutes();
	const route = findRoute(address, routes);
	const gateway = readLocalAddresses().find((each) => findRoute(each, routes) === route);
	return route === undefined || gateway === undefined ? undefined : { name: route.device, gateway };
}

function readLocalAddresses(): readonly string[] {
	return readFileSync("/proc/net/fib_trie", "utf8").match(/[\d.]+(?=\s+\/32 host LOCAL)/g) ?? [];
}

function findRouteDevice(address: string, routes: readonly KernelRoute[]): string | undefined {
	return findRoute(address, routes)?.device;
}

/** Returns the most specific route that matches an IPv4 address. */
function findRoute(address: string, routes: readonly KernelRoute[]): KernelRoute | undefined {
	if (!/^(?:\d+\.){3}\d+$/.test(address)) return undefined;
	const number = Buffer.from(address.split(".").map(Number)).readUInt32BE();
	return routes.find(({ network, mask }) => (number & mask) >>> 0 === network);
}

/** Reads the kernel's IPv4 routes, longest prefix first. */
function readRoutes(): readonly KernelRoute[] {
	// The kernel prints addresses as hex in the machine's byte order.
	const parseHex = (hex = "") => Buffer.from(hex, "hex")[`readUInt32${endianness()}`]();
	const rows = readFileSync("/proc/net/route", "utf8").trim().split("\n").slice(1);
	return rows
		.map((row) => row.split("\t"))
		.map((cells) => ({ device: cells[0] ?? "", network: parseHex(cells[1]), mask: parseHex(cells[7]) }))
		.sort((a, b) => b.mask - a.mask);
}
