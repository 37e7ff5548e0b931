import { hash } from "node:crypto";
import { nginxProxyMeta } from "../../../lib/routes/nginx-proxy-meta.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import type { Container } from "../../docker/container.ts";
import { tcpPorts } from "../ports.ts";
import { unquoted } from "../route-keys.ts";
import { header } from "./middleware-options.ts";
import { findingsOf, rowOf } from "./rows.ts";
import { table } from "./table.ts";
import { listOf, portOf, type Translation } from "./translation.ts";

/** The networks that nginx-proxy allows for `NETWORK_ACCESS=internal`. */
const internalNetworks = "127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7";
const labelPrefix = "com.github.nginx-proxy.nginx-proxy.";
const methods = ["redirect", "noredirect", "nohttp", "nohttps"];
const knownNames = table.nginxVariables.rows.flatMap(({ names }) => names);
/** The names that are checked for typos. Shorter names are too similar to applications' own variables. */
const longNames = knownNames.filter((name) => name.length > 10);

/** Translates the variables and labels of nginx-proxy and acme-companion. */
export function nginxProxyRoutes(container: Container): Translation {
	const variables = variablesOf(container);
	const variable = (name: string) => variables.get(name);
	const exposed = tcpPorts(container);
	const defaultPort = (exposed.length === 1 ? exposed[0] : undefined) ?? 80;

	const hasPorts = variable("VIRTUAL_HOST_MULTIPORTS") !== undefined;
	const hosts = hasPorts ? [] : listOf(variable("VIRTUAL_HOST")?.toLowerCase());
	const [first] = hosts;
	if (first === undefined && !hasPorts) return { routes: [] };

	const labels = new Map(
		Object.entries(container.labels).flatMap(([name, value]) =>
			name.startsWith(labelPrefix) ? [[name.slice(labelPrefix.length), unquoted(value)] as const] : [],
		),
	);
	const findings = [findingsOf(table.nginxVariables, variables), findingsOf(table.nginxLabels, labels)];
	const problems = findings.flatMap((each) => each.problems);
	if (first === undefined) {
		return { routes: [{ port: defaultPort, addresses: [], options: {}, problem: problems.join("; "), warnings: [] }] };
	}

	const certified = listOf(`${variable("ACME_HOST") ?? ""},${variable("LETSENCRYPT_HOST") ?? ""}`.toLowerCase());
	const method = variable("HTTPS_METHOD")?.toLowerCase();
	const schemesOf = (host: string) => {
		const hasCertificate =
			variable("CERT_NAME") !== undefined ||
			certified.includes(host) ||
			certified.includes(host.replace(/^[^.]+/, "*"));
		if (method === "nohttp") return [""];
		if (!hasCertificate || method === "nohttps") return ["http://"];
		return method === "noredirect" ? ["", "http://"] : [""];
	};

	const path = variable("VIRTUAL_PATH") ?? "/";
	const isPlainPath = /^\/[^\s,]*$/.test(path);
	const suffix = isPlainPath ? path.replace(/\/$/, "") : "";

	const givenPort = variable("VIRTUAL_PORT");
	const port = givenPort === undefined ? defaultPort : portOf(givenPort);
	const access = variable("NETWORK_ACCESS")?.toLowerCase() ?? "external";
	const protocol = variable("VIRTUAL_PROTO")?.toLowerCase() ?? "http";
	const rewrite = variable("VIRTUAL_DEST");
	const hsts = variable("HSTS") ?? "off";
	const sendsHsts =
		hsts.toLowerCase() !== "off" && method !== "noredirect" && hosts.some((host) => schemesOf(host).includes(""));

	const problem = [
		port === undefined && `VIRTUAL_PORT: "${givenPort}" is not a port`,
		!isPlainPath && `VIRTUAL_PATH: "${path}" is not a plain path, so it cannot be translated`,
		!["internal", "external"].includes(access) && `NETWORK_ACCESS: "${access}" is neither internal nor external`,
		!["http", "https", "grpc"].includes(protocol) && `VIRTUAL_PROTO: "${protocol}" is not http, https or grpc`,
		...problems,
	].find((text) => text !== false);

	const options = {
		...(access === "internal" ? { allow: internalNetworks } : {}),
		...(protocol === "http" ? {} : { protocol: protocol === "grpc" ? "h2c" : protocol }),
		...(rewrite === undefined ? {} : { rewrite }),
		...(sendsHsts ? header("strict-transport-security", hsts) : {}),
	};
	const addresses = hosts.flatMap((host) => schemesOf(host).map((scheme) => `${scheme}${host}${suffix}`));

	const warnings = [
		...(methods.includes(method ?? "redirect") ? [] : [`HTTPS_METHOD must be one of ${methods.join(", ")}`]),
		...findings.flatMap((each) => each.warnings),
		...[...variables.keys()].flatMap((name) => {
			const meant = name.toUpperCase();
			return name !== meant && knownNames.includes(meant) ? [`${name} is ignored; use ${meant}`] : [];
		}),
	];

	return {
		routes: [{ port: port ?? 80, addresses, options, problem, warnings }],
		name: `${first.replace("*", "any")}${suffix}`.replaceAll(/[^a-z0-9]+/gi, "-").replaceAll(/^-|-$/g, ""),
		meta: nginxProxyMeta({
			pathHash: hash("sha1", path, "hex"),
			hasDefaultHsts: variable("HSTS") === undefined && method !== "noredirect",
			ignoresCertificates: method === "nohttps",
			ignoresAuthorities: labels.get("ssl_verify_client")?.toLowerCase() === "off",
		}),
		notes: [
			`if nginx-proxy's files in certs, htpasswd or vhost.d protected ${first}, mount these directories under /etc/nginx in the balancer's container`,
		],
	};
}

/** Returns the non-empty variables that nginx-proxy recognizes, or that were probably meant for it. */
function variablesOf({ environment }: Container): ReadonlyMap<string, string> {
	const all = new Map(environment.map((each) => [each.replace(/=.*/s, ""), unquoted(each.replace(/^[^=]*=?/, ""))]));
	const isMeant = (name: string) =>
		/^(VIRTUAL|LETSENCRYPT)_/.test(name) ||
		rowOf(table.nginxVariables, name) !== undefined ||
		nearest(name, longNames) !== undefined;
	return new Map([...all].filter(([name, value]) => value !== "" && isMeant(name.toUpperCase())));
}
