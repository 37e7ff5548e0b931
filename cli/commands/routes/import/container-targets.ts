/** Finds the containers that file-defined routers point at. */

import {
	defaultName,
	dockerNames,
	enableLabel,
	isFalse,
	parseRule,
	type Settings,
} from "../../../../registrator/importers/index.ts";
import type { Container } from "../../../../registrator/index.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings, isEnabled } from "./tree.ts";

export interface ContainerTarget {
	/** The replicas of one application. */
	readonly containers: readonly Container[];
	/**
	 * Either the labels of a new service for the target, or the name of a service that the target's own labels define.
	 * The name is empty if they define no service.
	 */
	readonly service: Settings | string;
}

/**
 * Returns a container's router or service labels, grouped by name. The result is empty for a container with
 * `traefik.enable=false`, because Traefik ignores its labels.
 */
function groupLabels(container: Container, kind: "routers" | "services"): ReadonlyMap<string, Settings> {
	const labels = Object.entries(container.labels).map(([key, value]) => [key.trim().toLowerCase(), value] as const);
	return groupSettings(new Map(isFalse(enableLabel(container)) ? [] : labels), `traefik.http.${kind}`);
}

/** Returns the containers behind the Traefik service `NAME@docker`, or undefined if there is no usable target. */
export function resolveDockerService(name: string, setup: TraefikSetup): ContainerTarget | undefined {
	const named = setup.containers.filter((each) => groupLabels(each, "services").has(name.toLowerCase()));
	if (named.length > 0) return toUsableTarget(named, name, setup);

	// If a container's labels define no service, Traefik creates one with a default name.
	const hasDefaultService = (each: Container) =>
		defaultName(each) === name && groupLabels(each, "services").size === 0 && !isFalse(enableLabel(each));
	return toUsableTarget(setup.containers.filter(hasDefaultService), "", setup);
}

/**
 * Returns the containers that Docker's DNS would resolve a host name to. Containers that share a network with Traefik
 * take precedence.
 */
export function containersNamed(host: string, { containers, traefik }: TraefikSetup): readonly Container[] {
	const named = containers.filter((each) => dockerNames(each).includes(host));
	const onSharedNetwork = named.filter(({ addresses }) =>
		Object.keys(addresses).some((name) => name in (traefik?.addresses ?? {})),
	);
	return onSharedNetwork.length > 0 ? onSharedNetwork : named;
}

/**
 * Returns the target of a service whose URLs all point at the same application and port. Returns undefined for any
 * other service.
 */
export function resolveUrlTarget(
	urls: readonly URL[],
	isSticky: boolean,
	setup: TraefikSetup,
): ContainerTarget | undefined {
	const containersPerUrl = urls.map(({ hostname }) => containersNamed(hostname, setup));
	const [first] = urls;
	if (first === undefined || containersPerUrl.some((each) => each.length === 0)) return undefined;
	if (urls.some(({ port }) => port !== first.port)) return undefined;

	const scheme = first.protocol.slice(0, -1);
	const service = new Map([["loadbalancer.server.port", first.port || (scheme === "https" ? "443" : "80")]]);
	if (scheme !== "http") service.set("loadbalancer.server.scheme", scheme);
	if (isSticky) service.set("loadbalancer.sticky", "true");
	return toUsableTarget([...new Set(containersPerUrl.flat())], service, setup);
}

/**
 * Returns the target if the registrator can safely serve it. The containers must be replicas of one application, and
 * must not include Traefik itself.
 */
function toUsableTarget(containers: readonly Container[], service: ContainerTarget["service"], setup: TraefikSetup) {
	const isOneApplication = new Set(containers.map(defaultName)).size === 1;
	// If Traefik's Docker provider was off, enabling the registrator would also expose labels that Traefik never read.
	const hasUnreadLabels =
		setup.settings !== undefined &&
		!isEnabled(setup.settings, "providers.docker") &&
		setup.containers.some((each) => each !== setup.traefik && groupLabels(each, "routers").size > 0);

	const isUsable = isOneApplication && !hasUnreadLabels && containers.every((each) => each !== setup.traefik);
	return isUsable ? { containers, service } : undefined;
}

/** Returns whether a router in the target's own labels could match one of these hosts. */
export function hasOwnRouterAt(
	{ containers }: ContainerTarget,
	hosts: readonly string[],
	setup: TraefikSetup,
): boolean {
	const isPattern = (host: string) => /^[*~]/.test(host);
	// Without the static configuration, assume that a default rule is set.
	const hasDefaultRule = setup.settings?.has("providers.docker.defaultrule") ?? true;

	return containers.some((container) => {
		const rules = [...groupLabels(container, "routers").values()].map((router) => router.get("rule"));
		// An enabled container without router labels gets a router from the default rule, which could match any host.
		if (rules.length === 0) return hasDefaultRule && !isFalse(enableLabel(container) ?? "false");
		// A missing rule matches every host.
		const ownHosts = rules.flatMap((rule) => parseRule(rule ?? "").matches.map(({ host }) => host));
		return ownHosts.some((host) => hosts.some((other) => host === other || isPattern(host) || isPattern(other)));
	});
}
