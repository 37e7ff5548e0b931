/** Any object in Docker's inspect response. */
type InspectObject = Readonly<Record<string, unknown>>;

/**
 * Space-separated field names, grouped by the zero value that replaces a missing field: "", 0, false, an empty list or
 * an empty map.
 */
interface FieldsByType {
	readonly texts?: string;
	readonly numbers?: string;
	readonly flags?: string;
	readonly lists?: string;
	readonly maps?: string;
}

const containerFields: FieldsByType = {
	texts:
		"Id Created Path Image ResolvConfPath HostnamePath HostsPath LogPath Name Driver Platform MountLabel ProcessLabel AppArmorProfile SysInitPath",
	numbers: "RestartCount SizeRw SizeRootFs",
	lists: "Args ExecIDs Mounts",
	maps: "Volumes VolumesRW",
};

const stateFields: FieldsByType = {
	texts: "Status Error StartedAt FinishedAt",
	numbers: "Pid ExitCode",
	flags: "Running Paused Restarting OOMKilled Dead",
};

const healthFields: FieldsByType = { texts: "Status", numbers: "FailingStreak", lists: "Log" };

const configFields: FieldsByType = {
	texts: "Hostname Domainname User Image WorkingDir MacAddress StopSignal Cpuset VolumeDriver VolumesFrom",
	numbers: "StopTimeout Memory MemorySwap MemoryReservation KernelMemory CpuShares",
	flags: "AttachStdin AttachStdout AttachStderr Tty OpenStdin StdinOnce ArgsEscaped NetworkDisabled",
	lists: "Env Cmd Entrypoint OnBuild Shell PortSpecs Dns SecurityOpts Mounts",
	maps: "ExposedPorts Volumes Labels",
};

const hostConfigFields: FieldsByType = {
	texts:
		"ContainerIDFile NetworkMode VolumeDriver CgroupnsMode IpcMode Cgroup PidMode UTSMode UsernsMode Runtime Isolation CgroupParent CpusetCpus CpusetMems",
	numbers:
		"OomScoreAdj ShmSize CpuShares Memory NanoCpus BlkioWeight CpuPeriod CpuQuota CpuRealtimePeriod CpuRealtimeRuntime KernelMemory KernelMemoryTCP MemoryReservation MemorySwap MemorySwappiness PidsLimit CpuCount CpuPercent IOMaximumIOps IOMaximumBandwidth",
	flags: "AutoRemove Privileged PublishAllPorts ReadonlyRootfs OomKillDisable Init",
	lists:
		"Binds VolumesFrom ConsoleSize CapAdd CapDrop Dns DnsOptions DnsSearch ExtraHosts GroupAdd Links SecurityOpt BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps BlkioDeviceWriteIOps Devices DeviceCgroupRules DeviceRequests Ulimits Mounts MaskedPaths ReadonlyPaths",
	maps: "PortBindings Annotations StorageOpt Tmpfs Sysctls",
};

const networkSettingsFields: FieldsByType = {
	texts:
		"Bridge SandboxID SandboxKey NetworkID LinkLocalIPv6Address EndpointID Gateway GlobalIPv6Address IPAddress IPv6Gateway MacAddress",
	numbers: "LinkLocalIPv6PrefixLen GlobalIPv6PrefixLen IPPrefixLen",
	flags: "HairpinMode",
	lists: "SecondaryIPAddresses SecondaryIPv6Addresses",
	maps: "Ports PortMapping Networks",
};

const endpointFields: FieldsByType = {
	texts: "NetworkID EndpointID Gateway IPAddress MacAddress IPv6Gateway GlobalIPv6Address",
	numbers: "IPPrefixLen GlobalIPv6PrefixLen GwPriority",
	lists: "Links Aliases DNSNames",
	maps: "DriverOpts",
};

/** Fields whose names in Docker differ from those in the original registrator's templates. */
const aliases: Readonly<Record<string, string>> = {
	Id: "ID",
	HostIp: "HostIP",
	CpuShares: "CPUShares",
	CpuPeriod: "CPUPeriod",
	CpuQuota: "CPUQuota",
	CpuPercent: "CPUPercent",
	CpuRealtimePeriod: "CPURealtimePeriod",
	CpuRealtimeRuntime: "CPURealtimeRuntime",
	Cpuset: "CPUSet",
	CpusetCpus: "CPUSetCPUs",
	CpusetMems: "CPUSetMEMs",
	Dns: "DNS",
	DnsOptions: "DNSOptions",
	DnsSearch: "DNSSearch",
	OomKillDisable: "OOMKillDisable",
	OomScoreAdj: "OOMScoreAdj",
};

/** Returns the fields of an object. A field that has an alias is included under both names. */
export function fieldsWithAliases(value: InspectObject): [string, unknown][] {
	return Object.entries(value).flatMap(([name, field]): [string, unknown][] => {
		const alias = Object.hasOwn(aliases, name) ? aliases[name] : undefined;
		const original: [string, unknown] = [name, field];
		return alias === undefined || alias in value ? [original] : [original, [alias, field]];
	});
}

/** Fields that engines before API 1.52 copied from the default bridge network to `NetworkSettings`. */
const bridgeFields = [
	"EndpointID",
	"Gateway",
	"GlobalIPv6Address",
	"GlobalIPv6PrefixLen",
	"IPAddress",
	"IPPrefixLen",
	"IPv6Gateway",
	"MacAddress",
];

/**
 * Returns Docker's inspect response with every field that a template can use. Engines omit fields that are not set, so
 * these are filled in with their zero values.
 *
 * API 1.52 also removed fields such as `IPAddress` from the top level of `NetworkSettings`. They are restored from the
 * default bridge network, which is where older engines took them from. For a container outside that network, older
 * engines left them empty, but here they come from the container's main network.
 */
export function withKnownFields(inspect: unknown): InspectObject {
	const container = asObject(inspect);
	const state = asObject(container["State"]);
	const network = asObject(container["NetworkSettings"]);
	const hostConfig = withZeroValues(container["HostConfig"], hostConfigFields);

	const networks = Object.fromEntries(
		Object.entries(asObject(network["Networks"])).map(([name, endpoint]) => [
			name,
			withZeroValues(endpoint, endpointFields),
		]),
	);
	const main = mainNetwork(networks, String(hostConfig["NetworkMode"]));
	const restored = bridgeFields.filter((name) => !(name in network)).map((name) => [name, main[name]]);

	return {
		...withZeroValues(container, containerFields),
		State: { ...withZeroValues(state, stateFields), Health: withZeroValues(state["Health"], healthFields) },
		Config: withZeroValues(container["Config"], configFields),
		HostConfig: {
			...hostConfig,
			LogConfig: withZeroValues(hostConfig["LogConfig"], { texts: "Type", maps: "Config" }),
			RestartPolicy: withZeroValues(hostConfig["RestartPolicy"], { texts: "Name", numbers: "MaximumRetryCount" }),
		},
		NetworkSettings: {
			...withZeroValues({ ...network, ...Object.fromEntries(restored) }, networkSettingsFields),
			Networks: networks,
		},
	};
}

function mainNetwork(networks: Readonly<Record<string, InspectObject>>, mode: string): InspectObject {
	const first = Object.keys(networks).sort()[0] ?? "";
	return networks["bridge"] ?? networks[mode] ?? networks[first] ?? {};
}

/**
 * Fills in missing fields with zero values. `null` counts as missing, because Go encodes empty lists and maps as
 * `null`.
 */
function withZeroValues(value: unknown, { texts, numbers, flags, lists, maps }: FieldsByType): InspectObject {
	const present = Object.entries(asObject(value)).filter(([, field]) => field !== null && field !== undefined);
	const zeroes = (names: string | undefined, zero: unknown) => (names ?? "").split(" ").map((name) => [name, zero]);

	const all = [
		...zeroes(texts, ""),
		...zeroes(numbers, 0),
		...zeroes(flags, false),
		...zeroes(lists, []),
		...zeroes(maps, {}),
		...present,
	];
	return Object.fromEntries(all.filter(([name]) => name !== ""));
}

function asObject(value: unknown): InspectObject {
	return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as InspectObject) : {};
}
