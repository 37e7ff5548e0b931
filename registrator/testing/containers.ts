/**
 * The container properties that a test can set. The defaults describe a container named `web` on the default bridge
 * network.
 */
export interface ContainerDraft {
	readonly id?: string;
	readonly name?: string;
	readonly startedAt?: string;
	readonly image?: string;
	readonly environment?: Readonly<Record<string, string>>;
	readonly labels?: Readonly<Record<string, string>>;
	readonly exposed?: readonly string[];
	/** Port bindings: maps a port such as `80/tcp` to `address:port` pairs on the host, in Docker's order. */
	readonly published?: Readonly<Record<string, readonly string[]>>;
	readonly networkMode?: string;
	readonly addresses?: Readonly<Record<string, string>>;
	/** IPv6 addresses, by network. */
	readonly addresses6?: Readonly<Record<string, string>>;
	readonly running?: boolean;
	readonly stopSignal?: string;
	/** The status of the container's HEALTHCHECK. Omit it for a container without one. */
	readonly health?: string;
}

/**
 * Returns Docker's inspect response for a container. It has only the parts that the registrator reads, as Docker Engine
 * 20.10 returns them.
 */
export function inspectResponse(draft: ContainerDraft = {}): unknown {
	const published = Object.entries(draft.published ?? {}).map(([port, bindings]) => [
		port,
		bindings.map((binding) => {
			const colon = binding.lastIndexOf(":");
			return { HostIp: binding.slice(0, colon), HostPort: binding.slice(colon + 1) };
		}),
	]);
	const exposed = draft.exposed ?? Object.keys(draft.published ?? {});
	const networkMode = draft.networkMode ?? "default";
	const hasOwnNetwork = !/^(host|none|container:.*)$/.test(networkMode);
	const defaultAddresses: Readonly<Record<string, string>> = networkMode === "default" ? { bridge: "172.17.0.2" } : {};
	const networks = Object.entries(draft.addresses ?? defaultAddresses).map(([network, address]) => [
		network,
		{ IPAddress: address, GlobalIPv6Address: draft.addresses6?.[network] ?? "" },
	]);

	return {
		Id: draft.id ?? "0123456789abcdef".repeat(4),
		Name: `/${draft.name ?? "web"}`,
		State: {
			Running: draft.running ?? true,
			Restarting: false,
			StartedAt: draft.startedAt ?? "2026-11-21T14:00:00.123456789Z",
			...(draft.health === undefined
				? {}
				: { Health: { Status: draft.health, FailingStreak: 0, Log: [{ ExitCode: 0, Output: "probe\n" }] } }),
		},
		Config: {
			Hostname: "inner",
			Image: draft.image ?? "acme/foobar:1.2",
			Env: Object.entries(draft.environment ?? {}).map(([name, value]) => `${name}=${value}`),
			...(draft.stopSignal === undefined ? {} : { StopSignal: draft.stopSignal }),
			Labels: draft.labels ?? {},
			ExposedPorts: Object.fromEntries(exposed.map((port) => [port, {}])),
		},
		HostConfig: { NetworkMode: networkMode },
		NetworkSettings: {
			IPAddress: networkMode === "default" ? "172.17.0.2" : "",
			// Docker lists ports only for containers that have their own network.
			Ports: hasOwnNetwork ? Object.fromEntries([...exposed.map((port) => [port, null]), ...published]) : {},
			Networks: Object.fromEntries(networks),
		},
	};
}
