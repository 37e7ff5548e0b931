import { DiscoError } from "../../lib/errors.ts";

/** A port that a service declares. */
export interface DeclaredPort {
	/** Port in the container, such as `80/tcp`. */
	readonly inner: string;
	readonly HostIp: string;
	/** Port on the host. Empty if Docker would choose the port. */
	readonly HostPort: string;
}

interface Range {
	readonly first: number;
	readonly last: number;
}

const portMax = 65_535;
const allAddresses = "0.0.0.0";
const portOrRangePattern = /^\d+(-\d+)?$/;
const optionalPortOrRangePattern = /^(\d+(-\d+)?)?$/;

/**
 * Parses an element of `ports`: `80`, `8001:80`, `127.0.0.1:8001:80/udp`, `[::1]:8001:80`, a range such as
 * `8001-8003:81-83`, or the long form with `target`, `published`, `protocol` and `host_ip`. `where` is the prefix for
 * error messages. Error: `SOURCE_INVALID`.
 */
export function parsePublishedPorts(port: unknown, where: string): DeclaredPort[] {
	if (typeof port === "object" && port !== null) {
		const { target, published, protocol, host_ip: hostIp } = port as Readonly<Record<string, unknown>>;
		if (target === undefined || target === null) throw invalid(`${where}: a port has no target`);
		const inner = parseRange(String(target), where);
		return pairPorts(inner, published ?? "", parseProtocol(protocol ?? "tcp", where), hostIp ?? "", where);
	}

	// The short form is [[HOST_IP:]HOST_PORTS:]CONTAINER_PORTS[/PROTOCOL], where HOST_PORTS can be empty.
	const match = /^(?:(?:(\[[^\]]+\]|[^:]*):)?([^:]*):)?([^:/]+)(?:\/(\w+))?$/.exec(String(port));
	if (
		match?.[3] === undefined ||
		!portOrRangePattern.test(match[3]) ||
		!optionalPortOrRangePattern.test(match[2] ?? "")
	) {
		throw invalid(`${where}: "${String(port)}" is not a port; use a form such as 80, 8001:80 or 127.0.0.1:8001:80/udp`);
	}

	const [, hostIp = "", host = "", inner, protocol = "tcp"] = match;
	return pairPorts(
		parseRange(inner, where),
		host,
		parseProtocol(protocol, where),
		hostIp.replace(/^\[|\]$/g, ""),
		where,
	);
}

/** Parses an element of `expose`: `80`, `53/udp` or `8000-8005`. Error: `SOURCE_INVALID`. */
export function parseExposedPorts(port: unknown, where: string): string[] {
	const [numbers = "", protocol = "tcp"] = String(port).split("/", 2);
	return expandRange(parseRange(numbers, where)).map((number) => `${number}/${parseProtocol(protocol, where)}`);
}

/** Pairs each container port in `inner` with its published host port. */
function pairPorts(inner: Range, published: unknown, protocol: string, hostIp: unknown, where: string): DeclaredPort[] {
	const HostIp = hostIp === "" ? allAddresses : String(hostIp);
	const containerPorts = expandRange(inner).map((number) => `${number}/${protocol}`);

	// Without a host port, or with port 0, Docker would choose one.
	if (published === "" || String(published) === "0")
		return containerPorts.map((name) => ({ inner: name, HostIp, HostPort: "" }));

	const hostPorts = expandRange(parseRange(String(published), where));
	if (hostPorts.length === containerPorts.length) {
		return containerPorts.map((name, index) => ({ inner: name, HostIp, HostPort: String(hostPorts[index]) }));
	}

	throw invalid(
		containerPorts.length === 1
			? `${where}: Docker would choose any port in ${published} for container port ${inner.first}; publish a single port`
			: `${where}: ${published}:${inner.first}-${inner.last}: the two ranges differ in length`,
	);
}

function parseRange(text: string, where: string): Range {
	const match = /^(\d+)(?:-(\d+))?$/.exec(text);
	const first = Number(match?.[1]);
	const last = Number(match?.[2] ?? first);
	if (match === null || first < 1 || last < first || last > portMax) {
		throw invalid(`${where}: "${text}" is not a port; ports are numbers from 1 to ${portMax}`);
	}
	return { first, last };
}

function expandRange({ first, last }: Range): number[] {
	return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

function parseProtocol(protocol: unknown, where: string): string {
	const name = String(protocol).toLowerCase();
	if (name === "tcp" || name === "udp" || name === "sctp") return name;
	throw invalid(`${where}: "${name}" is not a protocol; use tcp, udp or sctp`);
}

function invalid(message: string): DiscoError {
	return new DiscoError("SOURCE_INVALID", message, { retryable: true });
}
