/** Finds the containers that file-defined routers point at. */
import type { Container } from "../../../../registrator/docker/container.ts";
import { dockerNames } from "../../../../registrator/mapping/labels/neighbours.ts";
import { defaultName } from "../../../../registrator/mapping/labels/traefik-default-rule.ts";
import { enableLabel } from "../../../../registrator/mapping/labels/traefik-labels.ts";
import { parseRule } from "../../../../registrator/mapping/labels/traefik-rule.ts";
import { isFalse, type Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";
import { groupsOf, isOn } from "./tree.ts";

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
 * Returns a container's router or service labels, grouped by name. Traefik ignores the labels of a disabled container.
 */
function labelled(container: Container, kind: "routers" | "services"): ReadonlyMap<string, Settings> {
	const labels = Object.entries(container.labels).map(([key, value]) => [key.trim().toLowerCase(), value] as const);
	return groupsOf(new Map(isFalse(enableLabel(container)) ? [] : labels), `traefik.http.${kind}`);
}

/** Returns the target of `NAME@docker`. */
export function dockerService(name: string, setUp: SetUp): ContainerTarget | undefined {
	const named = setUp.containers.filter((each) => labelled(each, "services").has(name.toLowerCase()));
	if (named.length > 0) return targetOf(named, name, setUp);

	const hasDefault = (each: Container) =>
		defaultName(each) === name && labelled(each, "services").size === 0 && !isFalse(enableLabel(each));
	return targetOf(setUp.containers.filter(hasDefault), "", setUp);
}

/** Returns the containers that a hostname resolved to in Docker's DNS, as seen from Traefik. */
export function containersNamed(host: string, { containers, traefik }: SetUp): readonly Container[] {
	const named = containers.filter((each) => dockerNames(each).includes(host));
	const near = named.filter(({ addresses }) =>
		Object.keys(addresses).some((name) => name in (traefik?.addresses ?? {})),
	);
	return near.length > 0 ? near : named;
}

/** Returns the target of a service whose URLs all point at the same application and port. */
export function serviceAtUrls(urls: readonly URL[], isSticky: boolean, setUp: SetUp): ContainerTarget | undefined {
	const found = urls.map(({ hostname }) => containersNamed(hostname, setUp));
	const [first] = urls;
	if (first === undefined || found.some((each) => each.length === 0) || urls.some(({ port }) => port !== first.port))
		return undefined;

	const scheme = first.protocol.slice(0, -1);
	const service = new Map([["loadbalancer.server.port", first.port || (scheme === "https" ? "443" : "80")]]);
	if (scheme !== "http") service.set("loadbalancer.server.scheme", scheme);
	if (isSticky) service.set("loadbalancer.sticky", "true");
	return targetOf([...new Set(found.flat())], service, setUp);
}

function targetOf(containers: readonly Container[], service: ContainerTarget["service"], setUp: SetUp) {
	const isOneApplication = new Set(containers.map(defaultName)).size === 1;
	// If Traefik's Docker provider was off, enabling the registrator would also expose labels that Traefik never read.
	const hasUnreadLabels =
		setUp.settings !== undefined &&
		!isOn(setUp.settings, "providers.docker") &&
		setUp.containers.some((each) => each !== setUp.traefik && labelled(each, "routers").size > 0);

	const isUsable = isOneApplication && !hasUnreadLabels && containers.every((each) => each !== setUp.traefik);
	return isUsable ? { containers, service } : undefined;
}

/** Returns whether a router in the target's own labels could match one of these hosts. */
export function hasOwnRouterAt({ containers }: ContainerTarget, hosts: readonly string[], setUp: SetUp): boolean {
	const isPattern = (host: string) => /^[*~]/.test(host);
	const hasDefaultRule = setUp.settings?.has("providers.docker.defaultrule") ?? true;

	return containers.some((container) => {
		const rules = [...labelled(container, "routers").values()].map((router) => router.get("rule"));
		if (rules.length === 0) return hasDefaultRule && !isFalse(enableLabel(container) ?? "false");
		// A missing rule matches every host.
		const own = rules.flatMap((rule) => parseRule(rule ?? "").matches.map(({ host }) => host));
		return own.some((host) => hosts.some((other) => host === other || isPattern(host) || isPattern(other)));
	});
}
