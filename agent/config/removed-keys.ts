const joinAdvice = "disco does not query this cloud provider; write addresses or a DNS name in retry_join";

/** Maps keys that Consul 1.14 no longer accepts to advice on what to write now. Keys that 1.14 still accepts are in `older-keys.ts`. */
const removed: Readonly<Record<string, string>> = {
	"addresses.rpc": "it was removed, because the command line uses HTTP; write addresses.http",
	advertise_addrs: "write advertise_addr, advertise_addr_wan and the ports in ports",
	dogstatsd_addr: "write telemetry.dogstatsd_addr",
	dogstatsd_tags: "write telemetry.dogstatsd_tags",
	enable_additional_node_meta_txt: "write dns_config.enable_additional_node_meta_txt",
	http_api_response_headers: "write http_config.response_headers",
	reap: "it was removed without a successor; delete it",
	recursor: 'write recursors, a list such as ["10.0.0.2"]',
	retry_join_azure: joinAdvice,
	retry_join_ec2: 'write retry_join = ["provider=aws tag_key=KEY tag_value=VALUE"]',
	retry_join_gce: joinAdvice,
	serf_lan_bind: "write serf_lan",
	serf_wan_bind: "write serf_wan",
	statsd_addr: "write telemetry.statsd_address",
	statsite_addr: "write telemetry.statsite_address",
	statsite_prefix: "write telemetry.metrics_prefix",
	"telemetry.disable_compat_1.9": "the metric names of version 1.9 were removed; delete it",
	"telemetry.statsite_prefix": "write telemetry.metrics_prefix",
};

/** Returns advice on a removed key, or undefined for any other key. `path` includes the blocks of the key: `ports.rpc`. */
export function adviceOnRemovedKey(path: string): string | undefined {
	const key = path.toLowerCase();
	if (/^atlas_/.test(key)) return "Atlas was shut down; delete it";
	return Object.hasOwn(removed, key) ? removed[key] : undefined;
}
