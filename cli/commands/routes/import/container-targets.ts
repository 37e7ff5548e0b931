/** Finds the containers to which the routers of files lead. */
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
	/** The labels of a service for it, or the name of a service in its own labels, which is empty if it names none. */
	readonly service: Settings | string;
}

/** Returns a container's labels of one kind by their names. Traefik ignores those of a disabled container. */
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

/** Returns the containers that Docker's DNS gave Traefik for a host name. */
export function containersNamed(host: string, { containers, traefik }: SetUp): readonly Container[] {
	const named = containers.filter((each) => dockerNames(each).includes(host));
	const near = named.filter(({ addresses }) =>
		Object.keys(addresses).some((name) => name in (traefik?.addresses ?? {})),
	);
	return near.length > 0 ? near : named;
}

/** Returns the target of a service whose URLs all name one application and port. */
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
	// The registrator would also serve the labels that Traefik has never read.
	const hasUnreadLabels =
		setUp.settings !== undefined &&
		!isOn(setUp.settings, "providers.docker") &&
		setUp.containers.some((each) => each !== setUp.traefik && labelled(each, "routers").size > 0);
	const isUsable = isOneApplication && !hasUnreadLabels && containers.every((each) => each !== setUp.traefik);
	return isUsable ? { containers, service } : undefined;
}

/** Returns whether a router in the target's own labels may have one of these hosts. */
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
