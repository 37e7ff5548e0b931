import { routeAddressText } from "../../protocol/routes/index.ts";
import { sectionText } from "../../template/haproxy/index.ts";
import { isGrpcServer } from "../options/grpc-servers.ts";
import { allOptions, isProtected, optionsIn, type RouteOptions } from "../options/list.ts";
import { emptyContext } from "../options/option.ts";
import { isPrivate } from "../routes/private-names.ts";
import type { Route } from "../routes/types.ts";
import type { RouteBackend } from "./backends.ts";

export type RouteRecord = ReturnType<typeof routeRecord>;

function optionFields(options: RouteOptions, context = emptyContext) {
	return Object.fromEntries(
		allOptions.flatMap(({ key, fields }) => Object.entries(fields?.(options[key], context) ?? {})),
	);
}

/** All routes without options share these values. */
const defaultFields = optionFields({});

/**
 * Returns a backend and its route as templates see them. A backend without a route, such as a spare one, has an empty
 * address and the default options.
 */
export function routeRecord(backend: RouteBackend, route?: Route, context = emptyContext, redirectTo = "") {
	const { name, servers, serverLine } = backend;
	const { scheme = "", host = "", path = "", port = 0 } = route?.address ?? {};
	const hasOptions = route !== undefined && optionsIn(route.options).length > 0;
	const options = hasOptions ? optionFields(route.options, context) : defaultFields;

	return {
		Backend: name,
		Key: route?.key ?? "",
		Address: route === undefined ? "" : routeAddressText(route.address),
		Scheme: scheme,
		Host: host,
		Path: path,
		WholePath: route?.address.wholePath ?? "",
		Port: port,
		Service: route?.service ?? "",
		Mode: scheme === "tcp" || scheme === "tls" ? "tcp" : "http",
		Available: route?.isAvailable ?? true,
		RedirectTo: redirectTo,
		// A regular expression for the path that also matches repeated slashes.
		PathPattern: path.replace(/[.+]/g, "[$&]").replaceAll("/", "/+"),
		Private: route !== undefined && isPrivate(route),
		Protected: route !== undefined && isProtected(route.options),
		...options,
		UsesRealAddresses: backend.usesRealAddresses === true,
		Servers: servers
			.filter((server) => !isGrpcServer(server))
			.map((server) => ({
				Name: server.name,
				Address: server.address.includes(":") ? `[${server.address}]` : server.address,
				Port: server.port,
				Weight: server.state === "ready" ? server.weight : 0,
			})),
		HaproxyServers: sectionText({ backend: name, slots: 0, options: serverLine, servers }),
	};
}
