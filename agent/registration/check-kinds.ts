import type { CheckOptions } from "../../lib/api/check-options.ts";

export interface CheckKind {
	/** The options that select this kind. */
	readonly selectedBy: readonly (keyof CheckOptions)[];
	/** Whether the option's value is the thing to probe, for example `HOST:PORT`. Probes receive it as `target`. */
	readonly isTarget?: true;
	/** The option that switches TLS on or off, and its default. */
	readonly tls?: readonly ["GRPCUseTLS" | "H2PingUseTLS" | "TCPUseTLS", boolean];
	/**
	 * Whether the check needs an interval. As in Consul, script checks need one only when registered with an agent, not
	 * in the catalog.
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

/** Returns the kinds that the options select. Only the first one counts. */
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
	const [type = ""] =
		kinds.find(([kind, { selectedBy, needsInterval }]) => {
			if (!selectedBy.some((name) => definition[name] !== undefined)) return false;
			return (needsInterval !== true || interval !== undefined) && (kind !== "docker" || args !== undefined);
		}) ?? [];
	return type;
}
