import { type Container, type Image, type Instance, instancesOf, serviceName } from "./container.ts";
import { sharesMount } from "./mounts.ts";
import { findDependents, type Project, type Service } from "./project.ts";

interface ObservedState {
	readonly containers: readonly Container[];
	readonly instances: readonly Instance[];
	/** The services whose containers run nothing but a proxy. */
	readonly proxies: ReadonlySet<string>;
	readonly images: ReadonlyMap<string, Image | undefined>;
}

/**
 * Returns the services that make up the application, as opposed to its databases. Of the services that store data, only
 * these are rolled back to an older image, because a database cannot read files written by a newer version.
 */
export function findApplication(
	project: Project,
	{ containers, instances, proxies, images }: ObservedState,
): ReadonlySet<string> {
	const { all } = project;
	const containersOf = ({ name }: Service) => containers.filter((container) => serviceName(container) === name);
	const dependsOn = ({ definition }: Service, { name }: Service) => definition.depends_on?.[name] !== undefined;
	const routed = all.filter((service) => instancesOf(containersOf(service), instances).some(({ isHttp }) => isHttp));

	const routedProxies = routed.filter(({ name }) => proxies.has(name));

	// A database also sits behind a routed service, so we need additional evidence that this service is not a database.
	const isBehindProxy = (service: Service) => {
		const fronts = routed.filter((front) => dependsOn(front, service)).flatMap(containersOf);
		if (containersOf(service).some((own) => fronts.some((front) => sharesMount(own, front)))) return true;

		const needsServices = all.some((other) => !other.isJob && dependsOn(service, other));
		if (needsServices && routedProxies.some((proxy) => dependsOn(proxy, service))) return true;

		const hasDataVolume = Object.keys(images.get(service.image)?.Config?.Volumes ?? {}).length > 0;
		const dependents = findDependents(project, service.name);
		const servesOnlyProxies = dependents.every(({ name }) => proxies.has(name));

		return (
			!hasDataVolume &&
			routedProxies.some((proxy) => dependents.includes(proxy)) &&
			(needsServices || servesOnlyProxies)
		);
	};

	const applicationImages = new Set([...routed, ...all.filter(isBehindProxy)].map(({ image }) => image));
	return new Set(all.filter(({ image }) => applicationImages.has(image)).map(({ name }) => name));
}
