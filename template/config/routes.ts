import { join, resolve } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { field } from "../../lib/hcl/index.ts";
import { parseIpAddress } from "../../lib/ip-address.ts";
import { parseNetwork } from "../../lib/routes/index.ts";
import type { RoutesLayer } from "./layer.ts";
import { block, to } from "./rows.ts";
import type { RoutesConfig } from "./types.ts";

const { bool, int, text, texts } = field;

const letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";
/** The paths of sockets in the data folder may have 107 bytes. */
const dataFolderLengthMax = 75;
const tcpPortsMax = 1_000;

export const routesBlock = block<RoutesLayer>({
	kind: to("kind", text),
	program: to("program", text),
	wait_for_ports: to("waitsForPorts", bool),
	config: to("file", text),
	data_dir: to("dataFolder", text),
	bind: to("bind", texts),
	http_port: to("httpPort", int),
	https_port: to("httpsPort", int),
	tcp_ports: to("tcpPorts", texts),
	trusted_proxies: to("trustedProxies", texts),
	user: to("user", text),
	access_log: to("accessLog", bool),
	partials: to("partialsFolder", text),
	certificates: to("certificatesFolder", text),
	key_file: to("keyFile", text),
	acme_email: to("acmeEmail", text),
	acme_directory: to("acmeDirectory", text),
	acme_ca_file: to("acmeCaFile", text),
	acme_dns_command: to("acmeDnsCommand", text),
	tags: to("tags", text),
});

/** Returns the `routes` block with its defaults. Error: `CONFIG_VALUE_INVALID`. */
export function routesConfig(layer: RoutesLayer): RoutesConfig {
	const { kind = "haproxy", file, tags = "" } = layer;
	if (kind !== "haproxy" && kind !== "nginx") throw invalid("kind", `"${kind}" is not haproxy or nginx`);
	if (file === undefined) throw invalid("config", "is missing; give the destination of the balancer's template");
	if (tags !== "" && tags !== "fabio") throw invalid("tags", `"${tags}" is not fabio`);
	if (layer.user !== undefined && !/^\w[\w.-]*$/.test(layer.user))
		throw invalid("user", `"${layer.user}" is not a user's name`);
	const dataFolder = dataFolderOf(layer.dataFolder);
	const httpPort = portOf(layer.httpPort ?? 80, "http_port");
	const httpsPort = portOf(layer.httpsPort ?? 443, "https_port");
	const tcpPorts = tcpPortsOf(layer.tcpPorts ?? []);
	if (new Set([httpPort, httpsPort, ...tcpPorts]).size < tcpPorts.length + 2) {
		throw invalid("http_port", "it, https_port and tcp_ports must all differ");
	}
	return {
		kind,
		program: layer.program ?? kind,
		waitsForPorts: layer.waitsForPorts ?? false,
		file,
		dataFolder,
		bind: (layer.bind ?? ["0.0.0.0"]).map((address) => {
			if (parseIpAddress(address) === undefined) throw invalid("bind", `"${address}" is not an IP address`);
			return address;
		}),
		httpPort,
		httpsPort,
		tcpPorts,
		trustedProxies: (layer.trustedProxies ?? []).map((given) => {
			const network = parseNetwork(given);
			if (network === undefined) throw invalid("trusted_proxies", `"${given}" is not an IP address or a network`);
			return network;
		}),
		user: layer.user,
		accessLog: layer.accessLog ?? false,
		partialsFolder: layer.partialsFolder && resolve(layer.partialsFolder),
		certificatesFolder: layer.certificatesFolder && resolve(layer.certificatesFolder),
		keyFile: layer.keyFile ?? join(dataFolder, "routes.key"),
		acme: acmeOf(layer, httpPort),
		readsFabioTags: tags === "fabio",
	};
}

function acmeOf(layer: RoutesLayer, httpPort: number): RoutesConfig["acme"] {
	const {
		acmeEmail: email,
		acmeDirectory: directory = letsEncrypt,
		acmeCaFile: caFile,
		acmeDnsCommand: dnsCommand,
	} = layer;
	if (email === undefined) {
		if ((layer.acmeDirectory ?? caFile ?? dnsCommand) === undefined) return undefined;
		throw invalid("acme_email", "is missing, so no certificate would be ordered");
	}
	if (!/^[^\s@,<>]+@[^\s@,<>]+$/.test(email)) throw invalid("acme_email", `"${email}" is not an email address`);
	if (!directory.startsWith("https://") || !URL.canParse(directory)) {
		throw invalid("acme_directory", `"${directory}" is not an https:// address`);
	}
	return { email, directory, caFile, dnsCommand, httpPort };
}

function dataFolderOf(given: string | undefined): string {
	if (given === undefined) throw invalid("data_dir", "is missing");
	const folder = resolve(given);
	// HAProxy's lists of certificates and its arguments have no quotes.
	if (!/^[\w./@+-]+$/.test(folder) || folder.length > dataFolderLengthMax) {
		throw invalid("data_dir", `"${folder}" must have at most ${dataFolderLengthMax} letters, digits and / . _ - @ +`);
	}
	return folder;
}

function tcpPortsOf(ranges: readonly string[]): readonly number[] {
	const ports = new Set<number>();
	for (const range of ranges) {
		const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
		if (first === undefined || Number(last) < Number(first))
			throw invalid("tcp_ports", `"${range}" is not a port or FIRST-LAST`);
		for (let port = Number(first); port <= Number(last); port++) {
			if (ports.add(portOf(port, "tcp_ports")).size > tcpPortsMax)
				throw invalid("tcp_ports", `the limit is ${tcpPortsMax} ports`);
		}
	}
	return [...ports];
}

function portOf(port: number, key: string): number {
	if (port < 1 || port > 65_535) throw invalid(key, `${port} is not a port`);
	return port;
}

function invalid(key: string, text: string): DiscoError {
	return new DiscoError("CONFIG_VALUE_INVALID", `routes.${key}: ${text}`);
}
