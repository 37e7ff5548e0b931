import { constants } from "node:os";
/** The host address and port at which a container's port is published. */
export interface PortBinding {
	/** `0.0.0.0`, `::`, or a single address of the host. */
	readonly hostAddress: string;
	readonly hostPort: number;
}

/** The parts of Docker's inspect response that the registrator uses. */
export interface Container {
	/** The full ID, which has 64 hexadecimal digits. */
	readonly id: string;
	/** The name, without Docker's leading slash. */
	readonly name: string;
	/** The original image reference: `localhost:5000/team/redis:7`, or `sha256:...`. */
	readonly image: string;
	readonly hostName: string;
	/** The environment variables as `KEY=value`. Docker has already merged the image's variables with the container's. */
	readonly environment: readonly string[];
	readonly labels: Readonly<Record<string, string>>;
	/** Ports that the image or the command line exposes, such as `80/tcp`. */
	readonly exposedPorts: readonly string[];
	/** Bindings of the published ports, by port (`80/tcp`). */
	readonly bindings: Readonly<Record<string, readonly PortBinding[]>>;
	/** `default`, `bridge`, `host`, `none`, `container:ID` or the name of a network. */
	readonly networkMode: string;
	/** The container's IPv4 address by network. */
	readonly addresses: Readonly<Record<string, string>>;
	/** The container's IPv6 address by network. */
	readonly addresses6: Readonly<Record<string, string>>;
	/** Whether the container is running. False while it waits for its restart policy to restart it. */
	readonly running: boolean;
	/** Whether its processes are frozen (`docker pause`). A paused container still counts as running. */
	readonly paused: boolean;
	/** When the container was last started, in fractional milliseconds since the epoch, or 0 if it never was. */
	readonly startedAtMs: number;
	/** The stop signal that the image or the command line sets; `SIGTERM` by default. */
	readonly stopSignal: string;
	/** The state of the HEALTHCHECK and the output of its last probe. Undefined if the container has no HEALTHCHECK. */
	readonly health: { readonly state: string; readonly output: string } | undefined;
	/** Docker's complete inspect response, for the template in `-tags`. */
	readonly inspect: unknown;
}

/**
 * Parses Docker's inspect response (API 1.24 and later). Missing fields are treated as empty, because engines omit
 * empty fields.
 */
export function parseContainer(inspect: unknown): Container {
	const config = field(inspect, "Config");
	const network = field(inspect, "NetworkSettings");
	const state = field(inspect, "State");

	return {
		id: text(field(inspect, "Id")),
		name: text(field(inspect, "Name")).replace(/^\//, ""),
		image: text(field(config, "Image")),
		hostName: text(field(config, "Hostname")),
		environment: asList(field(config, "Env")).map(text),
		labels: Object.fromEntries(entries(field(config, "Labels")).map(([name, value]) => [name, text(value)])),
		exposedPorts: entries(field(config, "ExposedPorts")).map(([port]) => port),
		bindings: Object.fromEntries(
			entries(field(network, "Ports")).map(([port, bindings]) => [port, asList(bindings).flatMap(parseBinding)]),
		),
		networkMode: text(field(field(inspect, "HostConfig"), "NetworkMode")),
		addresses: parseIpv4Addresses(network),
		addresses6: networkAddresses(network, "GlobalIPv6Address"),
		running: field(state, "Running") === true && field(state, "Restarting") !== true,
		paused: field(state, "Paused") === true,
		startedAtMs: parseTimestampMs(text(field(state, "StartedAt"))),
		stopSignal: text(field(config, "StopSignal")) || "SIGTERM",
		health: parseHealth(field(state, "Health")),
		inspect,
	};
}

/**
 * Returns the full name of one of the container's networks. As in a Compose file, `name` may omit the project prefix.
 */
export function findNetwork({ addresses, addresses6, labels }: Container, name: string): string | undefined {
	const project = labels["com.docker.compose.project"];
	const candidates = project === undefined ? [name] : [name, `${project}_${name}`];
	return candidates.find((each) => Object.hasOwn(addresses, each) || Object.hasOwn(addresses6, each));
}

/**
 * Returns how many times the restart policy has restarted a container and, if it is not running, how its last run
 * ended.
 */
export function restartState({ inspect }: Container): { restarts: number; exitCode: number; finishedAtMs: number } {
	const state = field(inspect, "State");
	return {
		restarts: Number(field(inspect, "RestartCount")) || 0,
		exitCode: Number(field(state, "ExitCode")) || 0,
		finishedAtMs: parseTimestampMs(text(field(state, "FinishedAt"))),
	};
}

/** Returns the ID of the container's image, and when the container was created. */
export function origin({ inspect }: Container): { imageId: string; createdAtMs: number } {
	return { imageId: text(field(inspect, "Image")), createdAtMs: parseTimestampMs(text(field(inspect, "Created"))) };
}

/** Returns whether Docker would restart the container if it failed now. */
export function restartsAfterFailure(container: Container): boolean {
	const policy = field(field(container.inspect, "HostConfig"), "RestartPolicy");
	const name = text(field(policy, "Name"));
	if (name !== "on-failure") return name === "always" || name === "unless-stopped";

	const restartsMax = Number(field(policy, "MaximumRetryCount")) || Infinity;
	return restartState(container).restarts < restartsMax;
}

export function macAddress({ inspect }: Container, network: string): string {
	return text(field(field(field(field(inspect, "NetworkSettings"), "Networks"), network), "MacAddress")).toLowerCase();
}

/** Returns a container's gateway in a network. It is empty in an internal network. */
export function gatewayIn({ inspect }: Container, network: string): string {
	return text(field(field(field(field(inspect, "NetworkSettings"), "Networks"), network), "Gateway"));
}

/** Returns a container's aliases in a network. */
export function networkAliases({ inspect }: Container, network: string): readonly string[] {
	return asList(field(field(field(field(inspect, "NetworkSettings"), "Networks"), network), "Aliases")).map(text);
}

/** Returns the names in the container's `extra_hosts`, in lower case. */
export function extraHosts({ inspect }: Container): readonly string[] {
	const entries = asList(field(field(inspect, "HostConfig"), "ExtraHosts")).map(text);
	return entries.map((entry) => entry.replace(/[:=].*/, "").toLowerCase());
}

export function ranOutOfMemory({ inspect }: Container): boolean {
	return field(field(inspect, "State"), "OOMKilled") === true;
}

/**
 * Returns a copy of a stopped container with placeholders for the address and published ports that it has lost, so that
 * it can be mapped to services. Only the names and IDs of those services are meaningful.
 */
export function withPlaceholders(container: Container): Container {
	const host = field(container.inspect, "HostConfig");
	const requested = entries(field(host, "PortBindings")).map(([port]) => port);
	const published = field(host, "PublishAllPorts") === true ? [...requested, ...container.exposedPorts] : requested;

	const bindings = Object.fromEntries(published.map((port) => [port, [{ hostAddress: "0.0.0.0", hostPort: 1 }]]));
	return { ...container, addresses: { bridge: "192.0.2.1" }, bindings };
}

function parseHealth(health: unknown): Container["health"] {
	const state = text(field(health, "Status"));
	if (state === "" || state === "none") return undefined;
	return { state, output: text(field(asList(field(health, "Log")).at(-1), "Output")).trim() };
}

/**
 * Converts an RFC 3339 time to milliseconds since the epoch. Fractions are kept, because two events of a container can
 * be less than a millisecond apart. Returns 0 for Docker's "never" (year 1) and for invalid times.
 */
export function parseTimestampMs(time: string): number {
	const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)$/.exec(time);
	if (match === null) return 0;

	const secondStartMs = Date.parse(`${match[1]}${match[3]}`);
	return secondStartMs > 0 ? secondStartMs + Number(match[2] ?? 0) * 1000 : 0;
}

function parseBinding(binding: unknown): PortBinding[] {
	const hostPort = Number(text(field(binding, "HostPort")));
	return hostPort > 0 ? [{ hostAddress: text(field(binding, "HostIp")), hostPort }] : [];
}

/** Returns the container's IPv4 address in each network. */
function parseIpv4Addresses(network: unknown): Record<string, string> {
	const found = networkAddresses(network, "IPAddress");

	// Engines that predate user-defined networks report the address in the default bridge network only in this top-level
	// field. Podman repeats it there, but lists it under the network `podman`, so it must not be added a second time.
	const bridge = text(field(network, "IPAddress"));
	const isAlreadyListed = found["bridge"] !== undefined || Object.values(found).includes(bridge);
	return bridge === "" || isAlreadyListed ? found : { ...found, bridge };
}

function networkAddresses(network: unknown, key: string): Record<string, string> {
	return Object.fromEntries(
		entries(field(network, "Networks"))
			.map(([name, settings]) => [name, text(field(settings, key))] as const)
			.filter(([, address]) => address !== ""),
	);
}

/** Returns a field of an object, or undefined if `value` is not an object. */
function field(value: unknown, name: string): unknown {
	return typeof value === "object" && value !== null ? (value as Record<string, unknown>)[name] : undefined;
}

function text(value: unknown): string {
	return typeof value === "string" ? value : "";
}

function asList(value: unknown): readonly unknown[] {
	return Array.isArray(value) ? value : [];
}

function entries(value: unknown): [string, unknown][] {
	return typeof value === "object" && value !== null ? Object.entries(value) : [];
}

/** The values of SIGRTMIN and SIGRTMAX in glibc, to which names such as `SIGRTMIN+3` (systemd's stop signal) refer. */
const realTimeFirst = 34;
const realTimeLast = 64;

/**
 * Returns the number of a signal in any form that Docker accepts (`15`, `TERM`, `SIGTERM`, `SIGRTMIN+3`), or undefined
 * if the text is not a signal.
 */
export function signalNumber(text: string): number | undefined {
	if (/^\d+$/.test(text)) return Number(text);

	const name = text.toUpperCase().replace(/^(?!SIG)/, "SIG");
	const realTime = /^SIGRT(MIN|MAX)(?:([+-]\d+))?$/.exec(name);
	if (realTime !== null) return (realTime[1] === "MIN" ? realTimeFirst : realTimeLast) + Number(realTime[2] ?? 0);
	return (constants.signals as Readonly<Record<string, number>>)[name];
}
