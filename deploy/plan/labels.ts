import { type Container, parseContainerEnv } from "./container.ts";
import type { Versions } from "./mounts.ts";

type Labels = readonly (readonly [name: string, value: string])[];

export const routeLabelPattern = /^SERVICE_(?:\d+_)?ROUTE(?:_\d+)?$/i;
/** Matches the route labels of nginx-proxy and caddy-docker-proxy, which disco also understands. */
const foreignRouteLabelPattern = /^(?:VIRTUAL_HOST|caddy(?:_\d+)?)$/;
const traefikRuleLabelPattern = /^traefik\.\w+\.routers\..+\.rule$/i;
const traefikHttpRuleLabelPattern = /^traefik\.http\.routers\..+\.rule$/i;
const nameLabelPattern = /^SERVICE_\d+_NAME$/i;
const tagsLabelPattern = /^SERVICE_(?:\d+_)?TAGS$/i;

/**
 * Returns the new version's non-empty environment variables and labels as one list, because the registrator treats both
 * as labels.
 */
export function listNewVersionLabels({ service: { definition }, image }: Versions): Labels {
	const all = {
		...parseContainerEnv(image?.Config),
		...definition.environment,
		...image?.Config?.Labels,
		...definition.labels,
	};
	return Object.entries(all).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
}

export function declaresRoute(versions: Versions): boolean {
	return listNewVersionLabels(versions).some(([name]) => routeLabelPattern.test(name));
}

/** Returns whether a label gives one of the container's ports a name in the catalog. */
export function hasServiceName({ Config }: Container): boolean {
	return Object.keys({ ...parseContainerEnv(Config), ...Config.Labels }).some((name) => nameLabelPattern.test(name));
}

/** Returns whether a route's address or Fabio tag is for HTTP, as opposed to TCP or TLS. */
export function isHttpAddress(text: string): boolean {
	return !/^(?:tcp|tls):|proto=tcp/i.test(text);
}

/** Returns whether the labels declare an HTTP route, in disco's own form or in that of another proxy. */
export function declaresHttpRoute(versions: Versions): boolean {
	return listNewVersionLabels(versions).some(([name, value]) => {
		if (routeLabelPattern.test(name)) return isHttpAddress(value);
		if (tagsLabelPattern.test(name)) return value.includes("urlprefix-") && isHttpAddress(value);
		return foreignRouteLabelPattern.test(name) || traefikHttpRuleLabelPattern.test(name);
	});
}

/** Returns whether the new version claims one of this container's route addresses. */
export function claimsSameRoute(versions: Versions, { Config }: Container): boolean {
	const newAddresses = listRouteAddresses(listNewVersionLabels(versions));
	const currentAddresses = listRouteAddresses(Object.entries({ ...parseContainerEnv(Config), ...Config.Labels }));
	return currentAddresses.some((address) => newAddresses.includes(address));
}

/** Returns the addresses in route labels, normalized for comparison. A Traefik rule counts as one address. */
function listRouteAddresses(labels: Labels): readonly string[] {
	return labels.flatMap(([name, value]) => {
		if (traefikRuleLabelPattern.test(name)) return value;
		if (!routeLabelPattern.test(name) && !foreignRouteLabelPattern.test(name)) return [];

		const addresses = value.toLowerCase().split(/[\s,]+/);
		return addresses.map((address) => address.replace(/^https?:\/\/|\/$/g, "")).filter(Boolean);
	});
}
