const joinAdvice = "disco does not query this cloud provider; use addresses or a DNS name in retry_join";

/**
 * Maps keys that Consul 1.14 no longer accepts to a hint about their replacement. Keys that 1.14 still accepts are in
 * `older-keys.ts`.
 */
const removedKeys: Readonly<Record<string, string>> = {
	"addresses.rpc": "it was removed, because the command line uses HTTP; use addresses.http instead",
	advertise_addrs: "use advertise_addr, advertise_addr_wan and the ports block",
	dogstatsd_addr: "use telemetry.dogstatsd_addr",
	dogstatsd_tags: "use telemetry.dogstatsd_tags",
	enable_additional_node_meta_txt: "use dns_config.enable_additional_node_meta_txt",
	http_api_response_headers: "use http_config.response_headers",
	reap: "it was removed without a replacement; delete it",
	recursor: 'use recursors, a list such as ["10.0.0.2"]',
	retry_join_azure: joinAdvice,
	retry_join_ec2: 'use retry_join = ["provider=aws tag_key=KEY tag_value=VALUE"]',
	retry_join_gce: joinAdvice,
	serf_lan_bind: "use serf_lan",
	serf_wan_bind: "use serf_wan",
	statsd_addr: "use telemetry.statsd_address",
	statsite_addr: "use telemetry.statsite_address",
	statsite_prefix: "use telemetry.metrics_prefix",
	"telemetry.disable_compat_1.9": "the metric names of version 1.9 were removed; delete it",
	"telemetry.statsite_prefix": "use telemetry.metrics_prefix",
};

/**
 * Returns the hint for a removed key, or undefined for any other key. `path` includes the enclosing blocks, as in
 * `ports.rpc`.
 */
export function adviceOnRemovedKey(path: string): string | undefined {
	const key = path.toLowerCase();
	if (/^atlas_/.test(key)) return "Atlas was shut down; delete it";
	return Object.hasOwn(removedKeys, key) ? removedKeys[key] : undefined;
}
