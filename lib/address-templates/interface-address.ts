import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { formatIpAddress, parseIpAddress } from "../net/ip-address.ts";

/** An address on one of this machine's network interfaces. */
export interface InterfaceAddress {
	/** The name of the interface, such as `eth0`. */
	readonly name: string;
	readonly version: 4 | 6;
	/** The address as a number of 32 or 128 bits. */
	readonly value: bigint;
	readonly prefixLength: number;
	/** Flags of the interface: `up`, `broadcast`, `loopback`, `point-to-point`, `multicast`, `running`. */
	readonly flags: readonly string[];
	/** Whether the interface has the default route. */
	readonly isDefault: boolean;
}

/** The netdevice(7) flags that templates can refer to. */
const flagBits: readonly (readonly [string, number])[] = [
	["up", 0x1],
	["broadcast", 0x2],
	["loopback", 0x8],
	["point-to-point", 0x10],
	["multicast", 0x1000],
];

/**
 * The flags to assume on systems without /sys: `up` and `loopback`, or `up`, `broadcast` and `multicast`. `up` is safe
 * to assume, because Node lists only interfaces that are up and running.
 */
const defaultLoopbackFlags = 0x9;
const defaultInterfaceFlags = 0x1003;

/**
 * The sort index for interfaces that are missing from /sys, as in some network namespaces. They are sorted last and
 * keep Node's order, which is also the kernel's.
 */
const unknownInterfaceIndex = Number.MAX_SAFE_INTEGER;

/** Returns every address of every interface that is up, in the kernel's order of interfaces. */
export function interfaceAddresses(): InterfaceAddress[] {
	const defaultName = defaultInterface();
	return Object.entries(networkInterfaces())
		.map(([name, entries = []]) => ({
			name,
			entries,
			index: Number(readSysfs(name, "ifindex")) || unknownInterfaceIndex,
		}))
		.sort((one, other) => one.index - other.index)
		.flatMap(({ name, entries }) => {
			const isLoopback = entries.some(({ internal }) => internal);
			const bits = Number(readSysfs(name, "flags")) || (isLoopback ? defaultLoopbackFlags : defaultInterfaceFlags);
			const flags = flagBits
				.filter(([, bit]) => (bits & bit) !== 0)
				.map(([flag]) => flag)
				.concat("running");

			return entries.map((entry) => {
				const fullLength = entry.family === "IPv4" ? 32 : 128;
				const prefixLength = Number(entry.cidr?.split("/")[1] ?? fullLength);
				return { ...parseBareAddress(entry.address, prefixLength), name, flags, isDefault: name === defaultName };
			});
		});
}

/**
 * Parses an IP address into the fields that do not depend on an interface. A zone (`%eth0`) is ignored, and an invalid
 * address becomes 0.0.0.0.
 */
export function parseBareAddress(
	text: string,
	prefixLength: number,
): Pick<InterfaceAddress, "version" | "value" | "prefixLength"> {
	const { version, bytes } = parseIpAddress(text.split("%")[0] ?? "") ?? { version: 4, bytes: new Uint8Array(4) };
	return { version, value: [...bytes].reduce((value, byte) => value * 256n + BigInt(byte), 0n), prefixLength };
}

/** Returns an address as text, such as `10.0.0.1`. */
export function formatInterfaceAddress({ version, value }: Pick<InterfaceAddress, "version" | "value">): string {
	const length = version === 4 ? 4 : 16;
	const bytes = Uint8Array.from({ length }, (_, index) => Number((value >> BigInt(8 * (length - 1 - index))) & 0xffn));
	return formatIpAddress({ version, bytes });
}

/** Returns the name of the interface that has the default route, or an empty string if there is none. */
function defaultInterface(): string {
	return process.platform === "darwin"
		? parseMacDefaultInterface(runMacRouteCommand())
		: parseLinuxDefaultInterface(readOrEmpty("/proc/net/route"));
}

/** Returns the interface of the first default route (destination 0) in /proc/net/route; see proc(5). */
function parseLinuxDefaultInterface(routes: string): string {
	for (const line of routes.split("\n").slice(1)) {
		const [name = "", destination, , flags] = line.split("\t");
		const isGateway = (Number.parseInt(flags ?? "0", 16) & 0x2) !== 0;
		if (destination === "00000000" && isGateway) return name;
	}
	return "";
}

/** Returns the interface from the output of `route -n get default`, which has a line such as `interface: en0`. */
export function parseMacDefaultInterface(output: string): string {
	return /^\s*interface:\s*(\S+)/m.exec(output)?.[1] ?? "";
}

function runMacRouteCommand(): string {
	return spawnSync("/sbin/route", ["-n", "get", "default"], { encoding: "utf8", timeout: 1_000 }).stdout ?? "";
}

/**
 * Reads an attribute of an interface from /sys, or returns "0" if it is missing. An alias (`eth0:1`) uses its parent's.
 */
function readSysfs(name: string, file: string): string {
	return readOrEmpty(`/sys/class/net/${name.split(":")[0]}/${file}`).trim() || "0";
}

function readOrEmpty(path: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return "";
	}
}
