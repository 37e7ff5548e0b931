import type { CheckOptions } from "../../protocol/api/check-options.ts";

export interface CheckKind {
	/** The options that select this kind: a check is of this kind if any of them is set. */
	readonly selectedBy: readonly (keyof CheckOptions)[];
	/**
	 * Whether the value of the selecting option is the thing to probe, for example `HOST:PORT`. Probes receive it as
	 * `target`.
	 */
	readonly isTarget?: true;
	/** The option that switches TLS on or off, and its default. */
	readonly tls?: readonly ["GRPCUseTLS" | "H2PingUseTLS" | "TCPUseTLS", boolean];
	/**
	 * Whether the check needs an interval. Script checks do not set this, because as in Consul, they need an interval
	 * only when they are registered with an agent, and not when they are registered in the catalog.
	 */
	readonly needsInterval?: true;
}

/**
 * The kinds of checks in Consul's order of precedence: a check with `HTTP` and `Args`, for example, is an HTTP check.
 */
export const checkKinds = {
	grpc: { selectedBy: ["GRPC"], isTarget: true, needsInterval: true, tls: ["GRPCUseTLS", false] },
	http: { selectedBy: ["HTTP"], needsInterval: true },
	ttl: { selectedBy: ["TTL"] },
	tcp: { selectedBy: ["TCP"], isTarget: true, needsInterval: true, tls: ["TCPUseTLS", false] },
	udp: { selectedBy: ["UDP"], isTarget: true, needsInterval: true },
	alias: { selectedBy: ["AliasNode", "AliasService"] },
	docker: { selectedBy: ["DockerContainerID"], needsInterval: true },
	script: { selectedBy: ["ScriptArgs"] },
	h2ping: { selectedBy: ["H2PING"], isTarget: true, needsInterval: true, tls: ["H2PingUseTLS", true] },
	os_service: { selectedBy: ["OSService"], isTarget: true, needsInterval: true },
} as const satisfies Readonly<Record<string, CheckKind>>;

export type CheckKindName = keyof typeof checkKinds;

const kinds = Object.entries(checkKinds) as readonly [CheckKindName, CheckKind][];

/** Returns all kinds that the options select, in order of precedence. The first one is the check's kind. */
export function selectCheckKinds(
	options: Readonly<Partial<Record<keyof CheckOptions, unknown>>>,
): readonly CheckKindName[] {
	return kinds.flatMap(([name, { selectedBy }]) => (selectedBy.some((each) => isSet(options[each])) ? [name] : []));
}

/** Returns whether an option differs from Go's zero value. A negative duration also counts as absent. */
function isSet(value: unknown): boolean {
	if (typeof value === "number") return value > 0;
	return value !== undefined && value !== "";
}

/**
 * Returns the type of a check that is registered in the catalog with this definition, or an empty string if the
 * definition does not describe a complete check.
 */
export function inferCheckType(definition: Readonly<Record<string, unknown>>): string {
	const { Interval: interval, ScriptArgs: args } = definition;
	const match = kinds.find(([kind, { selectedBy, needsInterval }]) => {
		const isSelected = selectedBy.some((name) => definition[name] !== undefined);
		const isIntervalMissing = needsInterval === true && interval === undefined;
		const isCommandMissing = kind === "docker" && args === undefined;
		return isSelected && !isIntervalMissing && !isCommandMissing;
	});
	return match?.[0] ?? "";
}
