import type { Container } from "../container.ts";
import { tcpPorts } from "../ports.ts";
import { listOf, portOf, type Translation } from "./translation.ts";

/** The networks that nginx-proxy allows for `NETWORK_ACCESS=internal`. */
const internalNetworks = "127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7";
const clientCertificateLabel = "com.github.nginx-proxy.nginx-proxy.ssl_verify_client";

/** Translates the variables of nginx-proxy and acme-companion. */
export function nginxProxyRoutes(container: Container): Translation {
	const variable = (name: string) =>
		container.environment
			.findLast((each) => each.startsWith(`${name}=`))
			?.slice(name.length + 1)
			.trim() || undefined;
	if (variable("VIRTUAL_HOST_MULTIPORTS") !== undefined) {
		return { routes: [], warnings: ["VIRTUAL_HOST_MULTIPORTS is not translated; set SERVICE_<port>_ROUTE instead"] };
	}
	const hosts = listOf(variable("VIRTUAL_HOST")?.toLowerCase());
	const [first] = hosts;
	if (first === undefined) return { routes: [], warnings: [] };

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
	const exposed = tcpPorts(container);
	const givenPort = variable("VIRTUAL_PORT");
	const port = givenPort === undefined ? (exposed.length === 1 ? exposed[0] : 80) : portOf(givenPort);
	const access = variable("NETWORK_ACCESS")?.toLowerCase() ?? "external";
	const protocol = variable("VIRTUAL_PROTO")?.toLowerCase() ?? "http";
	const rewrite = variable("VIRTUAL_DEST");

	const problem = [
		port === undefined && `VIRTUAL_PORT: "${givenPort}" is not a port`,
		!isPlainPath && `VIRTUAL_PATH: "${path}" is not a plain path, so it cannot be translated`,
		!["internal", "external"].includes(access) && `NETWORK_ACCESS: "${access}" is neither internal nor external`,
		!["http", "https", "grpc"].includes(protocol) && `VIRTUAL_PROTO: "${protocol}" is not http, https or grpc`,
		clientCertificateLabel in container.labels && "ssl_verify_client cannot be translated",
	].find((text) => text !== false);
	const options = {
		...(access === "internal" ? { allow: internalNetworks } : {}),
		...(protocol === "http" ? {} : { protocol: protocol === "grpc" ? "h2c" : protocol }),
		...(rewrite === undefined ? {} : { rewrite }),
	};
	const addresses = hosts.flatMap((host) => schemesOf(host).map((scheme) => `${scheme}${host}${suffix}`));
	return {
		routes: [{ port: port ?? 80, addresses, options, problem }],
		name: `${first.replace("*", "any")}${suffix}`.replaceAll(/[^a-z0-9]+/gi, "-").replaceAll(/^-|-$/g, ""),
		warnings: [
			`nginx-proxy's files in htpasswd and vhost.d are not read; if they protect ${first}, set SERVICE_ROUTE_AUTH`,
		],
	};
}
