import { hash } from "node:crypto";
import { nearest } from "../../lib/text/nearest.ts";
import { unquote } from "../../protocol/routes/meta-keys.ts";
import { encodeNginxProxyMeta } from "../../protocol/routes/nginx-proxy-meta.ts";
import type { Container } from "../docker/container.ts";
import { tcpPorts } from "../docker/ports.ts";
import { headerOption } from "./middleware-options.ts";
import { checkLabels, findRow } from "./rows.ts";
import { table } from "./table.ts";
import { parsePort, splitList, type Translation } from "./translation.ts";

/** The networks that nginx-proxy allows for `NETWORK_ACCESS=internal`. */
const internalNetworks = "127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7";
const labelPrefix = "com.github.nginx-proxy.nginx-proxy.";
const httpsMethods = ["redirect", "noredirect", "nohttp", "nohttps"];
const knownNames = table.nginxVariables.rows.flatMap(({ names }) => names);
/**
 * The names whose misspellings are detected. Short names are left out, because applications' own variables often
 * resemble them.
 */
const longNames = knownNames.filter((name) => name.length > 10);

/** Translates the variables and labels of nginx-proxy and acme-companion. */
export function nginxProxyRoutes(container: Container): Translation {
	const variables = readNginxProxyVariables(container);
	const variable = (name: string) => variables.get(name);
	const exposed = tcpPorts(container);
	const defaultPort = (exposed.length === 1 ? exposed[0] : undefined) ?? 80;

	const hasMultiports = variable("VIRTUAL_HOST_MULTIPORTS") !== undefined;
	const hosts = hasMultiports ? [] : splitList(variable("VIRTUAL_HOST")?.toLowerCase());
	const [firstHost] = hosts;
	if (firstHost === undefined && !hasMultiports) return { routes: [] };

	const labels = readNginxProxyLabels(container);
	const findings = [checkLabels(table.nginxVariables, variables), checkLabels(table.nginxLabels, labels)];
	const problems = findings.flatMap((each) => each.problems);
	if (firstHost === undefined) {
		return { routes: [{ port: defaultPort, addresses: [], options: {}, problem: problems.join("; "), warnings: [] }] };
	}

	const certificateHosts = splitList(
		`${variable("ACME_HOST") ?? ""},${variable("LETSENCRYPT_HOST") ?? ""}`.toLowerCase(),
	);
	const hasCertificate = (host: string) => variable("CERT_NAME") !== undefined || coversHost(certificateHosts, host);
	const method = variable("HTTPS_METHOD")?.toLowerCase();
	const schemesForHost = (host: string) => schemePrefixes(method, hasCertificate(host));

	const path = variable("VIRTUAL_PATH") ?? "/";
	const isPlainPath = /^\/[^\s,]*$/.test(path);
	const pathSuffix = isPlainPath ? path.replace(/\/$/, "") : "";

	const virtualPort = variable("VIRTUAL_PORT");
	const port = virtualPort === undefined ? defaultPort : parsePort(virtualPort);
	const access = variable("NETWORK_ACCESS")?.toLowerCase() ?? "external";
	const protocol = variable("VIRTUAL_PROTO")?.toLowerCase() ?? "http";
	const rewrite = variable("VIRTUAL_DEST");
	const hsts = variable("HSTS") ?? "off";
	const sendsHsts =
		hsts.toLowerCase() !== "off" && method !== "noredirect" && hosts.some((host) => schemesForHost(host).includes(""));

	const problem = [
		port === undefined && `VIRTUAL_PORT: "${virtualPort}" is not a port`,
		!isPlainPath && `VIRTUAL_PATH: "${path}" is not a plain path, so it cannot be translated`,
		!["internal", "external"].includes(access) &&
			`NETWORK_ACCESS: invalid value "${access}"; expected internal or external`,
		!["http", "https", "grpc"].includes(protocol) &&
			`VIRTUAL_PROTO: invalid value "${protocol}"; expected http, https or grpc`,
		...problems,
	].find((text) => text !== false);

	const options = {
		...(access === "internal" ? { allow: internalNetworks } : {}),
		...(protocol === "http" ? {} : { protocol: protocol === "grpc" ? "h2c" : protocol }),
		...(rewrite === undefined ? {} : { rewrite }),
		...(sendsHsts ? headerOption("strict-transport-security", hsts) : {}),
	};
	const addresses = hosts.flatMap((host) => schemesForHost(host).map((scheme) => `${scheme}${host}${pathSuffix}`));

	const warnings = [
		...(httpsMethods.includes(method ?? "redirect") ? [] : [`HTTPS_METHOD must be one of ${httpsMethods.join(", ")}`]),
		...findings.flatMap((each) => each.warnings),
		...wrongCaseWarnings(variables),
	];

	return {
		routes: [{ port: port ?? 80, addresses, options, problem, warnings }],
		name: deriveServiceName(firstHost, pathSuffix),
		// The balancer uses these values to find out which of nginx-proxy's files would have applied to the route.
		meta: encodeNginxProxyMeta({
			pathHash: hash("sha1", path, "hex"),
			hasDefaultHsts: variable("HSTS") === undefined && method !== "noredirect",
			ignoresCertificates: method === "nohttps",
			ignoresClientCas: labels.get("ssl_verify_client")?.toLowerCase() === "off",
		}),
		notes: [
			`if ${firstHost} was protected by files in nginx-proxy's certs, htpasswd or vhost.d directories, mount these directories under /etc/nginx in the balancer's container`,
		],
	};
}

/** Returns whether a list of hosts contains this host, or the wildcard that covers it. */
function coversHost(hosts: readonly string[], host: string): boolean {
	return hosts.includes(host) || hosts.includes(host.replace(/^[^.]+/, "*"));
}

/** Returns the scheme prefixes of a host's addresses for a value of `HTTPS_METHOD`. An empty prefix means HTTPS. */
function schemePrefixes(method: string | undefined, hostHasCertificate: boolean): readonly string[] {
	if (method === "nohttp") return [""];
	if (!hostHasCertificate || method === "nohttps") return ["http://"];
	return method === "noredirect" ? ["", "http://"] : [""];
}

/** Returns a warning for each known variable that is ignored because its name is not in upper case. */
function wrongCaseWarnings(variables: ReadonlyMap<string, string>): readonly string[] {
	return [...variables.keys()].flatMap((name) => {
		const upperCased = name.toUpperCase();
		return name !== upperCased && knownNames.includes(upperCased) ? [`${name} is ignored; use ${upperCased}`] : [];
	});
}

/** Derives a service name from an address. For example, `*.example.com/api` becomes `any-example-com-api`. */
function deriveServiceName(host: string, path: string): string {
	const address = `${host.replace("*", "any")}${path}`;
	return address.replaceAll(/[^a-z0-9]+/gi, "-").replaceAll(/^-|-$/g, "");
}

/** Returns nginx-proxy's labels, keyed by their names without the prefix. */
function readNginxProxyLabels(container: Container): ReadonlyMap<string, string> {
	return new Map(
		Object.entries(container.labels).flatMap(([name, value]) =>
			name.startsWith(labelPrefix) ? [[name.slice(labelPrefix.length), unquote(value)] as const] : [],
		),
	);
}

/** Returns the non-empty variables that nginx-proxy recognizes, or that were probably meant for it. */
function readNginxProxyVariables({ environment }: Container): ReadonlyMap<string, string> {
	const all = new Map(environment.map((each) => [each.replace(/=.*/s, ""), unquote(each.replace(/^[^=]*=?/, ""))]));
	const isForNginxProxy = (name: string) =>
		/^(VIRTUAL|LETSENCRYPT)_/.test(name) ||
		findRow(table.nginxVariables, name) !== undefined ||
		nearest(name, longNames) !== undefined;
	return new Map([...all].filter(([name, value]) => value !== "" && isForNginxProxy(name.toUpperCase())));
}
