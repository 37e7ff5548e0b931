import { DiscoError } from "../../lib/errors.ts";
import { isAnyAddress } from "./addresses.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/**
 * Refuses keys that contradict each other or have impossible values. The errors name keys as they are in files. Fails with
 * `CONFIG_INVALID`.
 */
export function checkContradictions(given: Fragment): void {
	const server = given.server ?? false;
	if (given.auto_encrypt?.allow_tls === true && !server) {
		throw invalid("auto_encrypt.allow_tls works only on servers; set server = true (-server), or remove it");
	}
	if (given.auto_encrypt?.tls === true && server) {
		throw invalid("auto_encrypt.tls works only on clients; remove it from this server");
	}
	const { sidecar_min_port: sidecarMin = 0, sidecar_max_port: sidecarMax = 0 } = given.ports ?? {};
	if (sidecarMax > 0 && sidecarMin >= sidecarMax) {
		throw invalid(`ports.sidecar_min_port: ${sidecarMin} is not below ports.sidecar_max_port (${sidecarMax})`);
	}
	for (const key of ["bind_addr", "serf_lan", "serf_wan", "advertise_addr"] as const) {
		if (given[key]?.startsWith("unix:"))
			throw invalid(`${key}: agents do not connect through Unix sockets; write an IP address`);
	}
	checkNodeMeta(given.node_meta ?? {});
	checkUi(given.ui_config ?? {});
	const primary = given.primary_datacenter ?? "";
	if (primary !== "" && !/^[a-z0-9_-]+$/i.test(primary)) {
		throw invalid(
			`primary_datacenter: "${primary}" has other characters than letters, digits, hyphens and underscores`,
		);
	}
	for (const { name = "", socket_path: path = "", port = 0, address = "" } of [
		...(given.service ?? []),
		...(given.services ?? []),
	]) {
		if (path !== "" && (port !== 0 || address !== "")) {
			throw invalid(`service ${name}: it has socket_path and an address or port; remove one of them`);
		}
	}
}

/** Refuses two interfaces that listen on the same address and port. Fails with `CONFIG_INVALID`, naming both. */
export function checkListening(config: RuntimeConfig): void {
	const { dnsListen, http, https, ports, bindAddress, server } = config;
	const pool = [bindAddress];
	const taken: { readonly name: string; readonly address: string; readonly port: number }[] = [];
	for (const [name, addresses, port] of [
		["ports.dns", dnsListen.addresses, dnsListen.port],
		["ports.http", http.addresses, http.port],
		["ports.https", https.addresses, https.port],
		["ports.serf_lan", pool, ports.serfLan],
		["ports.server", pool, server ? ports.server : -1],
		["ports.serf_wan", pool, server ? ports.serfWan : -1],
	] as const) {
		if (port <= 0) continue;
		for (const address of addresses.filter((each) => !each.startsWith("unix:"))) {
			const other = taken.find(
				(each) =>
					each.name !== name &&
					each.port === port &&
					(each.address === address || isAnyAddress(each.address) || isAnyAddress(address)),
			);
			if (other !== undefined) {
				throw invalid(`${name}: ${other.name} uses port ${port} on ${address}, too; choose another port`);
			}
			taken.push({ name, address, port });
		}
	}
}

/** Enforces Consul's limits, because other agents refuse metadata beyond them. */
function checkNodeMeta(meta: Readonly<Record<string, string>>): void {
	if (Object.keys(meta).length > 64)
		throw invalid(`node_meta: ${Object.keys(meta).length} keys; at most 64 are possible`);
	for (const [key, value] of Object.entries(meta)) {
		const why = !/^[A-Za-z0-9_-]+$/.test(key)
			? `has other characters than letters, digits, hyphens and underscores${key.includes("=") ? "; write key:value" : ""}`
			: key.length > 128
				? "is longer than 128 characters"
				: /^consul-(?!network-segment$)/.test(key)
					? "begins with consul-, which is reserved for agents"
					: value.length > 512
						? "has a value longer than 512 characters"
						: undefined;
		if (why !== undefined) throw invalid(`node_meta: key "${key.slice(0, 140)}" ${why}`);
	}
}

function checkUi({ content_path: path = "" }: NonNullable<Fragment["ui_config"]>): void {
	if (!/^[A-Za-z0-9/_-]*$/.test(path)) {
		throw invalid(
			`ui_config.content_path: "${path}" has other characters than letters, digits, hyphens, underscores and slashes`,
		);
	}
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
