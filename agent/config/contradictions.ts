import { DiscoError } from "../../lib/errors.ts";
import { isAnyAddress } from "./addresses.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/**
 * Rejects keys that contradict each other or have impossible values. Fails with `CONFIG_INVALID`, and names each key as
 * it is written in configuration files.
 */
export function checkContradictions(fragment: Fragment): void {
	const server = fragment.server ?? false;
	if (fragment.auto_encrypt?.allow_tls === true && !server) {
		throw invalid("auto_encrypt.allow_tls works only on servers; set server = true (-server), or remove allow_tls");
	}
	if (fragment.auto_encrypt?.tls === true && server) {
		throw invalid("auto_encrypt.tls works only on clients; remove it from this server");
	}

	const { sidecar_min_port: sidecarMin = 0, sidecar_max_port: sidecarMax = 0 } = fragment.ports ?? {};
	if (sidecarMax > 0 && sidecarMin >= sidecarMax) {
		throw invalid(`ports.sidecar_min_port: ${sidecarMin} must be less than ports.sidecar_max_port (${sidecarMax})`);
	}

	for (const key of ["bind_addr", "serf_lan", "serf_wan", "advertise_addr"] as const) {
		if (fragment[key]?.startsWith("unix:"))
			throw invalid(`${key}: agents do not connect through Unix sockets; use an IP address`);
	}

	checkNodeMeta(fragment.node_meta ?? {});
	checkUi(fragment.ui_config ?? {});

	const primary = fragment.primary_datacenter ?? "";
	if (primary !== "" && !/^[a-z0-9_-]+$/i.test(primary)) {
		throw invalid(`primary_datacenter: "${primary}" may contain only letters, digits, hyphens and underscores`);
	}

	const services = [...(fragment.service ?? []), ...(fragment.services ?? [])];
	for (const { name = "", socket_path: path = "", port = 0, address = "" } of services) {
		if (path !== "" && (port !== 0 || address !== "")) {
			throw invalid(
				`service ${name}: socket_path cannot be combined with an address or port; remove either socket_path or the address and port`,
			);
		}
	}
}

/**
 * Rejects a configuration in which two listeners (DNS, HTTP, gossip and so on) use the same address and port. Fails
 * with a `CONFIG_INVALID` error that mentions both.
 */
export function checkPortConflicts(
	config: Pick<RuntimeConfig, "dnsListen" | "http" | "https" | "ports" | "bindAddress" | "server">,
): void {
	const { dnsListen, http, https, ports, bindAddress, server } = config;
	const bindAddresses = [bindAddress];
	const listeners: { readonly name: string; readonly address: string; readonly port: number }[] = [];

	for (const [name, addresses, port] of [
		["ports.dns", dnsListen.addresses, dnsListen.port],
		["ports.http", http.addresses, http.port],
		["ports.https", https.addresses, https.port],
		["ports.serf_lan", bindAddresses, ports.serfLan],
		["ports.server", bindAddresses, server ? ports.server : -1],
		["ports.serf_wan", bindAddresses, server ? ports.serfWan : -1],
	] as const) {
		if (port <= 0) continue;

		for (const address of addresses.filter((each) => !each.startsWith("unix:"))) {
			const conflicting = listeners.find(
				(each) =>
					each.name !== name &&
					each.port === port &&
					(each.address === address || isAnyAddress(each.address) || isAnyAddress(address)),
			);
			if (conflicting !== undefined) {
				throw invalid(`${name}: ${conflicting.name} already uses port ${port} on ${address}; choose another port`);
			}

			listeners.push({ name, address, port });
		}
	}
}

/** Enforces Consul's limits, because other agents reject metadata that exceeds them. */
function checkNodeMeta(meta: Readonly<Record<string, string>>): void {
	if (Object.keys(meta).length > 64)
		throw invalid(`node_meta: too many keys (${Object.keys(meta).length}); at most 64 are allowed`);

	for (const [key, value] of Object.entries(meta)) {
		const problem = describeInvalidMeta(key, value);
		if (problem !== undefined) throw invalid(`node_meta: key "${key.slice(0, 140)}" ${problem}`);
	}
}

function describeInvalidMeta(key: string, value: string): string | undefined {
	if (!/^[A-Za-z0-9_-]+$/.test(key))
		return `may contain only letters, digits, hyphens and underscores${key.includes("=") ? "; use key:value" : ""}`;
	if (key.length > 128) return "is longer than 128 characters";
	if (/^consul-(?!network-segment$)/.test(key)) return "begins with consul-, which is reserved for agents";
	if (value.length > 512) return "has a value longer than 512 characters";
	return undefined;
}

function checkUi({ content_path: path = "" }: NonNullable<Fragment["ui_config"]>): void {
	if (!/^[A-Za-z0-9/_-]*$/.test(path)) {
		throw invalid(
			`ui_config.content_path: "${path}" may contain only letters, digits, hyphens, underscores and slashes`,
		);
	}
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
