import { join, resolve } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { parseIpAddress } from "../../lib/net/ip-address.ts";
import { type FlagSpec, type ParsedFlags, parseBool } from "../../lib/options/flags.ts";
import { namedNetworks, parseNetwork } from "../../protocol/routes/index.ts";
import { acmeConfig } from "./acme.ts";
import { allCiphers, knownCiphers, resolveCipherName } from "./ciphers.ts";
import { dnsRecordsConfig } from "./dns-records.ts";

/**
 * The data directory contains sockets, and a socket path can be at most 107 bytes long. This limit leaves room for the
 * sockets' names.
 */
const dataDirLengthMax = 75;
const tcpPortsMax = 1_000;
const userNamePattern = /^\w[\w.-]*$/;

const setting =
	<Kind extends FlagSpec["kind"]>(kind: Kind) =>
	(placeholder: string, usage: string) => ({ kind, placeholder, usage });
const [text, int, list, bool] = [setting("string"), setting("int"), setting("list"), setting("bool")];

/**
 * The options of `disco-template balancer`. With each `-` replaced by `_`, they are also the keys of the `routes`
 * block.
 */
export const routeSettings = {
	"acme-email": text("address", "Order certificates with this contact address, and accept the CA's terms of service"),
	"acme-directory": text("url", "ACME directory URL of the CA, or staging (default: Let's Encrypt)"),
	"acme-ca-file": text("path", "CA certificate that verifies the ACME server"),
	"acme-dns-command": text(
		"command",
		"Hook for the DNS-01 challenge; called with present or cleanup, the name and the value",
	),
	"acme-wildcards": list(
		"domains",
		"Use one wildcard certificate for each of these domains and the hosts directly below it",
	),
	"acme-profile": text("name", "Kind of certificate to order, such as shortlived"),
	"dns-provider": text("name", "Use the DNS-01 challenge, with cloudflare, rfc2136, route53 or command"),
	"dns-records": list(
		"domains",
		"Point the A and AAAA records of the routes in these domains at the healthy balancers",
	),
	"public-address": list(
		"addresses",
		"Addresses of this machine for -dns-records, or none (default: its public addresses)",
	),
	"dns-wait": int("seconds", "Wait this long for a new DNS record, instead of querying the name servers"),
	certificates: text("dir", "Directory with your own certificates and keys (PEM)"),
	"key-file": text("path", "Secret that encrypts private keys (default: routes.key in the data directory)"),
	"data-dir": text("dir", "Directory for certificates and the rendered file"),
	kind: text("haproxy|nginx", "Which balancer to run (default: haproxy)"),
	bind: list("addresses", "IP addresses to listen on (default: all)"),
	"http-port": int("port", "Port for HTTP (default: 80)"),
	"https-port": int("port", "Port for HTTPS (default: 443)"),
	http3: bool("", "Also serve HTTP/3, on the same port number as HTTPS (UDP)"),
	"tls-ciphers": list(
		"names",
		"Accept only these ciphers with TLS 1.2; specify OpenSSL cipher names, or ecdhe (default: OpenSSL's list)",
	),
	"wait-for-ports": bool("", "Wait while another program is using one of the ports, instead of exiting"),
	"tcp-ports": list("ports", "Ports that tcp:// routes may use, such as 5432,7000-7010"),
	"link-port": int(
		"port",
		"Port of the mTLS link between disco-edge machines (default in disco-edge: 8303); 0 disables it",
	),
	"trusted-proxies": list(
		"networks",
		"Clients whose X-Forwarded headers are kept; also accepts lan, cloudflare, tailscale",
	),
	"proxy-protocol": bool("", "Require the PROXY protocol, version 1 or 2, from the trusted proxies"),
	"health-path": text("path", "Answer a load balancer's health checks at this path, on every host"),
	user: text(
		"name",
		"User to switch to after opening the ports (default for root: the balancer's own user, or nobody)",
	),
	"access-log": {
		...text("format", "Print a line for each request; the json and haproxy formats are machine-readable"),
		alone: "true",
	},
	partials: text("dir", "Directory with global.tpl, frontend.tpl, backend.tpl, 503.html and partials for ROUTE_USE"),
	tags: text("fabio", "Also read fabio's urlprefix- tags"),
	"by-name": bool("", "Also serve each service without a route at http://NAME.localhost"),
	"names-only": bool("", "Serve only the NAME.localhost names of -by-name, without routes, HTTPS or access to keys"),
	program: text("program", "The balancer's executable (default: haproxy or nginx)"),
};

export type RoutesLayer = ParsedFlags<typeof routeSettings>["values"] & { readonly config?: string };

/**
 * The settings of a balancer that routes the addresses in services' labels to those services
 * (docs/reference/balancer.md).
 */
export type RoutesConfig = Readonly<ReturnType<typeof routesConfig>>;

/** Validates the `routes` block and fills in its defaults. Error: `CONFIG_VALUE_INVALID`. */
export function routesConfig(layer: RoutesLayer) {
	const { kind = "haproxy", config: file, tags = "" } = layer;
	if (kind !== "haproxy" && kind !== "nginx")
		throw invalid("kind", `invalid value "${kind}"; expected haproxy or nginx`);
	if (file === undefined) throw invalid("config", "is missing; specify the destination of the balancer's template");
	if (tags !== "" && tags !== "fabio")
		throw invalid("tags", `"${tags}" is not supported; the only valid value is fabio`);
	if (layer.user !== undefined && !userNamePattern.test(layer.user))
		throw invalid("user", `"${layer.user}" is not a valid user name`);

	const namesOnly = layer["names-only"] ?? false;
	const byName = namesOnly || (layer["by-name"] ?? false);
	if (layer.http3 && kind === "nginx") throw invalid("http3", "needs HAProxy, but the balancer is nginx");
	if (byName && kind === "nginx")
		throw invalid("kind", "-by-name and -names-only need HAProxy, but the balancer is nginx");

	const proxyProtocol = layer["proxy-protocol"] === true;
	if (proxyProtocol) validateProxyProtocol(layer);

	const dataDir = resolveDataDir(layer["data-dir"]);
	const httpPort = validatePort(layer["http-port"] ?? 80, "http_port");
	const httpsPort = validatePort(layer["https-port"] ?? 443, "https_port");
	const tcpPorts = parseTcpPorts(layer["tcp-ports"] ?? []);
	const distinctPorts = new Set([httpPort, httpsPort, ...tcpPorts]);
	const hasDuplicatePorts = distinctPorts.size < tcpPorts.length + 2;
	if (!namesOnly && hasDuplicatePorts) {
		throw invalid("http_port", "http_port, https_port and tcp_ports must all differ");
	}

	return {
		kind,
		byName,
		namesOnly,
		program: layer.program ?? kind,
		waitsForPorts: layer["wait-for-ports"] ?? false,
		/** The balancer's configuration file, which one of the templates must write. */
		file,
		dataDir,
		bind: (layer.bind ?? ["0.0.0.0"]).map(validateBindAddress),
		httpPort,
		httpsPort,
		http3: layer.http3 === true && !namesOnly,
		tlsCiphers: (layer["tls-ciphers"] ?? []).flatMap(parseCipherName),
		tcpPorts,
		linkPort: layer["link-port"] ? validatePort(layer["link-port"], "link_port") : 0,
		trustedProxies: (layer["trusted-proxies"] ?? []).flatMap(parseTrustedProxy),
		proxyProtocol,
		healthPath: parseHealthPath(layer),
		user: layer.user,
		accessLog: parseAccessLogFormat(layer["access-log"] || "false", kind),
		partialsDir: layer.partials && resolve(layer.partials),
		certificatesDir: layer.certificates && resolve(layer.certificates),
		keyFile: layer["key-file"] ?? join(dataDir, "routes.key"),
		dnsRecords: namesOnly ? undefined : dnsRecordsConfig(layer),
		acme: acmeConfig(layer, httpPort),
		readsFabioTags: tags === "fabio",
	} as const;
}

function validateBindAddress(address: string): string {
	if (parseIpAddress(address) === undefined) throw invalid("bind", `"${address}" is not an IP address`);
	return address;
}

/** Returns the ciphers that one entry of `tls_ciphers` stands for. */
function parseCipherName(name: string) {
	const ciphers = resolveCipherName(name);
	if (ciphers === undefined)
		throw invalid(
			"tls_ciphers",
			`"${name}" is not one of ${[allCiphers, ...knownCiphers].join(", ")}; separate several with commas`,
		);
	return ciphers;
}

/** Parses one entry of `trusted_proxies`: an address, a network, or the name of a list of networks. */
function parseTrustedProxy(value: string) {
	const network = namedNetworks.get(value.toLowerCase()) ?? parseNetwork(value);
	if (network === undefined)
		throw invalid(
			"trusted_proxies",
			`"${value}" is not an IP address, a network, or one of lan, cloudflare and tailscale`,
		);
	return network;
}

function validateProxyProtocol({ kind, "trusted-proxies": proxies = [] }: RoutesLayer): void {
	if (kind === "nginx")
		throw invalid("proxy_protocol", "needs HAProxy, because nginx would accept it from every client");
	if (proxies.length === 0) throw invalid("proxy_protocol", "needs the load balancer's addresses in trusted_proxies");
	if (proxies.some((value) => value.toLowerCase() === "lan"))
		throw invalid(
			"trusted_proxies",
			"with lan, this machine and its containers would have to use the PROXY protocol too; list only the load balancer's addresses",
		);
}

/** Returns the path for health checks; empty if there is none. */
function parseHealthPath({ "health-path": path = "", kind, "names-only": namesOnly }: RoutesLayer): string {
	if (path === "") return "";
	if (kind === "nginx" || namesOnly) throw invalid("health_path", "needs HAProxy, and does not work with names_only");
	if (!/^\/[\w./-]{1,100}$/.test(path))
		throw invalid("health_path", "expected a path such as /disco-health, with at most 100 letters, digits and / . _ -");
	return path;
}

/** Returns the format of the access log; empty if it is off. */
function parseAccessLogFormat(value: string, kind: string): "" | "short" | "json" | "haproxy" {
	const isOn = parseBool(value);
	if (isOn !== undefined) return isOn ? "short" : "";

	const format = value.toLowerCase();
	if (format !== "json" && format !== "haproxy")
		throw invalid("access_log", `invalid value "${value}"; expected true, false, json or haproxy`);
	if (kind === "nginx") throw invalid("access_log", `the format ${format} needs HAProxy, but the balancer is nginx`);
	return format;
}

function resolveDataDir(value: string | undefined): string {
	if (value === undefined) throw invalid("data_dir", "is missing");
	const dir = resolve(value);

	// The path is used in HAProxy's certificate lists and arguments, which do not support quoting, so it must not contain
	// special characters.
	if (!/^[\w./@+-]+$/.test(dir) || dir.length > dataDirLengthMax) {
		throw invalid(
			"data_dir",
			`"${dir}" must have at most ${dataDirLengthMax} characters, and may only contain letters, digits and / . _ - @ +`,
		);
	}
	return dir;
}

function parseTcpPorts(ranges: readonly string[]): readonly number[] {
	const ports = new Set<number>();
	for (const range of ranges) {
		const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
		if (first === undefined || Number(last) < Number(first))
			throw invalid("tcp_ports", `"${range}" is not a port or a range (FIRST-LAST)`);

		for (let port = Number(first); port <= Number(last); port++) {
			ports.add(validatePort(port, "tcp_ports"));
			if (ports.size > tcpPortsMax) throw invalid("tcp_ports", `the limit is ${tcpPortsMax} ports`);
		}
	}
	return [...ports];
}

function validatePort(port: number, key: string): number {
	if (port < 1 || port > 65_535) throw invalid(key, `${port} is not a port`);
	return port;
}

function invalid(key: string, text: string): DiscoError {
	return new DiscoError("CONFIG_VALUE_INVALID", `routes.${key}: ${text}`);
}
