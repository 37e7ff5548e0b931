import { DiscoError } from "../../lib/errors.ts";
import { parseAddresses } from "./addresses.ts";
import type { Fragment } from "./keys.ts";
import type { ListenConfig, RuntimeConfig } from "./runtime-config.ts";

/** Returns the addresses that HTTP and DNS listen on by default (`client_addr`). Fails with `CONFIG_INVALID`. */
export function clientAddresses(
	{ client_addr: configured }: Fragment,
	warn: (text: string) => void,
): readonly string[] {
	if (configured !== "") return parseAddresses("client_addr", configured ?? "127.0.0.1");
	warn("client_addr is empty, so HTTP and DNS are off");
	return [];
}

/** Returns the addresses and ports of all listeners, from `addresses` and `ports`. Fails with `CONFIG_INVALID`. */
export function listenConfig(
	{ addresses = {}, ports = {} }: Fragment,
	defaultAddresses: readonly string[],
): Pick<RuntimeConfig, "http" | "https" | "dnsListen" | "ports"> {
	for (const [key, port] of Object.entries(ports)) {
		if ((port ?? -1) > 65535) throw invalid(`ports.${key}: ${port} is not a port; use 1 to 65535, or -1 to disable it`);
	}

	const resolveAddresses = (key: keyof typeof addresses) => {
		const text = addresses[key] ?? "";
		return text === "" ? defaultAddresses : parseAddresses(`addresses.${key}`, text);
	};

	// disco does not listen for gRPC, but these addresses must still be valid.
	for (const key of ["grpc", "grpc_tls"] as const) resolveAddresses(key);
	if (/(?:^|\s)unix:/.test(addresses.dns ?? "")) {
		throw invalid("addresses.dns: DNS does not work over Unix sockets; use IP addresses");
	}

	const listen = (key: "http" | "https" | "dns", portDefault: number): ListenConfig => ({
		addresses: resolveAddresses(key),
		// Port 0 disables the listener, as a negative number does.
		port: (ports[key] ?? portDefault) || -1,
	});
	return {
		http: listen("http", 8500),
		https: listen("https", -1),
		dnsListen: listen("dns", 8600),
		ports: {
			server: ports.server ?? 8300,
			serfLan: ports.serf_lan ?? 8301,
			serfWan: ports.serf_wan ?? 8302,
		},
	};
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
