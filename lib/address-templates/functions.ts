import { attributes, compareNetworkSize, operations } from "./attributes.ts";
import { formatInterfaceAddress, type InterfaceAddress } from "./interface-address.ts";
import { isForwardable, isInAny, rfcNetworks } from "./networks.ts";

/** A value in a pipeline: a list of addresses or, at the end, possibly a string. */
export type PipeValue = readonly InterfaceAddress[] | string;

/**
 * A function in the template language. It receives its arguments first and the piped input last. On bad input it throws
 * an `Error` that says what is wrong and what was expected.
 */
export interface TemplateFunction {
	/** Number of arguments that it expects, not counting the piped input. */
	readonly arity: number;
	/** Set if the function starts a pipeline with the machine's addresses. Other functions use the piped input. */
	readonly isSource?: true;
	readonly run: (args: readonly string[], addresses: readonly InterfaceAddress[]) => PipeValue;
}

/** A selector of `include` and `exclude`, such as `"network"`. It turns its argument into a predicate for addresses. */
type Selector = (text: string) => (address: InterfaceAddress) => boolean;

/** Looks up a name, ignoring case and surrounding whitespace. `kind` describes the name in the error message. */
function lookUp<Value>(table: Readonly<Record<string, Value>>, text: string, kind: string): Value {
	const key = text.trim().toLowerCase();
	const found = Object.hasOwn(table, key) ? table[key] : undefined;
	if (found === undefined) throw new Error(`${kind} "${text}" is not one of ${Object.keys(table).join(", ")}`);
	return found;
}

function compilePattern(text: string): RegExp {
	try {
		return new RegExp(text);
	} catch {
		throw new Error(`"${text}" is not a valid regular expression`);
	}
}

/** The flags that `include "flags"` can test. As in go-sockaddr, `down` matches every interface. */
const flagTests: Readonly<Record<string, (address: InterfaceAddress) => boolean>> = {
	broadcast: (address) => address.flags.includes("broadcast"),
	down: () => true,
	forwardable: isForwardable,
	"global unicast": (address) =>
		!isInAny(address, ["127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::1", "fe80::/10", "ff00::/8"]),
	"interface-local multicast": (address) => isInAny(address, ["ff01::/16"]),
	"link-local multicast": (address) => isInAny(address, ["224.0.0.0/24", "ff02::/16"]),
	"link-local unicast": (address) => isInAny(address, ["169.254.0.0/16", "fe80::/10"]),
	loopback: (address) => address.flags.includes("loopback") || isInAny(address, ["127.0.0.0/8", "::1"]),
	multicast: (address) => address.flags.includes("multicast") || isInAny(address, ["224.0.0.0/4", "ff00::/8"]),
	"point-to-point": (address) => address.flags.includes("point-to-point"),
	unspecified: (address) => isInAny(address, ["0.0.0.0", "::"]),
	up: (address) => address.flags.includes("up"),
};

/** The flags that describe an interface. The others describe an address. */
const interfaceFlags = new Set(["broadcast", "down", "loopback", "multicast", "point-to-point", "up"]);

/**
 * Returns a filter for flags. An address matches if it has all of the given interface flags, or any one of the other
 * flags. This mirrors the effect of go-sockaddr's bit mask.
 */
function selectByFlags(text: string): (address: InterfaceAddress) => boolean {
	const requested = text
		.split("|")
		.map((name) => ({ name: name.trim().toLowerCase(), has: lookUp(flagTests, name, "flag") }));
	const forInterface = requested.filter(({ name }) => interfaceFlags.has(name));
	const forAddress = requested.filter(({ name }) => !interfaceFlags.has(name));

	return (address) => {
		const hasAllInterfaceFlags = forInterface.length > 0 && forInterface.every(({ has }) => has(address));
		return hasAllInterfaceFlags || forAddress.some(({ has }) => has(address));
	};
}

const selectors: Readonly<Record<string, Selector>> = {
	address: (text) => {
		const matcher = compilePattern(text);
		return (address) => matcher.test(attributes["string"]?.(address) ?? "");
	},
	flag: selectByFlags,
	flags: selectByFlags,
	name: (text) => {
		const matcher = compilePattern(text);
		return ({ name }) => matcher.test(name);
	},
	network: (text) => (address) => isInAny(address, text.split("|")),
	port: (text) => {
		const matcher = compilePattern(text);
		return (address) => matcher.test(attributes["port"]?.(address) ?? "");
	},
	rfc: (text) => {
		const networks = text.split("|").flatMap((number) => lookUp(rfcNetworks, number, "RFC"));
		return (address) => isInAny(address, networks);
	},
	rfcs: (text) => selectors["rfc"]?.(text) ?? (() => false),
	size: (text) => {
		if (!/^\d{1,3}$/.test(text)) throw new Error(`size "${text}" is not a prefix length such as 24`);
		return ({ prefixLength }) => prefixLength === Number(text);
	},
	type: (text) => {
		const versions = text
			.split("|")
			.flatMap((name) => lookUp({ ip: [4, 6], ipv4: [4], ipv6: [6], unix: [] }, name, "type"));
		return ({ version }) => versions.includes(version);
	},
};

type Compare = (one: InterfaceAddress, other: InterfaceAddress) => number;

const compareValues = (one: bigint | string | number, other: bigint | string | number) =>
	one < other ? -1 : one > other ? 1 : 0;

const isPrivate = (address: InterfaceAddress) => isInAny(address, rfcNetworks["6890"] ?? []);

/** The criteria of `sort`, in ascending order. `default` and `private` put the matching addresses first. */
const comparisons: Readonly<Record<string, Compare>> = {
	address: (one, other) => (one.version === other.version ? compareValues(one.value, other.value) : 0),
	default: (one, other) => Number(other.isDefault) - Number(one.isDefault),
	name: (one, other) => compareValues(one.name, other.name),
	port: () => 0,
	private: (one, other) => Number(isPrivate(other)) - Number(isPrivate(one)),
	size: compareNetworkSize,
	type: (one, other) => one.version - other.version,
};

/**
 * Sorts by a list of criteria such as `default,-type,+size`. The first criterion on which two addresses differ decides
 * their order.
 */
function sortAddresses(text: string, addresses: readonly InterfaceAddress[]): InterfaceAddress[] {
	const clauses = text.split(",").map((clause): Compare => {
		const [, sign, name = ""] = /^\s*([+-]?)(.*?)\s*$/.exec(clause) ?? [];
		const compare = lookUp(comparisons, name, "order");
		return sign === "-" ? (one, other) => -compare(one, other) : compare;
	});

	return [...addresses].sort((one, other) => {
		for (const compare of clauses) {
			const result = compare(one, other);
			if (result !== 0) return result;
		}
		return 0;
	});
}

/** Implements `include` (`isIncluded` is true) and `exclude`. The arguments are the selector's name and its value. */
function filterAddresses(
	args: readonly string[],
	addresses: readonly InterfaceAddress[],
	isIncluded: boolean,
): InterfaceAddress[] {
	const [selectorName = "", text = ""] = args;
	const matcher = lookUp(selectors, selectorName, "selector")(text);
	return addresses.filter((address) => matcher(address) === isIncluded);
}

/**
 * Returns the forwardable addresses of interfaces that are up: either the private ones (RFC 6890) or the public ones.
 * The interface with the default route comes first.
 */
function forwardableAddresses(addresses: readonly InterfaceAddress[], scope: "private" | "public"): InterfaceAddress[] {
	const usable = addresses.filter((address) => isForwardable(address) && address.flags.includes("up"));
	const wantsPrivate = scope === "private";
	return sortAddresses("default,type,size", usable).filter((address) => isPrivate(address) === wantsPrivate);
}

const formatFirst = (addresses: readonly InterfaceAddress[]) =>
	addresses[0] === undefined ? "" : formatInterfaceAddress(addresses[0]);

const formatAll = (addresses: readonly InterfaceAddress[]) => addresses.map(formatInterfaceAddress).join(" ");

const addressesOfInterface = (name: string, addresses: readonly InterfaceAddress[]) =>
	sortAddresses("type,size", filterAddresses(["name", name], addresses, true));

/**
 * Like `forwardableAddresses`, but includes interfaces that are down, and does not put the default route first. This
 * is how go-sockaddr implements `GetPrivateIPs` and `GetPublicIPs`.
 */
function allForwardableAddresses(
	addresses: readonly InterfaceAddress[],
	scope: "private" | "public",
): InterfaceAddress[] {
	const wantsPrivate = scope === "private";
	return sortAddresses("type,size", addresses).filter(
		(address) => isPrivate(address) === wantsPrivate && isForwardable(address),
	);
}

function parseInteger(text: string, min: number): number {
	const value = /^[+-]?\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
	if (!(value >= min)) throw new Error(`"${text}" is not a whole number${min === 0 ? " of 0 or more" : ""}`);
	return value;
}

/** Defines a function that starts a pipeline and takes no arguments. */
const sourceFunction = (run: (addresses: readonly InterfaceAddress[]) => PipeValue): TemplateFunction => ({
	arity: 0,
	isSource: true,
	run: (_words, addresses) => run(addresses),
});

/** The functions of go-sockaddr's template language, by name. */
export const functions: Readonly<Record<string, TemplateFunction>> = {
	GetAllInterfaces: sourceFunction((addresses) => addresses),
	GetDefaultInterfaces: sourceFunction((addresses) => addresses.filter(({ isDefault }) => isDefault)),
	GetInterfaceIP: {
		arity: 1,
		isSource: true,
		run: ([name = ""], addresses) => formatFirst(addressesOfInterface(name, addresses).filter(isForwardable)),
	},
	GetInterfaceIPs: {
		arity: 1,
		isSource: true,
		run: ([name = ""], addresses) => formatAll(addressesOfInterface(name, addresses)),
	},
	GetPrivateIP: sourceFunction((addresses) => formatFirst(forwardableAddresses(addresses, "private"))),
	GetPrivateIPs: sourceFunction((addresses) => formatAll(allForwardableAddresses(addresses, "private"))),
	GetPrivateInterfaces: sourceFunction((addresses) => forwardableAddresses(addresses, "private")),
	GetPublicIP: sourceFunction((addresses) => formatFirst(forwardableAddresses(addresses, "public"))),
	GetPublicIPs: sourceFunction((addresses) => formatAll(allForwardableAddresses(addresses, "public"))),
	GetPublicInterfaces: sourceFunction((addresses) => forwardableAddresses(addresses, "public")),
	attr: {
		arity: 1,
		run([name = ""], [address]) {
			const attribute = lookUp(attributes, name, "attribute");
			return address === undefined ? "" : attribute(address);
		},
	},
	exclude: { arity: 2, run: (args, addresses) => filterAddresses(args, addresses, false) },
	include: { arity: 2, run: (args, addresses) => filterAddresses(args, addresses, true) },
	join: {
		arity: 2,
		run: ([name = "", separator = ""], addresses) =>
			addresses.map(lookUp(attributes, name, "attribute")).join(separator),
	},
	limit: { arity: 1, run: ([count = ""], addresses) => addresses.slice(0, parseInteger(count, 0)) },
	math: {
		arity: 2,
		run([name = "", amount = ""], addresses) {
			const operation = lookUp(operations, name, "operation");
			const [, sign = "", digits] = /^([+-]?)(\d{1,39})$/.exec(amount) ?? [];
			const isMask = name.toLowerCase() === "mask";
			// An offset must have a sign, and a mask length must not.
			const hasSign = sign !== "";
			if (digits === undefined || hasSign === isMask) {
				throw new Error(`math "${name}" "${amount}": expected ${isMask ? "a length such as 24" : "+N or -N"}`);
			}

			return addresses.map((address) => operation(address, BigInt(digits), sign === "-"));
		},
	},
	offset: {
		arity: 1,
		run([amount = ""], addresses) {
			const offset = parseInteger(amount, Number.NEGATIVE_INFINITY);
			if (Math.abs(offset) > addresses.length)
				throw new Error(`offset ${offset} is greater than the number of addresses (${addresses.length})`);
			return addresses.slice(offset);
		},
	},
	sort: { arity: 1, run: ([text = ""], addresses) => sortAddresses(text, addresses) },
	unique: {
		arity: 1,
		run([name = ""], addresses) {
			const key = lookUp({ address: attributes["string"], name: attributes["name"] }, name, "unique") ?? String;
			// Like uniq(1), this removes only adjacent duplicates.
			return addresses.filter((address, index) => {
				const previous = addresses[index - 1];
				return previous === undefined || key(previous) !== key(address);
			});
		},
	},
};
